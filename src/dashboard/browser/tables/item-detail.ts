// Shows one item, and creates, changes or deletes it.

import { fromBase64 } from "../bytes.ts";
import { button, element } from "../dom.ts";
import { failureText, type Gateway, isPassing } from "../gateway.ts";
import { Editor } from "../keys/editor.ts";
import { colouredJson } from "../keys/value-view.ts";
import { ItemRequests } from "./item-requests.ts";
import {
  isSame,
  type Item,
  itemText,
  keyNamesOf,
  keyOf,
  keyTypeOf,
  parseItem,
  type Table,
} from "./items.ts";

export interface ItemDetailOptions {
  readonly gateway: Gateway;
  readonly table: Table;
  readonly mayChange: boolean;
  /** After a write. */
  readonly onChange: () => void;
}

export class ItemDetail {
  readonly element = element("div", { class: "item-detail" });
  readonly #options: ItemDetailOptions;
  readonly #requests: ItemRequests;
  readonly #problem = element("div", { role: "alert" });

  constructor(options: ItemDetailOptions) {
    this.#options = options;
    this.#requests = new ItemRequests(options.gateway, options.table);
  }

  /** Reads the whole item, of which an index may have only a part. */
  async open(key: Item): Promise<void> {
    try {
      this.#show(await this.#requests.get(key));
    } catch (error) {
      this.#fill("Item", [], element("p", { class: "quiet" }, failureText(error)));
    }
  }

  create(): void {
    const { table } = this.#options;
    const blank = keyNamesOf(table).map((name) => [name, { [keyTypeOf(table, name)]: "" }]);
    this.#edit(undefined, Object.fromEntries(blank) as Item);
  }

  #fill(title: string, actions: readonly HTMLElement[], content: HTMLElement): void {
    const buttons = element("div", { class: "actions" }, ...actions);
    this.#problem.replaceChildren();
    this.element.replaceChildren(
      element("div", { class: "heading" }, element("h3", {}, title), buttons),
      this.#problem,
      content,
    );
    this.element.scrollIntoView({ block: "nearest" });
  }

  #warn(text: string, ...more: readonly HTMLElement[]): void {
    this.#problem.replaceChildren(
      element("div", { class: "problem warning" }, element("p", {}, text), ...more),
    );
    this.#problem.scrollIntoView({ block: "nearest" });
  }

  #box(item: Item, label: string): HTMLElement {
    const text = colouredJson(itemText(this.#options.table, item));
    return element("pre", { tabindex: "0", "aria-label": label }, ...text);
  }

  #show(item: Item | undefined): void {
    if (item === undefined) {
      this.#fill("Item", [], element("p", { class: "quiet" }, "This item does not exist."));
      return;
    }
    const confirmation = [
      button("Delete this item", () => void this.#delete(item), "danger"),
      button("Cancel", () => this.#show(item)),
    ];
    const actions = [
      button("Edit", () => this.#edit(item, item)),
      button("Delete", () => this.#fill("Item", confirmation, this.#box(item, "Item"))),
    ];
    this.#fill("Item", this.#options.mayChange ? actions : [], this.#box(item, "Item"));
  }

  #edit(loaded: Item | undefined, shown: Item): void {
    const { table, onChange } = this.#options;
    let seen = loaded;
    const save = async (item: Item, base: Item | undefined): Promise<void> => {
      const key = keyOf(table, item);
      if (await this.#requests.save(base, item)) {
        onChange();
        return this.open(key);
      }
      const theirs = await this.#requests.get(key);
      // Only this one save is based on their item.
      const replace = (): void => {
        seen = theirs;
        editor.element.requestSubmit();
        seen = loaded;
      };
      this.#showConflict(base, theirs, replace);
    };
    const editor = new Editor({
      value: new TextEncoder().encode(itemText(table, shown)),
      needsJson: () => true,
      onCancel: () => (loaded === undefined ? this.element.replaceChildren() : this.#show(loaded)),
      onSave: async (value) => {
        const item = parseItem(new TextDecoder().decode(fromBase64(value)));
        if (seen !== undefined && !isSame(keyOf(table, seen), keyOf(table, item))) {
          throw new Error("The key of an item cannot change. Create a new item instead.");
        }
        await save(item, seen).catch((error: unknown) => {
          throw new Error(writeFailureText(error));
        });
      },
    });
    this.#fill(loaded === undefined ? "New item" : "Item", [], editor.element);
    editor.focus();
  }

  #showConflict(seen: Item | undefined, theirs: Item | undefined, replace: () => void): void {
    const choice = (name: string): HTMLElement =>
      element("div", { class: "actions" }, button(name, replace));
    if (theirs === undefined) {
      this.#warn("Nothing was saved: the item was deleted meanwhile.", choice("Create it again"));
      return;
    }
    const reason = seen === undefined ? "an item has this key" : "the item has changed meanwhile";
    this.#warn(
      `Nothing was saved: ${reason}.`,
      this.#box(theirs, "Their item"),
      choice("Replace theirs with mine"),
    );
  }

  async #delete(item: Item): Promise<void> {
    try {
      if (await this.#requests.delete(item)) {
        this.#show(undefined);
      } else {
        await this.open(keyOf(this.#options.table, item));
        this.#warn("Nothing was deleted: the item has changed meanwhile.");
      }
      this.#options.onChange();
    } catch (error) {
      this.#warn(writeFailureText(error));
    }
  }
}

function writeFailureText(error: unknown): string {
  return `${failureText(error)}${isPassing(error) ? " The change may have been made." : ""}`;
}
