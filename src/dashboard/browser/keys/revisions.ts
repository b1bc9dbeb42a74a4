// Lists a key's revisions with their diffs, back to its creation or the last compaction.

import { fromBase64 } from "../bytes.ts";
import { element } from "../dom.ts";
import { countText, sizeText } from "../format.ts";
import { failureText, type Gateway, GatewayError } from "../gateway.ts";
import { diffView } from "./diff-view.ts";
import { type KeyValue, readPair } from "./pairs.ts";
import { valueView } from "./value-view.ts";

const pageRevisions = 10;
const outOfRange = 11;

export class Revisions {
  readonly element = element("section", { class: "revisions", "aria-label": "History" });
  readonly #gateway: Gateway;
  readonly #onRestore: ((value: Uint8Array) => void) | undefined;
  readonly #list = element("ol");
  readonly #more = element("button", { type: "button", class: "plain" }, "Show older");
  readonly #note = element("p", { class: "quiet" });
  #newest: KeyValue;
  /** The oldest loaded revision, whose diff needs its predecessor. */
  #oldest: KeyValue;
  /** Serialises updates of the list. */
  #work: Promise<void> = Promise.resolve();

  /** `onRestore` is given when the user may change the key. */
  constructor(gateway: Gateway, newest: KeyValue, onRestore?: (value: Uint8Array) => void) {
    this.#gateway = gateway;
    this.#newest = newest;
    this.#oldest = newest;
    this.#onRestore = onRestore;
    this.#more.addEventListener("click", () => void this.load());
    this.element.append(element("h3", {}, "History"), this.#list, this.#note, this.#more);
  }

  load(): Promise<void> {
    this.#work = this.#work.then(() => this.#loadOlder());
    return this.#work;
  }

  /** Prepends newer revisions without disturbing those that are shown. */
  follow(newest: KeyValue): Promise<void> {
    this.#work = this.#work.then(() => this.#loadNewer(newest));
    return this.#work;
  }

  async #loadNewer(newest: KeyValue): Promise<void> {
    const added = await this.#itemsSince(newest);
    this.#newest = newest;
    if (added !== undefined) {
      this.#list.prepend(...added);
      return;
    }
    this.#oldest = newest;
    this.#list.replaceChildren();
    this.#note.replaceChildren();
    await this.#loadOlder();
  }

  /** Undefined if they are too many, or if the key was deleted meanwhile. */
  async #itemsSince(newest: KeyValue): Promise<HTMLElement[] | undefined> {
    const items: HTMLElement[] = [];
    let pair = newest;
    while (pair.mod_revision !== this.#newest.mod_revision) {
      const before = await this.#before(pair);
      if (typeof before === "string" || items.length === pageRevisions) {
        return undefined;
      }
      items.push(this.#item(pair, before));
      pair = before;
    }
    return items;
  }

  async #loadOlder(): Promise<void> {
    this.#more.hidden = true;
    for (let shown = 0; shown < pageRevisions; shown++) {
      const before = await this.#before(this.#oldest);
      if (typeof before === "string") {
        this.#list.append(this.#item(this.#oldest, undefined));
        this.#note.replaceChildren(before);
        return;
      }
      this.#list.append(this.#item(this.#oldest, before));
      this.#oldest = before;
    }
    this.#more.hidden = false;
  }

  /** The value that was replaced, or why there is none. */
  async #before({
    key = "",
    version,
    mod_revision: modified,
  }: KeyValue): Promise<KeyValue | string> {
    if (version === "1") {
      return "";
    }
    try {
      return (await readPair(this.#gateway, key, Number(modified) - 1)) ?? "";
    } catch (error) {
      return error instanceof GatewayError && error.code === outOfRange
        ? "Older history has been compacted."
        : failureText(error);
    }
  }

  #item(pair: KeyValue, before: KeyValue | undefined): HTMLElement {
    const value = fromBase64(pair.value ?? "");
    const isFirst = pair.version === "1";
    const facts = `version ${countText(Number(pair.version))} · ${sizeText(value.length)}`;
    const item = element(
      "details",
      {},
      element(
        "summary",
        {},
        element("span", {}, `Revision ${countText(Number(pair.mod_revision))}`),
        element("span", { class: "quiet" }, isFirst ? `${facts} · created` : facts),
      ),
    );
    item.addEventListener(
      "toggle",
      () => {
        const isKnown = isFirst || before !== undefined;
        const change = isKnown
          ? [diffView(fromBase64(before?.value ?? ""), value)]
          : valueView(value);
        item.append(...change);
        const onRestore = this.#onRestore;
        if (onRestore !== undefined) {
          const restore = element("button", { type: "button" }, "Edit from this value");
          restore.addEventListener("click", () => onRestore(value));
          item.append(restore);
        }
      },
      { once: true },
    );
    return element("li", {}, item);
  }
}
