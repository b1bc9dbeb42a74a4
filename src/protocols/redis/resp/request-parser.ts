// Parses RESP requests incrementally: arrays of bulk strings, and inline commands.
//
// Arguments are views of the socket's chunks. One that spans several reads gets a buffer of its
// own, which the later reads fill directly.

import { emptyBytes, Fifo } from "../../../base/index.ts";
import { splitInline } from "./inline-request.ts";

/** Ends the connection. The message is that of Redis. */
export class ProtocolError extends Error {
  override name = "ProtocolError";
}

export interface Request {
  readonly name: Uint8Array;
  /** Without the name. */
  readonly args: readonly Uint8Array[];
  /** It exceeded the size limit, and its arguments were discarded. */
  readonly isTooLarge: boolean;
  /** It is too large only for the memory that was free when it came. */
  readonly lackedMemory?: boolean;
}

export const limits = {
  lineBytesMax: 64 * 1024,
  argumentsMax: 0x7fff_ffff,
  bulkBytesMax: 512 * 1024 * 1024,
  /** Before a client has logged in. */
  anonymousArgumentsMax: 10,
  anonymousBulkBytesMax: 16 * 1024,
} as const;

/**
 * What is kept in memory of one request, or of one transaction that is being sent.
 * @limit redis: Memory of a request, with 200 bytes for each argument. It is refused.
 */
export const requestBytesMax: number = 64 * 1024 * 1024;
/** What an argument takes beside its bytes. */
export const argumentOverheadBytes = 200;

/** No command has a longer name. */
const cachedNameBytesMax = 32;

const star = 0x2a;
const dollar = 0x24;
const zero = 0x30;
const lineFeed = 0x0a;
const carriageReturn = 0x0d;
const noChunk = Buffer.alloc(0);

export class RequestParser {
  /** The client may send requests of every size. */
  isTrusted = true;
  /** A request that would take more memory is not read further until this is raised. */
  capacityBytes: number = Number.POSITIVE_INFINITY;
  /** A tighter limit of the same kind, which holds only for arguments that have not arrived yet. */
  arrivalCapacityBytes: number = Number.POSITIVE_INFINITY;
  /** Chunks behind the one that is being read. */
  readonly #chunks = new Fifo<Buffer>();
  #chunksBytes = 0;
  #chunk: Buffer = noChunk;
  /** The chunk's buffer, cached: V8 takes as long to get it as to make a view of it. */
  #buffer: ArrayBufferLike | undefined;
  #at = 0;
  /** The beginning of a line whose end has not come. */
  #line = "";
  /** The command name of the current request. */
  #name: Uint8Array | undefined;
  /** A copy of the last short one: mostly the next is the same. */
  #lastName: Uint8Array = emptyBytes;
  #args: Uint8Array[] = [];
  #argsMissing = 0;
  #requestBytes = 0;
  #isTooLarge = false;
  /** The argument that is being read across chunks; empty when it is dropped. */
  #bulk: Uint8Array | undefined;
  /** The bytes of that argument and its CRLF that have not arrived. */
  #bulkBytesMissing = 0;
  #bulkAt = 0;
  /** The length of the argument that exceeds the capacity; -1 for none. */
  #awaitedLength = -1;

  get isBetweenRequests(): boolean {
    return this.#argsMissing === 0;
  }

  /** The length of the argument that waits for capacity, if any. */
  get awaitedLength(): number | undefined {
    return this.#awaitedLength < 0 ? undefined : this.#awaitedLength;
  }

  /** Whether that argument waits for `capacityBytes`, not only for `arrivalCapacityBytes`. */
  get exceedsCapacity(): boolean {
    return this.#requestBytes + this.#awaitedLength + argumentOverheadBytes > this.capacityBytes;
  }

  /** Bytes that wait to be read by `next`. */
  get waitingBytes(): number {
    return this.#chunksBytes + this.#chunk.length - this.#at;
  }

  /** Memory that the unfinished request takes. */
  get unfinishedBytes(): number {
    return this.#requestBytes + this.#line.length;
  }

  /** The memory of both, with an overhead for each chunk: a client may send a byte at a time. */
  get heldBytes(): number {
    return this.waitingBytes + this.#chunks.length * argumentOverheadBytes + this.unfinishedBytes;
  }

  /** The chunk belongs to the parser, and must not change. */
  feed(chunk: Buffer): void {
    if (this.#at === this.#chunk.length && this.#chunks.length === 0) {
      this.#setChunk(chunk);
    } else {
      this.#chunks.push(chunk);
      this.#chunksBytes += chunk.length;
    }
  }

