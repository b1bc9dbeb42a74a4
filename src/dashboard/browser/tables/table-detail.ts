// One table: its facts, a query with the items that it finds, and the chosen item.

import { element, fact, show } from "../dom.ts";
import { countText, sizeText } from "../format.ts";
import type { Gateway } from "../gateway.ts";
import { mayReplace } from "../keys/editor.ts";
import type { UserPermissions } from "../permissions.ts";
import { ItemDetail } from "./item-detail.ts";
import { ItemPages } from "./item-pages.ts";
import { indexesOf, keyNamesOf, type Table } from "./items.ts";
import { QueryForm } from "./query-form.ts";

export class TableDetail {
  readonly element: HTMLElement;
  readonly #gateway: Gateway;
  readonly #permissions: UserPermissions;
  readonly #table: Table;
  readonly #facts = element("dl");
  readonly #newItem = element("button", { type: "button" }, "New item");
  readonly #item = element("div");
  readonly #pages: ItemPages;

  constructor(gateway: Gateway, permissions: UserPermissions, table: Table) {
    this.#gateway = gateway;
    this.#permissions = permissions;
    this.#table = table;
    this.#pages = new ItemPages(gateway, table, (key) => void this.#replaceItem()?.open(key));
    const form = new QueryForm(table, () => void this.#pages.find(form.query));
    this.#newItem.addEventListener("click", () => this.#replaceItem()?.create());
    const name = element("h2", {}, element("bdi", { class: "whole-key" }, table.TableName));
    const actions = element("div", { class: "actions" }, this.#newItem);
    this.element = element(
      "div",
      { class: "key-detail" },
      element("div", { class: "heading" }, name, actions),
      this.#facts,
      form.element,
      this.#pages.element,
      this.#item,
    );
    this.#showFacts(table);
    void this.#pages.find(form.query);
  }

  /** Takes a newer description. False if it is of another table, or has other indexes. */
  update(table: Table): boolean {
    const shapeOf = (each: Table): string =>
      [each.TableId, ...indexesOf(each).map(({ IndexName }) => IndexName)].join();
    if (shapeOf(table) !== shapeOf(this.#table)) {
      return false;
    }
    this.#showFacts(table);
    void this.#pages.reload();
    return true;
  }

  get #mayChange(): boolean {
    const key = new TextEncoder().encode(`dynamodb/${this.#table.TableName}`);
    return this.#permissions.mayChange(key);
  }

  #showFacts(table: Table): void {
    this.#newItem.hidden = !this.#mayChange;
    show(
      this.#facts,
      fact("Key", keyNamesOf(table).join(", ")),
      fact("Items", countText(table.ItemCount)),
      fact("Size", sizeText(table.TableSizeBytes)),
      fact("Indexes", countText(indexesOf(table).length)),
      fact("Status", table.TableStatus.toLowerCase()),
    );
  }

  /** Undefined if the user keeps unsaved changes. */
  #replaceItem(): ItemDetail | undefined {
    if (!mayReplace(this.#item)) {
      return undefined;
    }
    const detail = new ItemDetail({
      gateway: this.#gateway,
      table: this.#table,
      mayChange: this.#mayChange,
      // The counts stay as they were if this fails.
      onChange: () =>
        void describeTable(this.#gateway, this.#table.TableName).then(
          (table) => this.update(table),
          () => this.#pages.reload(),
        ),
    });
    this.#item.replaceChildren(detail.element);
    return detail;
  }
}

export async function describeTable(gateway: Gateway, TableName: string): Promise<Table> {
  return (await gateway.callTables<{ Table: Table }>("DescribeTable", { TableName })).Table;
}
