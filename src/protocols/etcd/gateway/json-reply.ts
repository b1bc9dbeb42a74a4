// Encodes replies as JSON in the format of etcd's gateway: fields have the names of the .proto
// files, zero values are omitted, 64-bit numbers are strings, bytes are base64, and enums are
// names.
//
// The text is produced incrementally, straight from the protobuf bytes. So the occurrences of a
// field must be contiguous there, as they are in all replies of the services.

import { DecodeError, totalLength } from "../../../base/index.ts";
import type { ReplyBytes } from "../../../net/http2/contract.ts";
import { Reader } from "../../../wire/index.ts";
import { type ReplyField, type ReplyMessage, replyMessageOf } from "./reply-table.ts";

/** A piece ends with the first field or group of base64 digits beyond this. */
const pieceLength = 60 * 1024;
/** The parts of a reply may end anywhere. They are read from copies of this size. */
const windowBytes = 32 * 1024;
/** A tag, and a number or length. */
const fieldHeadBytesMax = 20;
/** More and smaller parts are concatenated up front, since each may pin a block of history. */
const keptPartsMax = 64;
const keptPartBytesMin = 8 * 1024;
const noBytes: Buffer = Buffer.alloc(0);

interface OpenMessage {
  readonly fields: ReplyMessage;
  /** An offset in the whole reply. */
  readonly end: number;
  readonly outer: OpenMessage | undefined;
  last: ReplyField | undefined;
  /** The `bit` of each field so far. */
  seen: number;
}

export class JsonReply {
  /** Of the encoded message. */
  readonly sizeBytes: number;
  readonly #parts: readonly Uint8Array[];
  readonly #suffix: string;
  readonly #reader = new Reader(noBytes);
  #nextPart = 0;
  #partOffset = 0;
  #window = noBytes;
  #windowStart = 0;
  #open: OpenMessage | undefined;
  /** Of the bytes field that is being written. */
  #bytesLeft = 0;
  #text: string;

  /** `type` is the full name of the message. Its text stands between `prefix` and `suffix`. */
  constructor(type: string, reply: ReplyBytes, prefix = "", suffix = "") {
    const parts = reply instanceof Uint8Array ? [reply] : reply;
    this.sizeBytes = totalLength(parts);
    const isScattered = parts.length > Math.max(keptPartsMax, this.sizeBytes / keptPartBytesMin);
    this.#parts = isScattered ? [Buffer.concat(parts)] : parts;
    this.#text = prefix;
    this.#suffix = suffix;
    this.#enter(replyMessageOf(type), this.sizeBytes);
  }

  /** Whether the next piece is the last one. Makes that piece; throws DecodeError. */
  isAtLastPiece(): boolean {
    while (this.#open !== undefined && this.#text.length < pieceLength) {
      if (this.#bytesLeft > 0) {
        this.#writeBytes();
      } else if (this.#position() < this.#open.end) {
        this.#writeField(this.#open);
      } else {
        this.#leave(this.#open);
      }
    }
    return this.#open === undefined;
  }

  /** Empty after the last piece. Throws DecodeError. */
  takePiece(): string {
    this.isAtLastPiece();
    const piece = this.#text;
    this.#text = "";
    return piece;
  }

  #position(): number {
    return this.#windowStart + this.#reader.offset;
  }

  /** Ensures that the reader has `sizeBytes`, or all that are left. */
  #fill(sizeBytes: number): void {
    const { offset, limit } = this.#reader;
    if (limit - offset >= sizeBytes || this.#nextPart === this.#parts.length) {
      return;
    }
    const joined: Uint8Array[] = offset < limit ? [this.#window.subarray(offset)] : [];
    let length = limit - offset;
    const lengthMax = Math.max(sizeBytes, windowBytes);
    while (length < lengthMax && this.#nextPart < this.#parts.length) {
      const part = this.#takePart(lengthMax - length);
      joined.push(part);
      length += part.length;
    }
    this.#windowStart += offset;
    this.#window = Buffer.concat(joined, length);
    this.#reader.begin(this.#window);
  }

  #takePart(lengthMax: number): Uint8Array {
    const part = this.#parts[this.#nextPart] as Uint8Array;
    const start = this.#partOffset;
    if (part.length - start > lengthMax) {
      this.#partOffset += lengthMax;
      return part.subarray(start, this.#partOffset);
    }
    this.#nextPart++;
    this.#partOffset = 0;
    return start === 0 ? part : part.subarray(start);
  }

  #enter(fields: ReplyMessage, length: number): void {
    const end = this.#position() + length;
    this.#open = { fields, end, outer: this.#open, last: undefined, seen: 0 };
    this.#text += "{";
  }

  #leave({ end, last, outer }: OpenMessage): void {
    if (this.#position() > end) {
      throw new DecodeError("unexpected EOF");
    }
    this.#text += last?.isRepeated === true ? "]}" : "}";
    this.#open = outer;
    if (outer === undefined) {
      this.#text += this.#suffix;
    }
  }

  #writeField(open: OpenMessage): void {
    this.#fill(fieldHeadBytesMax);
    const tag = this.#reader.tag();
    const field = open.fields[tag];
    if (field === undefined) {
      throw new DecodeError(`a reply has the unknown tag ${tag}`);
    }
    this.#text += beginField(open, field);
    if (field.textOf !== undefined && !field.isRepeated) {
      this.#text += field.textOf(this.#reader);
      return;
    }
    const length = this.#reader.uint32();
    if (this.#position() + length > open.end) {
      throw new DecodeError("unexpected EOF");
    }
    if (field.message !== undefined) {
      this.#enter(field.message, length);
    } else if (field.textOf !== undefined) {
      this.#writePacked(field.textOf, length);
    } else if (field.isBytes) {
      this.#text += '"';
      this.#bytesLeft = length;
      this.#writeBytes();
    } else {
      this.#text += JSON.stringify(this.#read(length, "utf8"));
    }
  }

  #writePacked(textOf: NonNullable<ReplyField["textOf"]>, length: number): void {
    this.#fill(length);
    const texts = [];
    for (const end = this.#position() + length; this.#position() < end;) {
      texts.push(textOf(this.#reader));
    }
    this.#text += texts.join(",");
  }

  #writeBytes(): void {
    // Three bytes make four digits, and only the last group may be padded.
    const groups = Math.max(1, (pieceLength - this.#text.length) >> 2);
    const length = Math.min(this.#bytesLeft, 3 * groups);
    this.#text += this.#read(length, "base64");
    this.#bytesLeft -= length;
    if (this.#bytesLeft === 0) {
      this.#text += '"';
    }
  }

  #read(length: number, encoding: "base64" | "utf8"): string {
    this.#fill(length);
    const start = this.#reader.offset;
    this.#reader.offset += length;
    return this.#window.toString(encoding, start, start + length);
  }
}

/** Returns the JSON text that precedes the field's value. */
function beginField(open: OpenMessage, field: ReplyField): string {
  const { last } = open;
  if (field === last && field.isRepeated) {
    return ",";
  }
  if ((open.seen & field.bit) !== 0) {
    throw new DecodeError(`a reply sets ${field.name} anew`);
  }
  open.seen |= field.bit;
  open.last = field;
  if (last === undefined) {
    return field.firstLabel;
  }
  return last.isRepeated ? `]${field.laterLabel}` : field.laterLabel;
}