  /** Forgets the arguments of the unfinished request; it will be given as too large. */
  dropRequest(): void {
    this.#isTooLarge = true;
    this.#args = [];
    this.#requestBytes = 0;
    if (this.#bulk !== undefined) {
      this.#bulk = emptyBytes;
    }
  }

  /** The next request; undefined when more bytes must come first. Throws ProtocolError. */
  next(): Request | undefined {
    for (;;) {
      if (this.#argsMissing === 0) {
        if (this.#line === "" && this.#at === this.#chunk.length && !this.#advance()) {
          return undefined;
        }
        const first = this.#line === "" ? this.#chunk[this.#at] : this.#line.charCodeAt(0);
        if (first !== star) {
          const line = this.#takeLine("too big inline request");
          const words = line === undefined ? undefined : wordsOf(line);
          if (words === undefined) {
            return undefined;
          }
          const [name, ...args] = words;
          if (name !== undefined) {
            return { name, args, isTooLarge: false };
          }
          continue;
        }
        if (!this.#begin()) {
          return undefined;
        }
      }
      while (this.#argsMissing > 0) {
        if (!this.#readArgument()) {
          return undefined;
        }
        this.#argsMissing--;
      }
      if (this.#name !== undefined) {
        const request = { name: this.#name, args: this.#args, isTooLarge: this.#isTooLarge };
        this.#name = undefined;
        this.#args = [];
        this.#requestBytes = 0;
        this.#isTooLarge = false;
        return request;
      }
    }
  }

  /** Reads the number of arguments; false when more bytes must come first. */
  #begin(): boolean {
    const count = this.#readNumber("too big mbulk count string");
    if (count === undefined) {
      return false;
    }
    // Nothing is expected of an array without elements, nor of a null.
    if (Number.isNaN(count) || count > limits.argumentsMax) {
      throw new ProtocolError("invalid multibulk length");
    }
    if (!this.isTrusted && count > limits.anonymousArgumentsMax) {
      throw new ProtocolError("unauthenticated multibulk length");
    }
    this.#argsMissing = Math.max(0, count);
    return true;
  }

