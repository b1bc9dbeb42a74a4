// Reads the files that Redis saves ("dump.rdb"), key by key and in chunks, so that files of any
// size can be read. quoratectl loads this file on demand.
//
// A value is not taken apart here: its bytes are those that RESTORE takes. Only its end is found,
// which is possible for everything that Redis 2.6 to 8.12 and Valkey up to 9.2 save, but for values
// of modules from before 4.0, metadata that modules add to keys, and migrations of slots.

import { emptyBytes, equalBytes, fromUtf8 } from "../../../base/index.ts";
import { requestBytesMax } from "../resp/request-parser.ts";
import { RdbReader, RdbFormatError } from "./rdb-reader.ts";
import { HashTemplates, templateKinds } from "./hash-templates.ts";
import { libraryOpcode } from "./libraries.ts";
import { ChunkReader, type ReadChunk } from "./chunk-reader.ts";
import { streamKinds } from "./stream.ts";
import { readAnyLength, readString } from "./strings.ts";
import { isOfValkey, kindIn, kinds, otherKinds } from "./value.ts";

export { RdbReader, RdbFormatError } from "./rdb-reader.ts";
export { headerOf } from "../commands/bloom/shape.ts";
export { HyperLogLog, isHyperLogLog } from "../commands/hyperloglog/registers.ts";
export { readLibraries } from "./libraries.ts";
export {
  contentOfDump,
  dumpOf,
  type RdbValue,
  rdbValueBytes,
  readRdbValue,
  versionOfDump,
  unreadableValues,
} from "./value.ts";

export interface SavedKey {
  readonly databaseIndex: number;
  readonly key: Uint8Array;
  /** Milliseconds since 1970; 0 for none. */
  readonly deadlineMs: number;
  /** For `dumpOf`; undefined for one that is too large to be held. */
  readonly value: Uint8Array | undefined;
  /** Of the format. */
  readonly version: number;
}

const headBytes = 9;
/** Before version 5 there was no checksum. */
const firstVersionWithChecksum = 5;

/** RDB's opcodes, which stand where the type of a value could. */
const opcodes = {
  neverEvicted: 241,
  hashTemplate: 242,
  slot: 244,
  functions: libraryOpcode,
  moduleData: 247,
  idleTime: 248,
  frequency: 249,
  information: 250,
  sizes: 251,
  deadlineMs: 252,
  deadlineSeconds: 253,
  database: 254,
  end: 255,
} as const;

/** New opcodes count down from these, new types of values up from 0. */
const kindMax = 127;

/** What a file has beside its keys. */
export interface SavedExtras {
  /** The codes of libraries of functions; undefined for one longer than any command may be. */
  readonly libraries: (Uint8Array | undefined)[];
  /** Whether the writes that followed it are in other files. */
  isAppendOnlyBase?: boolean;
  /** Whether one node of a Redis Cluster has saved it. Those before Redis 7.4 do not say. */
  isOfShard?: boolean;
  /** Whether BLESS protects some keys from eviction. */
  hasBlessedKeys?: boolean;
}

class SavedFile {
  readonly #reader: ChunkReader;
  readonly #extras: SavedExtras;
  readonly #templates = new HashTemplates();
  #version = 0;
  #databaseIndex = 0;
  #deadlineMs = 0;

  constructor(read: ReadChunk, extras: SavedExtras) {
    this.#reader = new ChunkReader(read);
    this.#extras = extras;
  }

  *keys(): Generator<SavedKey, void> {
    this.#version = this.#head();
    for (let kind = this.#reader.byte(); kind !== opcodes.end; kind = this.#reader.byte()) {
      if (kind <= kindMax) {
        yield this.#key(kind);
        this.#deadlineMs = 0;
      } else {
        this.#mark(kind);
      }
    }
    if (this.#version >= firstVersionWithChecksum) {
      const expected = this.#reader.checksum();
      const written = this.#reader.bytes(expected.length);
      // Zeros mean that Redis was told to write none.
      if (written.some((byte) => byte !== 0) && !equalBytes(written, expected)) {
        throw new RdbFormatError("its checksum is wrong: the file is damaged");
      }
    }
    // As a command or an annotation begins.
    if (/[*#]/.test(String.fromCharCode(this.#reader.byteOrNone() ?? 0))) {
      throw new RdbFormatError("it is an append-only file: load it in Redis, and SAVE there");
    }
  }

  /** The version of the format. */
  #head(): number {
    const head = String.fromCharCode(...this.#reader.bytes(headBytes));
    if (!/^(?:REDIS\d|VALKEY)\d{3}$/.test(head)) {
      throw new RdbFormatError("it is not a file that Redis saved");
    }
    return Number(head.slice(-3));
  }

  #key(kind: number): SavedKey {
    const key = this.#string();
    if (key === undefined) {
      throw new RdbFormatError(`a key has more than ${requestBytesMax} bytes`);
    }
    const value = this.#value(kind, key);
    return {
      databaseIndex: this.#databaseIndex,
      key,
      deadlineMs: this.#deadlineMs,
      value,
      version: this.#version,
    };
  }

