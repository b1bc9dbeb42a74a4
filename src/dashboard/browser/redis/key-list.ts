// The list of the Redis keys of one database, and the search among them.

import type { RedisKey, RedisKeys } from "../../data/replies.ts";
import { fromBase64, keyText } from "../bytes.ts";
import { element, found, nameElement, show } from "../dom.ts";
import { clockText, compareNames, countOf, countText, percentText } from "../format.ts";
import { failureText, type Gateway } from "../gateway.ts";
import { countdown, endMsOf, isOver } from "./expiry.ts";
import { searchOf } from "./pattern.ts";
import { typeName } from "./types.ts";

const pageKeys = 200;
const typingPauseMs = 250;

interface Row {
  /** In base64. */
  readonly name: string;
  readonly text: string;
  readonly type: string;
  readonly endMs: number | undefined;
}

interface Query extends ReturnType<typeof searchOf> {
  readonly database: number;
}

export class KeyList {
  database = 0;
  readonly #gateway: Gateway;
  readonly #search = found("redis-search") as HTMLInputElement;
  readonly #databases = found("redis-database") as HTMLSelectElement;
  readonly #list = found("redis-keys");
  readonly #state = found("redis-state");
  readonly #more = found("redis-more");
  #rows: readonly Row[] = [];
  /** The search that the rows are of. Replies to other ones are discarded. */
  #query: Query | undefined;
  #next: string | undefined;
  #chosen: string | undefined;
  /** Whether the list failed to load or is empty, so that a reload disturbs nobody. */
  #isBlank = false;
  #pause: ReturnType<typeof setTimeout> | undefined;

  /** `onChoose` gets a key in base64, or nothing when the user has chosen another database. */
  constructor(gateway: Gateway, onChoose: (key: string | undefined) => void) {
    this.#gateway = gateway;
    this.#search.addEventListener("input", () => {
      clearTimeout(this.#pause);
      this.#pause = setTimeout(() => void this.load(), typingPauseMs);
    });
    this.#databases.addEventListener("change", () => {
      this.select(Number(this.#databases.value));
      onChoose(undefined);
    });
    this.#more.addEventListener("click", () => void this.#loadMore());
    this.#list.addEventListener("click", ({ target }) => {
      const key = (target as Element).closest<HTMLElement>("[data-key]")?.dataset["key"];
      if (key !== undefined) {
        onChoose(key);
      }
    });
  }

  select(database: number): void {
    if (database !== this.database) {
      [this.database, this.#rows] = [database, []];
      this.#showRows();
      void this.load();
    }
  }

  /** Marks the key that is open, in base64. */
  mark(key: string | undefined): void {
    this.#chosen = key;
    this.#showRows();
  }

  /** The first page. */
  async load(): Promise<void> {
    this.#query = { database: this.database, ...searchOf(this.#search.value) };
    this.#next = "";
    await this.#loadMore();
  }

  /** What is shown stays until the user reloads it, but for keys whose time is up. */
  async refresh(): Promise<void> {
    const expired = this.#rows.filter(({ endMs }) => isOver(endMs)).slice(0, pageKeys);
    await (this.#isBlank ? this.load() : this.check(expired.map(({ name }) => name)));
  }

  /** Brings the rows of these keys up to date. */
  async check(keys: readonly string[]): Promise<void> {
    const query = this.#query;
    if (keys.length === 0 || query === undefined) {
      return;
    }
    const request = { database: query.database, keys };
    const described = await this.#gateway.ask<RedisKey[]>("redis-describe", request);
    if (query === this.#query) {
      const now = new Map(described.map((key) => [key.name, rowOf(key)]));
      const asked = new Set(keys);
      this.#rows = this.#rows.flatMap((row) =>
        asked.has(row.name) ? (now.get(row.name) ?? []) : row,
      );
      this.#showRows();
      this.#showCount();
    }
  }

  /** Ends a search. */
  stop(): void {
    clearTimeout(this.#pause);
    this.#query = undefined;
  }

  /** Asks until it has a page, since one request may find few keys or none. */
  async #loadMore(): Promise<void> {
    const query = this.#query;
    [this.#isBlank, this.#more.hidden] = [false, true];
    try {
      for (let added = 0; added < pageKeys && this.#next !== undefined;) {
        const request = { ...query, after: this.#next };
        const page = await this.#gateway.ask<RedisKeys>("redis-keys", request);
        if (query !== this.#query || !this.#showDatabases(page)) {
          return;
        }
        this.#rows = [...(this.#next === "" ? [] : this.#rows), ...page.keys.map(rowOf)].sort(
          (a, b) =>
            Number(b.name === query?.exact) - Number(a.name === query?.exact) ||
            compareNames(a.text, b.text),
        );
        this.#next = page.next;
        added += page.keys.length;
        this.#showRows();
        const searched = `${percentText(page.searchedShare)} searched`;
        show(this.#state, `Searching… ${countOf(this.#rows.length, "key")} found, ${searched}`);
      }
      this.#more.hidden = this.#next === undefined;
      this.#showCount();
    } catch (error) {
      if (query === this.#query) {
        this.#showBlank(failureText(error));
      }
    }
  }

  /** False if there are no keys to show. */
  #showDatabases({ databases }: RedisKeys): boolean {
    const options = databases.map(({ index, keyCount }) => {
      const count = keyCount === undefined ? "" : ` (${countText(keyCount)})`;
      return element("option", { value: String(index) }, `Database ${index}${count}`);
    });
    show(this.#databases, ...options);
    this.#databases.value = String(this.database);
    const [first] = databases;
    if (first === undefined) {
      this.#showBlank("This user may not read any Redis key.");
    } else if (!databases.some(({ index }) => index === this.database)) {
      this.select(first.index);
    } else if (databases.every(({ keyCount }) => keyCount === 0)) {
      const address = `-h ${location.hostname} -p ${location.port || "2379"}`;
      const hint = `Try: redis-cli ${address} SET hello world`;
      this.#showBlank(`No Redis client has stored anything. ${hint}`);
    } else {
      return true;
    }
    return false;
  }

  #showBlank(reason: string): void {
    [this.#rows, this.#isBlank] = [[], true];
    this.#showRows();
    show(this.#state, reason);
  }

  #showCount(): void {
    const count = countOf(this.#rows.length, "key") + (this.#next === undefined ? "" : " so far");
    show(this.#state, `${count}, as of ${clockText(Date.now())}`);
  }

  #showRows(): void {
    const rows = this.#rows.map(({ name, text, type, endMs }) => {
      const current = name === this.#chosen ? { "aria-current": "true" } : {};
      const choice = element(
        "button",
        { type: "button", class: "row", "data-key": name, ...current },
        nameElement(text),
        element("span", { class: "count" }, countdown(endMs)),
        element("span", { class: "badge" }, typeName(type)),
      );
      return element("li", {}, choice);
    });
    show(this.#list, ...rows);
  }
}

function rowOf({ name, type, expiry }: RedisKey): Row {
  return { name, text: keyText(fromBase64(name)), type, endMs: endMsOf(expiry) };
}
