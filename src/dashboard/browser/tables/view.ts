// The view of DynamoDB's tables: those that the user may read, beside the chosen one. It is a
// client of DynamoDB's API like any other.

import { element, found, show } from "../dom.ts";
import { countOf } from "../format.ts";
import { failureText, type Gateway } from "../gateway.ts";
import { hasUnsavedChanges, mayReplace } from "../keys/editor.ts";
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
  readonly #section = found("tables");
  readonly #search = found("tables-search") as HTMLInputElement;
  readonly #list = found("tables-list");
  readonly #panel = found("tables-key");
  #names: readonly string[] = [];
  #chosen: string | undefined;
  #detail: TableDetail | undefined;
  /** Whether the list failed to load or is empty, so that a reload disturbs nobody. */
  #isBlank = false;

  constructor(gateway: Gateway, permissions: UserPermissions) {
    this.#gateway = gateway;
    this.#permissions = permissions;
    this.#search.addEventListener("input", () => this.#showNames());
    found("tables-reload").addEventListener("click", () => void this.start());
    found("tables-back").addEventListener("click", () => this.#section.classList.remove("has-key"));
    this.#list.addEventListener("click", ({ target }) => {
      const name = (target as Element).closest<HTMLElement>("[data-name]")?.dataset["name"];
      if (name !== undefined && (name === this.#chosen || mayReplace(this.#panel))) {
        this.#open(name);
      }
    });
    window.addEventListener("beforeunload", (event) => {
      if (hasUnsavedChanges(this.#panel)) {
        event.preventDefault();
      }
    });
  }

  async start(): Promise<void> {
    await Promise.all([this.#loadNames(), this.#loadChosen()]);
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
        const text = element("bdi", { class: "name" }, name);
        return element("li", {}, element("button", attributes, text));
      });
    show(this.#list, ...rows);
  }

  #open(name: string): void {
    if (name !== this.#chosen) {
      this.#chosen = name;
      this.#detail = undefined;
      this.#panel.replaceChildren();
    }
    this.#showNames();
    this.#section.classList.add("has-key");
    void this.#loadChosen();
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
