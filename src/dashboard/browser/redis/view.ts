// The read-only Redis view: keys with their types, and the selected key's value.

import type { RedisKeyRow, RedisKeys, RedisValue } from "../../data/replies.ts";
import { fromBase64, keyText, textOf } from "../bytes.ts";
import { element, fact, found, show } from "../dom.ts";
import { clockText, compareNames, countOf, countText, durationText, sizeText } from "../format.ts";
import { failureText, type Gateway } from "../gateway.ts";
import { valueView } from "../keys/value-view.ts";
import type { View } from "../views.ts";
import { patternOf } from "./pattern.ts";

const typingPauseMs = 250;
/** Names of the columns; a stream has as many more as an entry has fields. */
const columns: Readonly<Record<string, readonly string[]>> = {
  hash: ["Field", "Value"],
  list: ["Element"],
  set: ["Member"],
  zset: ["Member", "Score"],
  stream: ["Entry", "Fields"],
  "MBbloom--": ["Property", "Value"],
};
const typeNames: Readonly<Record<string, string>> = {
  zset: "sorted set",
  "ReJSON-RL": "JSON",
  "MBbloom--": "Bloom filter",
};

export class RedisView implements View {
  readonly #gateway: Gateway;
  readonly #section = found("redis");
  readonly #search = found("redis-search") as HTMLInputElement;
  readonly #database = found("redis-database") as HTMLSelectElement;
  readonly #list = found("redis-keys");
  readonly #panel = found("redis-key");
  readonly #more = found("redis-more");
  #keys: readonly RedisKeyRow[] = [];
  #next: string | undefined;
  #chosen: string | undefined;
  /** Whether the list failed to load or is empty, so that a reload disturbs nobody. */
  #isBlank = false;
  /** The number of the latest request; replies to older ones are discarded. */
  #latestRequest = 0;
  #pause: ReturnType<typeof setTimeout> | undefined;

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
    this.#search.addEventListener("input", () => {
      clearTimeout(this.#pause);
      this.#pause = setTimeout(() => void this.#load(""), typingPauseMs);
    });
    this.#database.addEventListener("change", () => {
      this.#chosen = undefined;
      this.#panel.replaceChildren();
      void this.#load("");
    });
    found("redis-reload").addEventListener("click", () => void this.start());
    this.#more.addEventListener("click", () => void this.#load(this.#next ?? ""));
    found("redis-back").addEventListener("click", () => this.#section.classList.remove("has-key"));
    this.#list.addEventListener("click", ({ target }) => {
      const key = (target as Element).closest<HTMLElement>("[data-key]")?.dataset["key"];
      if (key !== undefined) {
        void this.#open(key);
      }
    });
  }

  async start(): Promise<void> {
    await Promise.all([this.#load(""), this.#loadChosen()]);
  }

  /** What is shown stays until the user reloads it: a cache changes all the time. */
  async refresh(): Promise<void> {
    if (this.#isBlank) {
      // Without a leader it takes long, and the state of the cluster must not wait for it.
      void this.start();
    }
  }

  /** Loads the keys after `after`, or the first page. */
  async #load(after: string): Promise<void> {
    const asked = ++this.#latestRequest;
    this.#isBlank = false;
    const request = {
      database: this.#databaseIndex,
      pattern: patternOf(this.#search.value),
      after,
    };
    try {
      const reply = await this.#gateway.ask<RedisKeys>("redis-keys", request);
      if (asked === this.#latestRequest) {
        this.#keys = after === "" ? reply.keys : [...this.#keys, ...reply.keys];
        this.#next = reply.next;
        this.#show(reply.databases);
      }
    } catch (error) {
      if (asked === this.#latestRequest) {
        [this.#keys, this.#isBlank, this.#more.hidden] = [[], true, true];
        this.#showKeys();
        show(found("redis-state"), failureText(error));
      }
    }
  }

  get #databaseIndex(): number {
    return Number(this.#database.value || 0);
  }

  #show(databases: readonly number[]): void {
    const index = this.#databaseIndex;
    const options = databases.flatMap((count, at) =>
      count === 0 && at !== index
        ? []
        : [element("option", { value: String(at) }, `Database ${at} (${countText(count)})`)],
    );
    show(this.#database, ...options);
    this.#database.value = String(index);
    this.#showKeys();
    this.#more.hidden = this.#next === undefined;
    this.#isBlank = databases.every((count) => count === 0);
    const rest = this.#next === undefined ? "" : " so far";
    const address = `-h ${location.hostname} -p ${location.port || "2379"}`;
    show(
      found("redis-state"),
      this.#isBlank
        ? `No Redis client has stored anything. Try: redis-cli ${address} SET hello world`
        : `${countOf(this.#keys.length, "key")}${rest}, as of ${clockText(Date.now())}`,
    );
  }

  #showKeys(): void {
    const rows = this.#keys
      .map((key) => ({ ...key, text: keyText(fromBase64(key.name)) }))
      .sort((a, b) => compareNames(a.text, b.text));
    show(
      this.#list,
      ...rows.map(({ name, text, type, expiresInMs }) => {
        const isChosen = name === this.#chosen;
        const attributes = { type: "button", class: "row", "data-key": name };
        const time = expiresInMs === undefined ? "" : durationText(expiresInMs / 1_000);
        return element(
          "li",
          {},
          element(
            "button",
            isChosen ? { ...attributes, "aria-current": "true" } : attributes,
            element("bdi", { class: "name" }, text),
            element("span", { class: "count" }, time),
            element("span", { class: "badge" }, typeNames[type] ?? type),
          ),
        );
      }),
    );
  }

  async #open(key: string): Promise<void> {
    this.#chosen = key;
    this.#showKeys();
    this.#section.classList.add("has-key");
    await this.#loadChosen();
  }

  async #loadChosen(): Promise<void> {
    const [key, database] = [this.#chosen, this.#databaseIndex];
    if (key === undefined) {
      return;
    }
    const isWanted = (): boolean => key === this.#chosen && database === this.#databaseIndex;
    try {
      const value = await this.#gateway.ask<Partial<RedisValue>>("redis-value", { database, key });
      if (isWanted()) {
        this.#showValue(key, value);
      }
    } catch (error) {
      if (isWanted()) {
        this.#panel.replaceChildren(element("p", { class: "empty" }, failureText(error)));
      }
    }
  }

  #showValue(key: string, value: Partial<RedisValue>): void {
    const name = element("bdi", { class: "whole-key" }, keyText(fromBase64(key)));
    const heading = element("div", { class: "heading" }, element("h2", {}, name));
    const { type, size = 0, expiresInMs } = value;
    if (type === undefined) {
      const gone = element("p", { class: "quiet" }, "This key does not exist any more.");
      this.#panel.replaceChildren(element("div", { class: "key-detail" }, heading, gone));
      return;
    }
    const isText = columns[type] === undefined;
    const facts = element(
      "dl",
      {},
      fact("Type", typeNames[type] ?? type),
      isText ? fact("Size", sizeText(size)) : fact("Elements", countText(size)),
      fact(
        "Expires",
        expiresInMs === undefined ? "never" : `in ${durationText(expiresInMs / 1_000)}`,
      ),
    );
    const content = isText
      ? element("div", {}, ...valueView(fromBase64(value.rows?.[0]?.[0] ?? ""), size))
      : this.#table(key, type, value);
    this.#panel.replaceChildren(element("div", { class: "key-detail" }, heading, facts, content));
  }

  #table(key: string, type: string, first: Partial<RedisValue>): HTMLElement {
    const titles = (columns[type] ?? []).map((title) => element("th", { scope: "col" }, title));
    const body = element("tbody");
    const more = element("button", { type: "button", class: "plain" }, "Show more");
    const note = element("p", { class: "quiet", role: "status" });
    let next: string | undefined;
    const add = (value: Partial<RedisValue>): void => {
      show(note);
      body.append(...(value.rows ?? []).map((row) => elementRow(type, row)));
      next = value.next;
      more.hidden = next === undefined;
    };
    more.addEventListener("click", () => {
      const request = { database: this.#databaseIndex, key, after: next ?? "" };
      more.disabled = true;
      this.#gateway
        .ask<Partial<RedisValue>>("redis-value", request)
        .then(add, (error: unknown) => show(note, failureText(error)))
        .finally(() => {
          more.disabled = false;
        });
    });
    add(first);
    const table = element("table", {}, element("thead", {}, element("tr", {}, ...titles)), body);
    return element("div", { class: "elements" }, table, note, more);
  }
}

function elementRow(type: string, row: readonly string[]): HTMLElement {
  const cell = (text: string): HTMLElement =>
    element("td", {}, element("bdi", { class: "element" }, text));
  const [id = "", ...fields] = row.map(elementText);
  if (type !== "stream") {
    return element("tr", {}, ...[id, ...fields].map(cell));
  }
  const pairs = fields.flatMap((field, at) =>
    at % 2 === 0 ? [`${field}: ${fields[at + 1]}`] : [],
  );
  return element("tr", {}, cell(id), cell(pairs.join("\n")));
}

/** Preserves line breaks. */
function elementText(value: string): string {
  const bytes = fromBase64(value);
  return textOf(bytes) ?? keyText(bytes);
}
