// The input buffer of one connection. What is unfinished is kept in one buffer that grows, so that
// a value costs the same in however many pieces it arrives.

const lineFeed = 0x0a;
const carriageReturn = 0x0d;
const noBytes = Buffer.alloc(0);

export class Input {
  #buffer: Buffer = noBytes;
  #from = 0;
  #to = 0;
  /** No line ends before it. */
  #searchedTo = 0;
  /** What `take` was asked for in vain. */
  #wantedBytes = 0;
  #skippedBytes = 0;

  /** Not read yet. */
  get sizeBytes(): number {
    return this.#to - this.#from;
  }

  get wantedBytes(): number {
    return this.#wantedBytes;
  }

  get first(): number | undefined {
    return this.#from === this.#to ? undefined : this.#buffer[this.#from];
  }

  /** Keeps `chunk`, which nobody else may change. `isQueued`: the rest will not come soon. */
  feed(chunk: Buffer, isQueued = false): void {
    const skipped = Math.min(this.#skippedBytes, chunk.length);
    this.#skippedBytes -= skipped;
    const rest = skipped === 0 ? chunk : chunk.subarray(skipped);
    if (this.#from === this.#to) {
      this.#buffer = rest;
      this.#from = 0;
      this.#to = rest.length;
      this.#searchedTo = 0;
      return;
    }
    const size = this.sizeBytes + rest.length;
    if (this.#from + size > this.#buffer.length) {
      const wantedBytes = isQueued ? 0 : this.#wantedBytes;
      // What was given away of the old buffer stays as it is.
      const grown = Buffer.allocUnsafeSlow(Math.max(size, wantedBytes, 2 * this.sizeBytes));
      this.#buffer.copy(grown, 0, this.#from, this.#to);
      this.#buffer = grown;
      this.#searchedTo -= this.#from;
      this.#to -= this.#from;
      this.#from = 0;
    }
    rest.copy(this.#buffer, this.#to);
    this.#to += rest.length;
  }

  /** The next line without its end, if all of it has come. */
  line(): Buffer | undefined {
    const start = Math.max(this.#from, this.#searchedTo);
    const found = this.#buffer.subarray(start, this.#to).indexOf(lineFeed);
    if (found < 0) {
      this.#searchedTo = this.#to;
      return undefined;
    }
    const end = start + found;
    const isWindows = end > this.#from && this.#buffer[end - 1] === carriageReturn;
    const line = this.#buffer.subarray(this.#from, isWindows ? end - 1 : end);
    this.#advanceTo(end + 1);
    return line;
  }

  /** The beginning of what has come. */
  peek(bytes: number): Buffer {
    return this.#buffer.subarray(this.#from, Math.min(this.#to, this.#from + bytes));
  }

  /** So many bytes, if they have come. */
  take(bytes: number): Buffer | undefined {
    if (this.sizeBytes < bytes) {
      this.#wantedBytes = bytes;
      return undefined;
    }
    this.#wantedBytes = 0;
    const taken = this.#buffer.subarray(this.#from, this.#from + bytes);
    this.#advanceTo(this.#from + bytes);
    return taken;
  }

  /** Drops so many bytes, also those that are still to come. */
  skip(bytes: number): void {
    const here = Math.min(bytes, this.sizeBytes);
    this.#advanceTo(this.#from + here);
    this.#skippedBytes += bytes - here;
  }

  /** Lets go of a buffer that is used up, since the connection may stay idle for long. */
  #advanceTo(from: number): void {
    this.#from = from;
    if (from === this.#to) {
      this.#buffer = noBytes;
      this.#from = this.#to = this.#searchedTo = 0;
    }
  }
}
