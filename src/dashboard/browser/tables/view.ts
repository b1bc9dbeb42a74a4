// The view of DynamoDB's tables: those that the user may read, beside the chosen one. It is a
// client of DynamoDB's API like any other.

import { element, found, nameElement, show } from "../dom.ts";
import { countOf } from "../format.ts";
import { failureText, type Gateway } from "../gateway.ts";
import { hasUnsavedChanges } from "../keys/editor.ts";
import { Panes } from "../panes.ts";
import type { UserPermissions } from "../permissions.ts";
import type { View } from "../views.ts";
import { describeTable, TableDetail } from "./table-detail.ts";

interface TableNames {
  readonly TableNames: readonly string[];
  readonly LastEvaluatedTableName?: string;
}

export class TablesView implements View {
  readonly #gateway: Gateway;
  readonly #permissions: UserPermissions;
  readonly #search = found("tables-search") as HTMLInputElement;
  readonly #list = found("tables-list");
  readonly #panes = new Panes("tables", (place) => this.#open(place));
  /** Holds the chosen table, which keeps its query and page while another view is shown. */
  readonly #panel = element("div");
  #names: readonly string[] = [];
  #chosen: string | undefined;
  #detail: TableDetail | undefined;
  /** Whether the list failed to load or is empty, so that a reload disturbs nobody. */
  #isBlank = false;

  constructor(gateway: Gateway, permissions: UserPermissions) {
    this.#gateway = gateway;
    this.#permissions = permissions;
    this.#search.addEventListener("input", () => this.#showNames());
    found("tables-reload").addEventListener("click", () => {
      void this.#loadNames();
      void this.#loadChosen();
    });
    this.#list.addEventListener("click", ({ target }) => {
      const name = (target as Element).closest<HTMLElement>("[data-name]")?.dataset["name"];
      if (name === this.#chosen) {
        void this.#loadChosen();
      } else if (name !== undefined) {
        this.#panes.visit(`/${name}`);
      }
    });
  }

  async start(): Promise<void> {
    this.#panes.start();
    await this.#loadNames();
  }

  follow(): void {
    this.#panes.follow();
  }

  /** What is shown stays until the user reloads it. */
  async refresh(): Promise<void> {
    if (this.#isBlank) {
      void this.#loadNames();
    }
  }

  async #loadNames(): Promise<void> {
    this.#isBlank = false;
    const names: string[] = [];
    let state: string;
    try {
      let after: string | undefined;
      do {
        const input = { ExclusiveStartTableName: after };
        const page: TableNames = await this.#gateway.callTables("ListTables", input);
        names.push(...page.TableNames);
        after = page.LastEvaluatedTableName;
      } while (after !== undefined);
      state =
        names.length === 0
          ? `There are no tables to show. DynamoDB clients connect to ${location.origin}.`
          : countOf(names.length, "table");
    } catch (error) {
      names.length = 0;
      state = failureText(error);
    }
    this.#names = names;
    this.#isBlank = names.length === 0;
    this.#showNames();
    show(found("tables-state"), state);
  }

  #showNames(): void {
    const wanted = this.#search.value.toLowerCase();
    const rows = this.#names
      .filter((name) => name.toLowerCase().includes(wanted))
      .map((name) => {
        const current = name === this.#chosen ? { "aria-current": "true" } : {};
        const attributes = { type: "button", class: "row", "data-name": name, ...current };
        return element("li", {}, element("button", attributes, nameElement(name)));
      });
    show(this.#list, ...rows);
  }

  #open(place: string): HTMLElement | undefined {
    const [, name] = /^\/([\w.-]+)$/.exec(place) ?? [];
    if (name !== this.#chosen) {
      this.#chosen = name;
      this.#detail = undefined;
      this.#panel.replaceChildren();
    }
    this.#showNames();
    void this.#loadChosen();
    return name === undefined ? undefined : this.#panel;
  }

  async #loadChosen(): Promise<void> {
    const name = this.#chosen;
    if (name === undefined) {
      return;
    }
    const table = await describeTable(this.#gateway, name).catch(failureText);
    if (name !== this.#chosen) {
      return;
    }
    const isUpdated = typeof table !== "string" && this.#detail?.update(table) === true;
    if (isUpdated || hasUnsavedChanges(this.#panel)) {
      return;
    }
    if (typeof table === "string") {
      this.#detail = undefined;
      this.#panel.replaceChildren(element("p", { class: "empty" }, table));
    } else {
      this.#detail = new TableDetail(this.#gateway, this.#permissions, table);
      this.#panel.replaceChildren(this.#detail.element);
    }
  }
}
