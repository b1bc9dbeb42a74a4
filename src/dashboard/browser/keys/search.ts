// Finds keys by a substring: first prefix matches, which are cheap, then all other matches, for
// which the member scans the keys page by page.

import type { FoundKeys, KeyLevel, KeyRow } from "../../data/replies.ts";
import { fromBase64, keyText, toBase64 } from "../bytes.ts";
import { failureText, type Gateway } from "../gateway.ts";
import { clockText, countText } from "../format.ts";
import type { TreeLine } from "./tree.ts";

const rowsMax = 200;
/** A search that scans no more keys than this is repeated when keys change. */
const quickKeysMax = 20_000;

export class KeySearch {
  hasFailed = false;
  readonly #text: string;
  readonly #gateway: Gateway;
  readonly #onChange: () => void;
  #found: readonly KeyRow[] = [];
  /** Keys scanned by the last finished run; undefined before. */
  #examined: number | undefined;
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
    return this.#examined !== undefined && this.#examined <= quickKeysMax;
  }

  /** The results of a quick run stay until the next run has finished. */
  async run(): Promise<void> {
    const run = ++this.#run;
    const showsProgress = !this.isQuick;
    const found: KeyRow[] = [];
    const say = (state: string): void => {
      if (run === this.#run) {
        [this.#found, this.#state] = [found, state];
        this.#onChange();
      }
    };
    try {
      const prefix = new TextEncoder().encode(this.#text);
      const first = { prefix: toBase64(prefix), limit: rowsMax };
      const level = await this.#gateway.ask<KeyLevel>("keys", first);
      found.push(...level.rows.filter((row) => "key" in row));
      let after: string | undefined = "";
      let examined = 0;
      while (after !== undefined && found.length < rowsMax) {
        if (showsProgress) {
          say(`Searching… ${countText(examined)} keys looked at`);
        }
        const request = { text: this.#text, after, limit: rowsMax - found.length };
        const reply: FoundKeys = await this.#gateway.ask<FoundKeys>("search", request);
        if (run !== this.#run) {
          return;
        }
        // Prefix matches are already listed.
        found.push(...reply.rows.filter(({ key }) => !beginsWith(fromBase64(key), prefix)));
        examined += reply.examined;
        after = reply.next;
      }
      [this.#examined, this.hasFailed] = [examined, false];
      const isCut = after !== undefined || level.left > 0;
      const text = summary(found.length, isCut, level.rows.length + level.left);
      say(this.isQuick ? text : `${text} (as of ${clockText(Date.now())})`);
    } catch (error) {
      [this.#examined, this.hasFailed] = [0, true];
      say(failureText(error));
    }
  }

  get lines(): readonly TreeLine[] {
    const lines = this.#found.map((row): TreeLine => {
      const text = keyText(fromBase64(row.key));
      return { kind: "key", path: row.key, depth: 1, text, row };
    });
    return [{ kind: "note", path: "", depth: 1, text: this.#state }, ...lines];
  }
}

function beginsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return prefix.every((byte, at) => key[at] === byte);
}

function summary(count: number, isCut: boolean, beginningCount: number): string {
  if (count === 0) {
    return "No key contains that.";
  }
  const beginning =
    beginningCount > count ? ` of ${countText(beginningCount)} that begin with it` : "";
  return isCut ? `The first ${countText(count)}${beginning}` : `${countText(count)} found`;
}
