// Turns replies into what the dashboard shows of them. It goes by way of RESP2, which has only five
// types, and in which the length of what is left out is known without reading it.

import { fromUtf8 } from "../../../base/index.ts";
import type { Reply } from "../resp/reply.ts";
import { ReplyWriter } from "../resp/reply-writer.ts";
import { excerptOf } from "./parts.ts";
import type { ShownReply } from "./shapes.ts";

const stringBytesMax = 64 * 1024;
const lineKinds = { "+": "status", "-": "error", ":": "integer" } as const;

/** The replies of one request share its bounds. */
export class ReplyExcerpts {
  #itemsLeft = 2_000;
  #bytesLeft = 256 * 1024;
  #encoded: Uint8Array = new Uint8Array(0);
  #at = 0;

  of(reply: Reply): ShownReply {
    const writer = new ReplyWriter();
    writer.write(reply);
    [this.#encoded, this.#at] = [writer.take(), 0];
    return this.#next();
  }

  #next(): ShownReply {
    const encoded = this.#encoded;
    const lineEnd = encoded.indexOf(0x0d, this.#at);
    const marker = String.fromCharCode(encoded[this.#at] as number);
    const text = fromUtf8(encoded.subarray(this.#at + 1, lineEnd));
    this.#at = lineEnd + 2;
    this.#itemsLeft--;
    if (marker in lineKinds) {
      this.#bytesLeft -= text.length;
      const kind = lineKinds[marker as keyof typeof lineKinds];
      return { kind, text: text.slice(0, stringBytesMax) };
    }
    const length = Number(text);
    if (length < 0) {
      return { kind: "null" };
    }
    return marker === "$" ? this.#string(length) : this.#array(length);
  }

  #string(length: number): ShownReply {
    const bytesMax = Math.max(0, Math.min(stringBytesMax, this.#bytesLeft));
    const excerpt = excerptOf(this.#encoded.subarray(this.#at, this.#at + length), bytesMax);
    this.#at += length + 2;
    this.#bytesLeft -= excerpt.bytes.length;
    return { kind: "string", ...excerpt };
  }

  /** Once an array is cut short, so are all around it: nothing behind it is read. */
  #array(length: number): ShownReply {
    const items: ShownReply[] = [];
    while (items.length < length && this.#itemsLeft > 0 && this.#bytesLeft > 0) {
      items.push(this.#next());
    }
    return { kind: "array", items, length };
  }
}
