// Parses RESP2 replies from a connection.

/** An error reply to one command. */
export class RedisRefusal {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export type RedisReply = string | number | null | Uint8Array | RedisRefusal | RedisReply[];

/** The bytes are not RESP. */
export class RedisReplyError extends Error {
  override name = "RedisReplyError";
}

const lineEnd = "\r\n";
/** A dump may be longer than any string. */
const bulkBytesMax = 2_000_000_000;
const elementsMax = 10_000_000;
const depthMax = 8;

export class ReplyReader {
  #chunks: Buffer[] = [];
  #bytes = 0;
  /** A lower bound on the bytes that the next reply needs. */
  #bytesNeeded = 1;
  #buffer: Buffer = Buffer.alloc(0);
  #at = 0;

  /** The replies that are now complete. Throws RedisReplyError. */
  push(chunk: Buffer): RedisReply[] {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    const replies: RedisReply[] = [];
    if (this.#bytes < this.#bytesNeeded) {
      return replies;
    }
    this.#buffer = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
    this.#at = 0;
    let readTo = 0;
    for (let reply = this.#reply(0); reply !== undefined; reply = this.#reply(0)) {
      replies.push(reply);
      readTo = this.#at;
    }
    const rest = this.#buffer.subarray(readTo);
    this.#bytesNeeded -= readTo;
    this.#bytes = rest.length;
    this.#chunks = rest.length === 0 ? [] : [rest];
    return replies;
  }

  /** Undefined when more bytes must come first. */
  #reply(depth: number): RedisReply | undefined {
    const end = this.#buffer.indexOf(lineEnd, this.#at);
    if (end < 0) {
      return this.#wait(this.#buffer.length + 1);
    }
    const marker = String.fromCharCode(this.#buffer[this.#at] as number);
    const text = this.#buffer.toString("utf8", this.#at + 1, end);
    this.#at = end + lineEnd.length;
    switch (marker) {
      case "+":
        return text;
      case "-":
        return new RedisRefusal(text);
      case ":":
        return numberOf(text, 2 ** 63);
      case "$":
        return this.#bulk(numberOf(text, bulkBytesMax));
      case "*":
        return this.#elements(numberOf(text, elementsMax), depth + 1);
      default:
        throw new RedisReplyError("what answers is no Redis server");
    }
  }

  #bulk(length: number): Uint8Array | null | undefined {
    if (length < 0) {
      return null;
    }
    const from = this.#at;
    const end = from + length + lineEnd.length;
    if (end > this.#buffer.length) {
      return this.#wait(end);
    }
    this.#at = end;
    return this.#buffer.subarray(from, from + length);
  }

  #elements(count: number, depth: number): RedisReply[] | null | undefined {
    if (depth > depthMax) {
      throw new RedisReplyError("an answer is nested too deeply");
    }
    if (count < 0) {
      return null;
    }
    const elements: RedisReply[] = [];
    while (elements.length < count) {
      const element = this.#reply(depth);
      if (element === undefined) {
        return undefined;
      }
      elements.push(element);
    }
    return elements;
  }

  #wait(bytesNeeded: number): undefined {
    this.#bytesNeeded = bytesNeeded;
  }
}

function numberOf(text: string, max: number): number {
  const value = Number(text);
  if (!/^-?\d+$/.test(text) || Math.abs(value) > max) {
    throw new RedisReplyError("an answer has no valid length");
  }
  return value;
}