  #value(kind: number, key: Uint8Array): Uint8Array | undefined {
    const [reader, templates] = [this.#reader, this.#templates];
    switch (kindIn(this.#version, kind)) {
      case templateKinds.packedInFile: {
        const values = reader.keep(() => this.#skipStrings(1));
        return (
          values && templates.withNames(templateKinds.packed, templates.numberOf(values), values)
        );
      }
      case templateKinds.plainInFile: {
        const number = this.#length();
        const values = reader.keep(() => this.#skipStrings(templates.fieldCount(number)));
        return values && templates.withNames(templateKinds.plain, number, values);
      }
      default:
        return reader.keep(() => this.#skipValue(kind, key), Uint8Array.of(kind));
    }
  }

  #mark(kind: number): void {
    const reader = this.#reader;
    // Valkey has other meanings for these.
    const isForeign = kind < opcodes.slot && isOfValkey(this.#version);
    switch (isForeign ? undefined : kind) {
      case opcodes.neverEvicted:
        this.#extras.hasBlessedKeys = true;
        return;
      case opcodes.hashTemplate:
        return this.#template();
      case opcodes.database:
        this.#databaseIndex = this.#length();
        return;
      case opcodes.deadlineMs:
        this.#deadlineMs = Number(new RdbReader(reader.bytes(8)).signed(8));
        return;
      case opcodes.deadlineSeconds:
        this.#deadlineMs = 1000 * new RdbReader(reader.bytes(4)).unsigned(4);
        return;
      case opcodes.information:
        return this.#information();
      case opcodes.functions:
        this.#extras.libraries.push(this.#string());
        return;
      case opcodes.sizes:
        return this.#skipLengths(2);
      case opcodes.slot:
        this.#extras.isOfShard = true;
        return this.#skipLengths(3);
      case opcodes.idleTime:
        return this.#skipLengths(1);
      case opcodes.frequency:
        return reader.skip(1);
      case opcodes.moduleData:
        return this.#skipModuleData();
      default:
        throw new RdbFormatError(`parts of kind ${kind} are not known`);
    }
  }

  #template(): void {
    const number = this.#length();
    const names = this.#reader.keep(() => this.#skipStrings(this.#length()));
    if (names === undefined) {
      throw new RdbFormatError("a template of hashes is too large");
    }
    this.#templates.add(number, names);
  }

  #information(): void {
    const [name = emptyBytes, value = emptyBytes] = [this.#string(), this.#string()];
    if (fromUtf8(name) === "aof-base") {
      this.#extras.isAppendOnlyBase = fromUtf8(value) === "1";
    } else if (fromUtf8(name) === "slot-info") {
      // Valkey has this in place of an opcode.
      this.#extras.isOfShard = true;
    }
  }

  /** Undefined for one that is longer than any command may be. */
  #string(): Uint8Array | undefined {
    let length = 0;
    const written = this.#reader.keep(() => {
      length = this.#skipString();
    });
    const isWhole = written !== undefined && length <= requestBytesMax;
    return isWhole ? readString(new RdbReader(written)) : undefined;
  }