  /** False when more bytes must come first. */
  #readArgument(): boolean {
    if (this.#bulk !== undefined) {
      return this.#continueBulk();
    }
    const length = this.#awaitedLength < 0 ? this.#readLength() : this.#awaitedLength;
    if (length < 0) {
      return false;
    }
    const requestBytes = this.#requestBytes + length + argumentOverheadBytes;
    if (requestBytes > requestBytesMax || this.#isTooLarge) {
      this.dropRequest();
    } else if (
      requestBytes > this.capacityBytes ||
      this.#exceedsArrivalCapacity(length, requestBytes)
    ) {
      this.#awaitedLength = length;
      return false;
    } else {
      this.#requestBytes = requestBytes;
    }
    this.#awaitedLength = -1;
    const from = this.#at;
    const chunk = this.#chunk;
    if (!this.#isTooLarge && from + length + 2 <= chunk.length) {
      this.#take(
        this.#name === undefined && length <= cachedNameBytesMax
          ? this.#nameAt(from, length)
          : this.#view(from, length),
      );
      this.#at = from + length + 2;
      return true;
    }
    this.#bulk = this.#isTooLarge ? emptyBytes : Buffer.allocUnsafeSlow(length);
    this.#bulkAt = 0;
    this.#bulkBytesMissing = length + 2;
    return this.#continueBulk();
  }

  #exceedsArrivalCapacity(length: number, requestBytes: number): boolean {
    return (
      requestBytes > this.arrivalCapacityBytes &&
      // Anonymous clients could hold up the queue for others, and their requests are short anyway.
      this.isTrusted &&
      (this.#awaitedLength >= 0 || length > this.waitingBytes)
    );
  }

  /** The length of the next argument; -1 until more bytes arrive. */
  #readLength(): number {
    if (this.#line === "") {
      if (this.#at === this.#chunk.length && !this.#advance()) {
        return -1;
      }
      const marker = this.#chunk[this.#at] as number;
      if (marker !== dollar) {
        throw new ProtocolError(`expected '$', got '${String.fromCharCode(marker)}'`);
      }
    }
    const length = this.#readNumber("too big bulk count string");
    if (length === undefined) {
      return -1;
    }
    if (!(length >= 0 && length <= limits.bulkBytesMax)) {
      throw new ProtocolError("invalid bulk length");
    }
    if (!this.isTrusted && length > limits.anonymousBulkBytesMax) {
      throw new ProtocolError("unauthenticated bulk length");
    }
    return length;
  }

  #view(from: number, length: number): Uint8Array {
    this.#buffer ??= this.#chunk.buffer;
    return new Uint8Array(this.#buffer, this.#chunk.byteOffset + from, length);
  }

  /** A name in the chunk. */
  #nameAt(from: number, length: number): Uint8Array {
    const chunk = this.#chunk;
    const last = this.#lastName;
    let same = last.length === length ? 0 : -1;
    while (same >= 0 && same < length) {
      same = last[same] === chunk[from + same] ? same + 1 : -1;
    }
    if (same < 0) {
      this.#lastName = new Uint8Array(chunk.subarray(from, from + length));
    }
    return this.#lastName;
  }

  #continueBulk(): boolean {
    const bulk = this.#bulk as Uint8Array;
    while (this.#bulkBytesMissing > 0) {
      if (this.#at === this.#chunk.length && !this.#advance()) {
        return false;
      }
      const piece = this.#chunk.subarray(this.#at, this.#at + this.#bulkBytesMissing);
      if (this.#bulkAt < bulk.length) {
        bulk.set(piece.subarray(0, bulk.length - this.#bulkAt), this.#bulkAt);
      }
      this.#bulkAt += piece.length;
      this.#at += piece.length;
      this.#bulkBytesMissing -= piece.length;
    }
    this.#bulk = undefined;
    this.#take(new Uint8Array(bulk.buffer, bulk.byteOffset, bulk.length));
    return true;
  }

  #take(bytes: Uint8Array): void {
    if (this.#name === undefined) {
      this.#name = bytes;
    } else if (!this.#isTooLarge) {
      const [first, second] = this.#args;
      if (first === undefined) {
        // An array that is pushed to reserves 17 elements.
        this.#args = [bytes];
      } else if (second === undefined) {
        this.#args = [first, bytes];
      } else {
        this.#args.push(bytes);
      }
    }
  }

  /** Parses a line like "*3"; undefined until its end arrives, NaN if it is no number. */
  #readNumber(tooBig: string): number | undefined {
    const chunk = this.#chunk;
    const from = this.#at + 1;
    if (this.#line === "" && from + 2 < chunk.length) {
      let value = (chunk[from] as number) - zero;
      let at = from + 1;
      // Nearly all lines are whole and have few digits.
      if (value > 0 && value <= 9) {
        for (; at < chunk.length && at < from + 9; at++) {
          const digit = (chunk[at] as number) - zero;
          if (digit < 0 || digit > 9) {
            break;
          }
          value = value * 10 + digit;
        }
        if (at + 1 < chunk.length && chunk[at] === carriageReturn && chunk[at + 1] === lineFeed) {
          this.#at = at + 2;
          return value;
        }
      }
    }
    const line = this.#takeLine(tooBig);
    if (line === undefined) {
      return undefined;
    }
    return /^.(?:0|-?[1-9]\d{0,15})\r$/s.test(line) ? Number(line.slice(1, -1)) : Number.NaN;
  }

  /** Up to the line feed, which is left out; a character for each byte. */
  #takeLine(tooBig: string): string | undefined {
    for (;;) {
      const end = this.#chunk.indexOf(lineFeed, this.#at);
      const line = this.#line + this.#chunk.toString("latin1", this.#at, end < 0 ? undefined : end);
      if (line.length > limits.lineBytesMax) {
        throw new ProtocolError(tooBig);
      }
      if (end >= 0) {
        this.#line = "";
        this.#at = end + 1;
        return line;
      }
      this.#line = line;
      this.#at = this.#chunk.length;
      if (!this.#advance()) {
        return undefined;
      }
    }
  }

  /** Goes on to the next chunk; false when there is none. */
  #advance(): boolean {
    const chunk = this.#chunks.shift();
    if (chunk === undefined) {
      // The connection may stay idle for long.
      this.#setChunk(noChunk);
      return false;
    }
    this.#chunksBytes -= chunk.length;
    this.#setChunk(chunk);
    return true;
  }

  #setChunk(chunk: Buffer): void {
    this.#chunk = chunk;
    this.#buffer = undefined;
    this.#at = 0;
  }
}

function wordsOf(line: string): Uint8Array[] {
  const words = splitInline(line);
  if (words === undefined) {
    throw new ProtocolError("unbalanced quotes in request");
  }
  return words.map((word) => Uint8Array.from(Buffer.from(word, "latin1")));
}
