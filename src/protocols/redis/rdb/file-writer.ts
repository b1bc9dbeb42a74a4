// Writes an RDB file ("dump.rdb") in chunks. Redis 7.0 and later load it, and so does `savedKeys`.

import { ByteWriter, concatBytes } from "../../../base/index.ts";
import { Checksum } from "./checksum.ts";
import { lengthBytes } from "./strings.ts";

/** That of Redis 7.0, so that it takes the file. Later ones do not mind newer kinds of values. */
const head = "REDIS0010";
const marks = { deadlineMs: 252, database: 254, end: 255 } as const;

export interface WrittenKey {
  readonly databaseIndex: number;
  readonly key: Uint8Array;
  /** Milliseconds since 1970; 0 for none. */
  readonly deadlineMs: number;
}

export class SavedFileWriter {
  readonly #checksum = new Checksum();
  #piece = new ByteWriter();
  #databaseIndex: number | undefined;

  constructor() {
    this.#piece.ascii(head);
  }

  /** Written since the last `take`. */
  get pieceBytes(): number {
    return this.#piece.length;
  }

  /**
   * `value` is its kind and what follows; `write` adds what it lacks. Keys of one database come
   * together, and each comes once.
   */
  key({ databaseIndex, key, deadlineMs }: WrittenKey, value: Uint8Array): void {
    const piece = this.#piece;
    if (databaseIndex !== this.#databaseIndex) {
      this.#databaseIndex = databaseIndex;
      this.write(Uint8Array.of(marks.database), lengthBytes(databaseIndex));
    }
    if (deadlineMs !== 0) {
      piece.byte(marks.deadlineMs);
      piece.signed(BigInt(deadlineMs));
    }
    piece.bytes(value, 0, 1);
    this.string(key, 0, key.length);
    piece.bytes(value, 1);
  }

  write(...parts: readonly Uint8Array[]): void {
    for (const part of parts) {
      this.#piece.bytes(part);
    }
  }

  readonly string = (bytes: Uint8Array, start: number, end: number): void => {
    this.#piece.bytes(lengthBytes(end - start));
    this.#piece.bytes(bytes, start, end);
  };

  score(score: number): void {
    this.#piece.float(score, 8, true);
  }

  /** The next piece of the file. */
  take(): Uint8Array {
    const { written } = this.#piece;
    this.#piece = new ByteWriter();
    this.#checksum.update(written);
    return written;
  }

  /** The last one. */
  end(): Uint8Array {
    this.#piece.byte(marks.end);
    return concatBytes([this.take(), this.#checksum.bytes]);
  }
}