  #skipValue(kind: number, key: Uint8Array): void {
    const reader = this.#reader;
    switch (kindIn(this.#version, kind)) {
      case kinds.string:
      case kinds.listAsZiplist:
      case kinds.setOfIntegers:
      case kinds.setAsListpack:
      case kinds.hashAsZipmap:
      case kinds.hashAsZiplist:
      case kinds.earlyHashAsListpackWithDeadlines:
      case kinds.hashAsListpack:
      case kinds.zsetAsZiplist:
      case kinds.zsetAsListpack:
        return this.#skipStrings(1);
      case kinds.list:
      case kinds.set:
      case kinds.listOfZiplists:
        return this.#skipStrings(this.#length());
      case kinds.hash:
        return this.#skipStrings(2 * this.#length());
      case kinds.listOfListpacks:
        return this.#repeat(() => {
          this.#skipLengths(1);
          this.#skipStrings(1);
        });
      case kinds.zset:
        return this.#repeat(() => {
          this.#skipStrings(1);
          reader.skip(8);
        });
      case kinds.zsetWithTexts:
        return this.#repeat(() => {
          this.#skipStrings(1);
          const length = reader.byte();
          // The others stand for what is no number, and for the infinities.
          reader.skip(length < 253 ? length : 0);
        });
      case kinds.valkeyHashWithDeadlines:
        return this.#repeat(() => {
          this.#skipStrings(2);
          reader.skip(8);
        });
      case kinds.hashWithDeadlines:
        reader.skip(8);
        return this.#skipFieldsWithDeadlines();
      case kinds.earlyHashWithDeadlines:
        return this.#skipFieldsWithDeadlines();
      case kinds.hashAsListpackWithDeadlines:
      case kinds.setAsListpackWithDeadlines:
        reader.skip(8);
        return this.#skipStrings(1);
      case kinds.bitmap:
        this.#skipLengths(1);
        return this.#skipStrings(1);
      case streamKinds.first:
      case streamKinds.withCounters:
      case streamKinds.withActiveTimes:
      case streamKinds.withProducers:
      case streamKinds.withReleased:
        return this.#skipStream(kind);
      default:
        return this.#skipOtherValue(kind, key);
    }
  }

  #skipFieldsWithDeadlines(): void {
    this.#repeat(() => {
      this.#skipLengths(1);
      this.#skipStrings(2);
    });
  }

  #skipOtherValue(kind: number, key: Uint8Array): void {
    switch (kindIn(this.#version, kind)) {
      case otherKinds.setWithDeadlines:
        this.#reader.skip(8);
        return this.#repeat(() => {
          this.#skipLengths(1);
          this.#skipStrings(1);
        });
      case otherKinds.valkeyPathHash:
        return this.#repeat(() => {
          this.#skipStrings(1);
          this.#skipStrings(2 * this.#length());
        });
      case otherKinds.array:
        return this.#skipArray();
      case otherKinds.moduleValue:
        return this.#skipModuleData();
      default: {
        const name = JSON.stringify(Buffer.from(key).toString());
        throw new RdbFormatError(`the value of ${name} is of kind ${kind}, which is not known`);
      }
    }
  }

  #skipStream(kind: number): void {
    const reader = this.#reader;
    const isSince70 = kind !== streamKinds.first;
    this.#skipStrings(2 * this.#length());
    // The length and the last id; then the first id, the largest deleted one, and a count.
    this.#skipLengths(isSince70 ? 8 : 3);
    this.#repeat(() => {
      this.#skipStrings(1);
      this.#skipLengths(isSince70 ? 3 : 2);
      this.#repeat(() => {
        reader.skip(16 + 8);
        this.#skipLengths(1);
      });
      this.#repeat(() => {
        this.#skipStrings(1);
        reader.skip(kind >= streamKinds.withActiveTimes ? 16 : 8);
        this.#repeat(() => reader.skip(16));
      });
      if (kind >= streamKinds.withReleased) {
        this.#repeat(() => reader.skip(16));
      }
    });
    if (kind >= streamKinds.withProducers) {
      this.#skipProducers();
    }
  }

  #skipProducers(): void {
    this.#skipLengths(2);
    this.#repeat(() => {
      this.#skipStrings(1);
      this.#repeat(() => {
        this.#skipStrings(1);
        this.#skipLengths(2);
      });
    });
    this.#skipLengths(2);
  }

  #skipArray(): void {
    const count = this.#length();
    // 1 if the index of the last insertion follows.
    this.#skipLengths(this.#length());
    for (let left = count; left > 0; left--) {
      this.#skipLengths(1);
      // Behind its index an element tells whether it is an integer (1), a double (2) or a string.
      if ([1, 2].includes(this.#length())) {
        this.#reader.skip(8);
      } else {
        this.#skipStrings(1);
      }
    }
  }

  /** The module's id, then parts that begin with their kind. */
  #skipModuleData(): void {
    this.#skipLengths(1);
    for (let part = this.#length(); part !== 0; part = this.#length()) {
      if (part === 1 || part === 2) {
        this.#skipLengths(1);
      } else if (part === 3 || part === 4) {
        this.#reader.skip(part === 3 ? 4 : 8);
      } else if (part === 5) {
        this.#skipStrings(1);
      } else {
        throw new RdbFormatError(`modules have no data of kind ${part}`);
      }
    }
  }

  #length(): number {
    const { value, isSpecial } = readAnyLength(this.#reader);
    if (isSpecial) {
      throw new RdbFormatError("a length is expected");
    }
    return value;
  }

  #repeat(skip: () => void): void {
    for (let left = this.#length(); left > 0; left--) {
      skip();
    }
  }

  #skipLengths(count: number): void {
    for (let left = count; left > 0; left--) {
      this.#length();
    }
  }

  #skipStrings(count: number): void {
    for (let left = count; left > 0; left--) {
      this.#skipString();
    }
  }

  /** Gives its length. */
  #skipString(): number {
    const { value, isSpecial } = readAnyLength(this.#reader);
    if (!isSpecial) {
      this.#reader.skip(value);
      return value;
    }
    if (value < 3) {
      this.#reader.skip(2 ** value);
      return 2 ** value;
    }
    if (value > 3) {
      throw new RdbFormatError(`there are no strings of kind ${value}`);
    }
    const packedLength = this.#length();
    const length = this.#length();
    this.#reader.skip(packedLength);
    return length;
  }
}

/**
 * All keys of a file; `extras` is filled on the way. Throws RdbFormatError, for a wrong checksum
 * behind the last key.
 */
export function savedKeys(
  read: ReadChunk,
  extras: SavedExtras = { libraries: [] },
): Generator<SavedKey, void> {
  return new SavedFile(read, extras).keys();
}

/** Of a `value` that is a string and saved as it is: neither as a number, nor compressed. */
export function shortTextOf(value: Uint8Array): Uint8Array | undefined {
  // The highest two bits of a length say whether it has one byte or two.
  const form = (value[1] ?? 0xff) >>> 6;
  return value[0] === kinds.string && form < 2 ? value.subarray(2 + form) : undefined;
}
