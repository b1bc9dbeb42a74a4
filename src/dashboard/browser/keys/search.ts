// Finds keys by a substring: first prefix matches, which are cheap, then all other matches, for
// which the member scans the keys page by page.

import type { FoundKeys, KeyLevel, KeyRow } from "../../data/replies.ts";
import { fromBase64, keyText, toBase64 } from "../bytes.ts";
import { failureText, type Gateway } from "../gateway.ts";
import { clockText, countText } from "../format.ts";
import type { TreeLine } from "./tree.ts";

const pageRows = 200;
/** A search that scans no more keys than this is repeated when keys change. */
const quickKeysMax = 20_000;

/** How far a search has come. */
interface Progress {
  readonly found: KeyRow[];
  /** Where the keys that begin with the text go on, and then all keys; undefined at their end. */
  afterPrefixed: string | undefined;
  after: string | undefined;
  /** Keys that begin with the text. */
  prefixedCount: number;
  examined: number;
}

export class KeySearch {
  hasFailed = false;
  readonly #text: string;
  readonly #gateway: Gateway;
  readonly #onChange: () => void;
  #found: readonly KeyRow[] = [];
  /** Of the last run that has finished; undefined before, and after a failure. */
  #finished: Progress | undefined;
  #wantedRows = pageRows;
  #state = "Searching…";
  /** The number of the current run; a new run cancels the previous one. */
  #run = 0;

  constructor(gateway: Gateway, text: string, onChange: () => void) {
    this.#gateway = gateway;
    this.#text = text;
    this.#onChange = onChange;
  }

  stop(): void {
    this.#run++;
  }

  get isQuick(): boolean {
    return this.hasFailed || (this.#finished?.examined ?? Infinity) <= quickKeysMax;
  }

  /** From the beginning. The results of a quick run stay until the next run has finished. */
  run(): Promise<void> {
    return this.#go({ found: [], afterPrefixed: "", after: "", prefixedCount: 0, examined: 0 });
  }

  /** Finds another page. */
  async more(): Promise<void> {
    if (this.#finished !== undefined) {
      this.#wantedRows = this.#finished.found.length + pageRows;
      await this.#go({ ...this.#finished, found: [...this.#finished.found] });
    }
  }

  async #go(progress: Progress): Promise<void> {
    const run = ++this.#run;
    const showsProgress = !this.isQuick;
    const say = (state: string): void => {
      [this.#found, this.#state] = [progress.found, state];
      this.#onChange();
    };
    try {
      while (progress.after !== undefined && progress.found.length < this.#wantedRows) {
        if (showsProgress) {
          say(`Searching… ${countText(progress.examined)} keys looked at`);
        }
        await this.#step(progress);
        if (run !== this.#run) {
          return;
        }
      }
      [this.#finished, this.hasFailed] = [progress, false];
      const text = summary(progress);
      say(this.isQuick ? text : `${text} (as of ${clockText(Date.now())})`);
    } catch (error) {
      if (run === this.#run) {
        [this.#finished, this.hasFailed] = [undefined, true];
        say(failureText(error));
      }
    }
  }

  async #step(progress: Progress): Promise<void> {
    const { found, afterPrefixed, after } = progress;
    const prefix = new TextEncoder().encode(this.#text);
    const limit = Math.min(pageRows, this.#wantedRows - found.length);
    if (afterPrefixed !== undefined) {
      const request = { prefix: toBase64(prefix), after: afterPrefixed, limit };
      const { rows, left, next } = await this.#gateway.ask<KeyLevel>("keys", request);
      found.push(...rows.filter((row) => "key" in row));
      [progress.afterPrefixed, progress.prefixedCount] = [next, found.length + left];
      return;
    }
    const reply = await this.#gateway.ask<FoundKeys>("search", { text: this.#text, after, limit });
    // Prefix matches are already listed.
    found.push(...reply.rows.filter(({ key }) => !beginsWith(fromBase64(key), prefix)));
    progress.examined += reply.examined;
    progress.after = reply.next;
  }

  get lines(): readonly TreeLine[] {
    const lines = this.#found.map((row): TreeLine => {
      const text = keyText(fromBase64(row.key));
      return { kind: "key", path: row.key, depth: 1, text, row };
    });
    const more: TreeLine[] =
      this.#finished?.after === undefined
        ? []
        : [{ kind: "more", path: "", depth: 1, text: "Show more" }];
    return [{ kind: "note", path: "", depth: 1, text: this.#state }, ...lines, ...more];
  }
}

function beginsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return prefix.every((byte, at) => key[at] === byte);
}

function summary({ found: { length: count }, after, prefixedCount }: Progress): string {
  if (count === 0) {
    return "No key contains that.";
  }
  const beginning =
    prefixedCount > count ? ` of ${countText(prefixedCount)} that begin with it` : "";
  return after === undefined
    ? `${countText(count)} found`
    : `The first ${countText(count)}${beginning}`;
}
