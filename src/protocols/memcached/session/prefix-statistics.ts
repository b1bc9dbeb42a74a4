// STATS DETAIL: how often keys were used, by the part before their first colon. Counted only while
// a client has asked for it.

import { type MemcachedCommand, MemcachedCommandAction as action } from "../../../wire/index.ts";
import { type Answer, Item } from "../commands/result.ts";

/** Further ones are not counted. */
const prefixesMax = 10_000;
const colon = 0x3a;
/** Would break the lines of the report. Binary keys may have them. */
const separators = /[ \r\n]/;

interface Uses {
  get: number;
  hit: number;
  set: number;
  del: number;
}

export class PrefixStatistics {
  isOn = false;
  readonly #byPrefix = new Map<string, Uses>();

  count({ action: done, key }: MemcachedCommand, answer: Answer): void {
    const isCounter = done === action.INCREMENT || done === action.DECREMENT;
    const length = isCounter ? -1 : key.indexOf(colon);
    const uses = length > 0 ? this.#usesOf(Buffer.from(key.subarray(0, length))) : undefined;
    if (uses === undefined) {
      return;
    }
    if (done === action.GET) {
      uses.get++;
      uses.hit += answer instanceof Item ? 1 : 0;
    } else if (done === action.DELETE || done === action.INVALIDATE) {
      uses.del++;
    } else {
      uses.set++;
    }
  }

  #usesOf(bytes: Buffer): Uses | undefined {
    const prefix = bytes.toString("latin1");
    let uses = this.#byPrefix.get(prefix);
    if (uses === undefined && this.#byPrefix.size < prefixesMax && !separators.test(prefix)) {
      uses = { get: 0, hit: 0, set: 0, del: 0 };
      this.#byPrefix.set(prefix, uses);
    }
    return uses;
  }

  reset(): void {
    this.#byPrefix.clear();
  }

  /** A line for each prefix, and the end. */
  report(): string {
    const lines = Array.from(
      this.#byPrefix,
      ([prefix, { get, hit, set, del }]) =>
        `PREFIX ${prefix} get ${get} hit ${hit} set ${set} del ${del}\r\n`,
    );
    return `${lines.join("")}END`;
  }
}
