// The output buffer of a text or binary protocol.
//
// Most replies are small and go into a slab, which one write hands over. Large values are not
// copied: they follow as chunks of their own.

import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";

const slabBytes = 32 * 1024;
const slabsKept = 64;
/** Larger values are not copied. */
const copiedBytesMax = 4 * 1024;

const freeSlabs: Buffer[] = [];

const zero = 0x30;
const carriageReturn = 0x0d;
const lineFeed = 0x0a;
const lineEnd = "\r\n";
/** Of a whole number below 2^31. */
const digitsMax = 10;

function giveBack(slab: Buffer | undefined): void {
  if (slab?.length === slabBytes && freeSlabs.length < slabsKept) {
    freeSlabs.push(slab);
  }
}

export class Output {
  #slab: Buffer | undefined;
  #from = 0;
  #at = 0;
  /** Before what is in the slab from `#from` on. */
  #chunks: Uint8Array[] = [];
  #chunksBytes = 0;

  /** Of what was written and not given away. */
  get sizeBytes(): number {
    return this.#chunksBytes + this.#at - this.#from;
  }

  /** Gives the socket all that was written. */
  flush(socket: Socket): void {
    const slab = this.#slab;
    const isTls = socket instanceof TLSSocket;
    if (slab !== undefined && this.#chunks.length === 0 && (isTls || socket.writableLength > 0)) {
      // A copy: each of many small replies that wait would keep a whole slab.
      socket.write(this.take());
      return;
    }
    const chunks = this.takeChunks();
    if (chunks.length > 1) {
      socket.cork();
    }
    for (const chunk of chunks) {
      socket.write(chunk);
    }
    if (chunks.length > 1) {
      socket.uncork();
    }
    // The system has taken everything already: nobody looks at the slab.
    if (socket.writableLength === 0 && !isTls) {
      giveBack(slab);
    }
  }

  /** All that was written, as a copy. */
  take(): Uint8Array {
    const slab = this.#slab;
    const bytes = Buffer.concat(this.takeChunks());
    giveBack(slab);
    return bytes;
  }

  /** All that was written, without a copy. */
  takeChunks(): readonly Uint8Array[] {
    this.#setAside();
    const chunks = this.#chunks;
    this.#slab = undefined;
    this.#chunksBytes = 0;
    this.#from = 0;
    this.#at = 0;
    this.#chunks = [];
    return chunks;
  }

  /** Characters up to U+007F. */
  ascii(text: string): void {
    const slab = this.#reserve(text.length);
    for (let i = 0; i < text.length; i++) {
      slab[this.#at++] = text.charCodeAt(i);
    }
  }

  /** Any characters, as UTF-8. */
  text(text: string): void {
    // Space for the longest form that UTF-8 gives it.
    const slab = this.#reserve(text.length * 3);
    this.#at += slab.write(text, this.#at);
  }

  /** `bytes` must not change until they are sent. */
  bytes(bytes: Uint8Array): void {
    const { length } = bytes;
    if (length > copiedBytesMax) {
      this.#setAside();
      this.#chunks.push(bytes);
      this.#chunksBytes += length;
      return;
    }
    this.#reserve(length).set(bytes, this.#at);
    this.#at += length;
  }

  /** The same, and the line's end. */
  bytesLine(bytes: Uint8Array): void {
    const { length } = bytes;
    if (length > copiedBytesMax) {
      this.bytes(bytes);
      this.ascii(lineEnd);
      return;
    }
    const slab = this.#reserve(length + 2);
    slab.set(bytes, this.#at);
    this.#at += length;
    this.#endLine(slab);
  }

  /** A whole number in decimal digits. */
  decimal(value: number | bigint): void {
    if (typeof value === "bigint" || value < 0 || value > 0x7fff_ffff) {
      this.ascii(String(value));
    } else {
      this.#digits(this.#reserve(digitsMax), value);
    }
  }

  /** A character that says what the line is about, a whole number, and the line's end. */
  decimalLine(marker: number, value: number): void {
    if (value < 0 || value > 0x7fff_ffff) {
      this.ascii(String.fromCharCode(marker) + value + lineEnd);
      return;
    }
    const slab = this.#reserve(digitsMax + 3);
    slab[this.#at++] = marker;
    this.#digits(slab, value);
    this.#endLine(slab);
  }

  #digits(slab: Buffer, value: number): void {
    let digits = 1;
    for (let bound = 10; bound <= value; bound *= 10) {
      digits++;
    }
    let rest = value;
    for (let at = this.#at + digits - 1; at >= this.#at; at--) {
      const tenth = Math.floor(rest / 10);
      slab[at] = zero + rest - tenth * 10;
      rest = tenth;
    }
    this.#at += digits;
  }

  #endLine(slab: Buffer): void {
    slab[this.#at] = carriageReturn;
    slab[this.#at + 1] = lineFeed;
    this.#at += 2;
  }

  /** What the slab has goes before what comes now. */
  #setAside(): void {
    const written = this.#slab?.subarray(this.#from, this.#at);
    if (written !== undefined && written.length > 0) {
      this.#chunks.push(written);
      this.#chunksBytes += written.length;
    }
    this.#from = this.#at;
  }

  /** The slab, with space for so many bytes more. */
  #reserve(bytes: number): Buffer {
    if (this.#slab === undefined) {
      this.#slab = bytes > slabBytes ? undefined : freeSlabs.pop();
      this.#slab ??= Buffer.allocUnsafeSlow(Math.max(bytes, slabBytes));
      this.#from = 0;
      this.#at = 0;
    } else if (this.#at + bytes > this.#slab.length) {
      // The full one stays with its chunk.
      this.#setAside();
      this.#slab = Buffer.allocUnsafeSlow(Math.max(bytes, slabBytes));
      this.#from = 0;
      this.#at = 0;
    }
    return this.#slab;
  }
}
