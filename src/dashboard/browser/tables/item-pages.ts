// The items that a query finds, one page at a time, with a column for each attribute.

import { element, show } from "../dom.ts";
import { countOf } from "../format.ts";
import { failureText, type Gateway } from "../gateway.ts";
import { attributeOf, type Item, keyNamesOf, keyOf, type Table, valueText } from "./items.ts";
import type { ItemQuery } from "./query-form.ts";

interface Page {
  readonly Items: readonly Item[];
  readonly LastEvaluatedKey?: Item;
}

const pageItems = 25;
/** The opened item shows the rest. */
const columnsMax = 12;
const cellCharactersMax = 100;

export class ItemPages {
  readonly element: HTMLElement;
  readonly #gateway: Gateway;
  readonly #table: Table;
  readonly #onOpen: (key: Item) => void;
  readonly #rows = element("div", { class: "items" });
  readonly #state = element("p", { class: "quiet", role: "status" });
  readonly #previous = element("button", { type: "button" }, "Previous page");
  readonly #next = element("button", { type: "button" }, "Next page");
  #query: ItemQuery | undefined;
  /** The keys after which the pages begin, from the second to the one that is shown. */
  #starts: readonly Item[] = [];
  #lastKey: Item | undefined;
  /** The number of the latest request; replies to older ones are discarded. */
  #latestRequest = 0;

  constructor(gateway: Gateway, table: Table, onOpen: (key: Item) => void) {
    this.#gateway = gateway;
    this.#table = table;
    this.#onOpen = onOpen;
    const actions = element("div", { class: "actions" }, this.#previous, this.#next);
    const footer = element("div", { class: "heading pages" }, this.#state, actions);
    this.element = element("div", {}, this.#rows, footer);
    this.#previous.addEventListener("click", () => void this.#load(this.#starts.slice(0, -1)));
    this.#next.addEventListener("click", () => {
      void this.#load([...this.#starts, this.#lastKey ?? {}]);
    });
  }

  find(query: ItemQuery): Promise<void> {
    this.#query = query;
    return this.#load([]);
  }

  reload(): Promise<void> {
    return this.#load(this.#starts);
  }

  async #load(starts: readonly Item[]): Promise<void> {
    const [query, asked] = [this.#query, ++this.#latestRequest];
    if (query === undefined) {
      return;
    }
    this.#starts = starts;
    this.#previous.disabled = true;
    this.#next.disabled = true;
    const input = { ...query.input, Limit: pageItems, ExclusiveStartKey: starts.at(-1) };
    const page = await this.#gateway.callTables<Page>(query.operation, input).catch(failureText);
    if (asked !== this.#latestRequest) {
      return;
    }
    this.#previous.disabled = starts.length === 0;
    if (typeof page === "string") {
      this.#rows.replaceChildren();
      show(this.#state, page);
      return;
    }
    this.#lastKey = page.LastEvaluatedKey;
    this.#next.disabled = this.#lastKey === undefined;
    this.#rows.replaceChildren(page.Items.length === 0 ? "" : this.#tableOf(query, page.Items));
    show(this.#state, `Page ${starts.length + 1}: ${countOf(page.Items.length, "item")}`);
  }

  #tableOf({ source }: ItemQuery, items: readonly Item[]): HTMLElement {
    const keyNames = [...keyNamesOf(source), ...keyNamesOf(this.#table)];
    const names = [...new Set([...keyNames, ...items.flatMap(Object.keys)])].slice(0, columnsMax);
    const heads = names.map((name) => element("th", { scope: "col" }, cellText(name)));
    const rows = items.map((item) => {
      const [first = "", ...others] = names.map((name) => {
        const value = attributeOf(item, name);
        return cellText(value === undefined ? "" : valueText(value));
      });
      // For the keyboard; a click anywhere in the row opens the item.
      const opener = element("button", { type: "button", class: "plain" }, first);
      const row = element("tr", {}, ...[opener, ...others].map((cell) => element("td", {}, cell)));
      row.addEventListener("click", () => this.#onOpen(keyOf(this.#table, item)));
      return row;
    });
    return element(
      "table",
      { "aria-label": "Items" },
      element("thead", {}, element("tr", {}, ...heads)),
      element("tbody", {}, ...rows),
    );
  }
}

function cellText(text: string): HTMLElement {
  const shown = text.length > cellCharactersMax ? `${text.slice(0, cellCharactersMax)}…` : text;
  return element("bdi", {}, shown);
}
