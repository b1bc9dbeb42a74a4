// The elements of a Redis collection, in pages: with a search, and where they have an order, from
// any of them on and in both directions.

import type { RedisElement } from "../../data/replies.ts";
import { button, element, show, textInput } from "../dom.ts";
import { countText } from "../format.ts";
import { failureText } from "../gateway.ts";
import { mayReplace } from "../keys/editor.ts";
import { columns, ElementRow, type RowOptions } from "./element-row.ts";
import { table } from "./excerpts.ts";
import { searchOf } from "./pattern.ts";

const pageElements = 100;
const typingPauseMs = 250;
/** Fields that are looked at again in one poll, because their time is up. */
const checkedRowsMax = 10;

/** What the field "From" takes. */
const starts: Readonly<Record<string, readonly [placeholder: string, syntax: RegExp]>> = {
  list: ["From index", /^-?\d+$/],
  zset: ["From score or #rank", /^(?:#-?\d+|[+-]?(?:inf|(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?))$/i],
  stream: ["From id or date", /^\d{1,20}(?:-\d{1,20})?$/],
};

export interface TableOptions extends Pick<RowOptions, "key" | "type" | "canChange"> {
  readonly onChanged: () => void;
}

export class ElementTable {
  readonly element: HTMLElement;
  readonly #options: RowOptions;
  readonly #search = textInput({ type: "search", maxlength: "200", placeholder: "Find elements" });
  readonly #from = textInput({ type: "search" });
  readonly #reverse = element("input", { type: "checkbox" });
  readonly #body: HTMLElement;
  readonly #state = element("p", { class: "quiet", role: "status" });
  readonly #more = button("Show more", () => void this.#loadMore(0), "plain");
  /** The row of what the user has opened. */
  readonly #opened = element("tr", { class: "opened" });
  #rows: ElementRow[] = [];
  #last: RedisElement | undefined;
  /** Of the whole collection. */
  #size = 0;
  /** The search that the rows are of. Replies to other ones are discarded. */
  #query: { readonly patterns: string[]; readonly isReverse: boolean } | undefined;
  #next: string | undefined;
  #pause: ReturnType<typeof setTimeout> | undefined;

  constructor(options: TableOptions) {
    const { type, onChanged } = options;
    this.#options = {
      ...options,
      openBelow: (row) => this.#openBelow(row),
      close: () => this.#opened.remove(),
      onChanged: (hasMoved) => {
        this.#forgetRemoved();
        onChanged();
        if (hasMoved) {
          void this.reload(this.#rows.length);
        }
      },
    };
    const rows = table("Elements", [...(columns[type] ?? []), "Actions"]);
    this.#body = rows.tBodies[0] as HTMLElement;
    const parts = [this.#controls(), rows, this.#state, this.#more];
    this.element = element("div", { class: `elements ${type}` }, ...parts);
    void this.reload();
  }

  /** From the beginning, with at least `count` elements if there are so many. */
  async reload(count = 0): Promise<void> {
    const { type } = this.#options;
    const { patterns, exact } = searchOf(this.#search.value);
    const from = type === "stream" ? entryIdOf(this.#from.value) : this.#from.value.trim();
    if (from !== "" && starts[type]?.[1].test(from) !== true) {
      show(this.#state, `“${from}” is no ${starts[type]?.[0].replace("From ", "")}.`);
      return;
    }
    // The elements of a list have no names.
    const query = { patterns, exact: type === "list" ? undefined : exact, from };
    this.#query = { ...query, isReverse: this.#reverse.checked };
    this.#next = "";
    await this.#loadMore(count);
  }

  /** Takes away the fields that have expired, unless they have got more time. */
  async refresh(): Promise<void> {
    const expired = this.#rows.filter(({ isExpired }) => isExpired).slice(0, checkedRowsMax);
    await Promise.all(expired.map((row) => row.reload()));
    if (expired.length > 0) {
      this.#options.onChanged(false);
    }
  }

  /** Ends a search. */
  stop(): void {
    clearTimeout(this.#pause);
    this.#query = undefined;
  }

  #controls(): HTMLElement {
    const { type } = this.#options;
    const [placeholder] = starts[type] ?? [];
    const controls = element("div", { class: "controls" }, this.#search);
    this.#search.ariaLabel = "Find elements";
    if (placeholder !== undefined) {
      [this.#from.placeholder, this.#from.ariaLabel] = [placeholder, placeholder];
      this.#reverse.checked = type === "stream";
      const order = { zset: "Highest first", stream: "Newest first" }[type] ?? "Last first";
      controls.append(this.#from, element("label", { class: "order" }, this.#reverse, order));
    }
    controls.addEventListener("input", () => {
      clearTimeout(this.#pause);
      this.#pause = setTimeout(() => {
        if (mayReplace(this.element)) {
          this.#opened.remove();
          void this.reload();
        }
      }, typingPauseMs);
    });
    return controls;
  }

  /** A search asks until it has a page, since one request may find few elements or none. */
  async #loadMore(countMin: number): Promise<void> {
    const { key, type } = this.#options;
    const query = this.#query;
    const isSearch = query?.patterns.length !== 0;
    const count = Math.max(countMin, isSearch ? pageElements : 1);
    this.#more.hidden = true;
    try {
      for (let added = 0; added < count && this.#next !== undefined;) {
        show(this.#state, isSearch ? "Searching…" : "Loading…");
        const page = await key.elements(type, { ...query, after: this.#next });
        if (query !== this.#query) {
          return;
        }
        const { elements = [], next, size = 0 } = page ?? {};
        this.#add(elements, this.#next === "");
        [this.#next, this.#size] = [next, size];
        added += elements.length;
        show(this.#state, this.#summary);
      }
    } catch (error) {
      if (query !== this.#query) {
        return;
      }
      show(this.#state, failureText(error));
    }
    this.#more.hidden = this.#next === undefined;
  }

  #forgetRemoved(): void {
    const kept = this.#rows.filter((row) => row.element.parentNode !== null);
    this.#size -= this.#rows.length - kept.length;
    this.#rows = kept;
    show(this.#state, this.#summary);
  }

  get #summary(): string {
    const count = countText(this.#rows.length);
    if (this.#query?.patterns.length === 0) {
      return `${count} of ${countText(this.#size)} shown`;
    }
    return this.#next === undefined ? `${count} found` : `${count} found so far`;
  }

  #add(elements: readonly RedisElement[], isFirst: boolean): void {
    if (isFirst) {
      [this.#rows, this.#last] = [[], undefined];
      this.#body.replaceChildren();
    }
    if (this.#hasMoved(elements[0])) {
      const text = "Elements were added or removed meanwhile, so the numbers above are outdated.";
      this.#body.append(element("tr", {}, this.#wideCell("quiet", text)));
    }
    const rows = elements.map((each) => new ElementRow(each, this.#options));
    this.#rows.push(...rows);
    this.#body.append(...rows.map((row) => row.element));
    this.#last = elements.at(-1) ?? this.#last;
  }

  /** Whether the index of the next element does not follow that of the last. */
  #hasMoved(next: RedisElement | undefined): boolean {
    const [before, after] = [this.#last?.index, next?.index];
    if (before === undefined || after === undefined || this.#query?.patterns.length !== 0) {
      return false;
    }
    return after !== before + (this.#query.isReverse ? -1 : 1);
  }

  #wideCell(kind: string, ...content: readonly string[]): HTMLElement {
    const colspan = String((columns[this.#options.type]?.length ?? 0) + 1);
    return element("td", { colspan, class: kind }, ...content);
  }

  #openBelow(row: HTMLElement): HTMLElement | undefined {
    if (!mayReplace(this.element)) {
      return undefined;
    }
    const place = this.#wideCell("");
    this.#opened.replaceChildren(place);
    row.after(this.#opened);
    return place;
  }
}

/** Ids begin with the time of their entry, so a date stands for one. */
function entryIdOf(text: string): string {
  const atMs = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Number.NaN;
  return atMs >= 0 ? String(atMs) : text.trim();
}
