// `get`, `gets`, `gat` and `gats`, and the encoding of their items. Very many keys are read and
// sent in chunks, so that other work can run and the answer need not fit into memory.

import type { Output } from "../../../net/listener/index.ts";
import { MemcachedCommand, MemcachedCommandAction } from "../../../wire/index.ts";
import { type Answer, Item, Refusal } from "../commands/result.ts";
import type { Request } from "./request.ts";
import { splitLine } from "./words.ts";

const partKeysMax = 1_024;
const lineEnd = "\r\n";

export class Retrieval {
  readonly #returnsCas: boolean;
  readonly #expirySeconds: number | undefined;
  /** An error has ended the answer. */
  #hasFailed = false;

  constructor(returnsCas: boolean, expirySeconds: number | undefined) {
    this.#returnsCas = returnsCas;
    this.#expirySeconds = expirySeconds;
  }

  /** `keys` are words of one line. */
  requestOf(keys: readonly Buffer[]): Request {
    const [next, last] = [keys[partKeysMax], keys.at(-1) as Buffer];
    if (next === undefined) {
      return this.#part(keys, undefined);
    }
    // The rest stays text: an object for each key would take a hundred times the memory.
    const restBytes = last.byteOffset + last.length - next.byteOffset;
    const rest = Buffer.from(next.buffer, next.byteOffset, restBytes);
    return this.#part(keys.slice(0, partKeysMax), rest);
  }

  #partOf(text: Buffer): Request {
    const keys = splitLine(text, partKeysMax + 1);
    const next = keys[partKeysMax];
    const rest = next && text.subarray(next.byteOffset - text.byteOffset);
    return this.#part(keys.slice(0, partKeysMax), rest);
  }

  #part(keys: readonly Buffer[], rest: Buffer | undefined): Request {
    const isLast = rest === undefined;
    return {
      commands: keys.map((key) =>
        MemcachedCommand.create({
          action: MemcachedCommandAction.GET,
          key,
          returnsCas: this.#returnsCas,
          changesExpiry: this.#expirySeconds !== undefined,
          expirySeconds: this.#expirySeconds ?? 0,
        }),
      ),
      rest: isLast ? undefined : () => (this.#hasFailed ? undefined : this.#partOf(rest)),
      answer: (output, answers, from) =>
        this.#answer(output, keys, answers.slice(from, from + keys.length), isLast),
    };
  }

  #answer(output: Output, keys: readonly Buffer[], answers: readonly Answer[], isLast: boolean) {
    const refusal = answers.find((answer) => answer instanceof Refusal);
    if (refusal !== undefined) {
      this.#hasFailed = true;
      output.ascii(refusal.text + lineEnd);
      return;
    }
    for (let at = 0; at < keys.length; at++) {
      const answer = answers[at];
      if (answer instanceof Item) {
        writeItem(output, keys[at] as Buffer, answer, this.#returnsCas);
      }
    }
    if (isLast) {
      output.ascii("END\r\n");
    }
  }
}

function writeItem(output: Output, key: Buffer, item: Item, returnsCas: boolean): void {
  output.ascii("VALUE ");
  output.bytes(key);
  output.ascii(" ");
  output.decimal(item.flags);
  output.ascii(" ");
  output.decimal(item.value.length);
  if (returnsCas) {
    output.ascii(" ");
    output.decimal(item.cas);
  }
  output.ascii(lineEnd);
  output.bytesLine(item.value);
}
