// The trash: what flushes and DeleteTable have removed, with a button that brings it back.

import { element, found, show } from "./dom.ts";
import { countOf, dayText } from "./format.ts";
import { failureText, type Gateway, GatewayError } from "./gateway.ts";
import type { UserPermissions } from "./permissions.ts";
import { actions, changeFailureText, warning } from "./questions.ts";
import type { View } from "./views.ts";

/** As the gateway writes it: large numbers are text, and defaults are left out. */
interface Item {
  readonly id: string;
  readonly command: string;
  readonly user?: string;
  readonly deleted_ms: string;
  readonly kept_until_ms: string;
  readonly databases?: readonly number[];
  readonly table?: string;
  readonly count?: string;
  readonly is_restoring?: boolean;
}

const memcachedDatabase = 16;

export class TrashView implements View {
  readonly #gateway: Gateway;
  readonly #permissions: UserPermissions;
  #items: readonly Item[] = [];
  /** Of the entry whose restore waits for a second click. */
  #askedId: string | undefined;
  /** What this page is restoring, and what to say when that is over. */
  #restored: { readonly id: string; readonly text: string } | undefined;

  constructor(gateway: Gateway, permissions: UserPermissions) {
    this.#gateway = gateway;
    this.#permissions = permissions;
    found("trash-list").addEventListener("click", ({ target }) => {
      if (target instanceof HTMLButtonElement) {
        this.#pressed(target.name, target.value);
      }
    });
  }

  async start(): Promise<void> {
    this.#askedId = undefined;
    show(found("trash-state"));
    await this.refresh();
  }

  async refresh(): Promise<void> {
    let emptyText = "The trash is empty.";
    try {
      this.#items = (await this.#gateway.call<{ items?: Item[] }>("trash/list", {})).items ?? [];
      this.#reportRestored();
    } catch (error) {
      if (!(error instanceof GatewayError) || error.wantsSignIn) {
        throw error;
      }
      this.#items = [];
      emptyText = `The trash cannot be shown. ${failureText(error)}`;
    }
    show(found("trash-list-none"), emptyText);
    this.#render();
  }

  #reportRestored(): void {
    const restored = this.#restored;
    if (restored !== undefined && !this.#items.some(({ id }) => id === restored.id)) {
      this.#restored = undefined;
      show(found("trash-state"), element("p", {}, restored.text));
    }
  }

  #render(): void {
    const body = found("trash-list");
    show(body, ...this.#items.toReversed().map((item) => this.#row(item)));
    body.closest("table")?.toggleAttribute("hidden", this.#items.length === 0);
    found("trash-list-none").hidden = this.#items.length > 0;
  }

  #row(item: Item): HTMLElement {
    const by = item.user === undefined ? [] : [" by ", element("bdi", {}, item.user)];
    const deletion = [`${item.command} at ${dayText(Number(item.deleted_ms))}`, ...by];
    const end = `, kept until ${dayText(Number(item.kept_until_ms))}`;
    const facts = element("p", { class: "quiet" }, ...deletion, end);
    return element(
      "tr",
      {},
      element("td", {}, contentsOf(item), facts),
      element("td", {}, item.is_restoring ? "Being restored…" : this.#buttons(item.id)),
    );
  }

  #buttons(id: string): HTMLElement {
    const button = (name: string, text: string, kind = ""): HTMLElement =>
      element("button", { type: "button", class: kind, name, value: id }, text);
    if (this.#permissions.write.length === 0) {
      return actions();
    }
    return id === this.#askedId
      ? actions(button("cancel", "Cancel"), button("restore", "Restore now", "primary"))
      : actions(button("ask", "Restore"));
  }

  #pressed(name: string, id: string): void {
    const item = this.#items.find((each) => each.id === id);
    this.#askedId = name === "ask" ? id : undefined;
    this.#render();
    if (name === "restore" && item !== undefined) {
      this.#restore(item).catch((error: unknown) => {
        show(found("trash-state"), warning(changeFailureText(error)));
      });
    }
  }

  async #restore(item: Item): Promise<void> {
    const { id } = item;
    const { table } = await this.#gateway.call<{ table?: string }>("trash/restore", { id });
    const renamed = table === item.table ? "" : ` as ${table}, since a new table has its name`;
    this.#restored = { id, text: `Restored ${contentsOf(item)}${renamed}.` };
    await this.refresh();
  }
}

function contentsOf({ databases = [], table, count = "0" }: Item): string {
  if (table !== undefined) {
    return `${countOf(Number(count), "item")} of the table ${table}`;
  }
  const place = `database${databases.length > 1 ? "s" : ""} ${databases.join(", ")}`;
  const keys = countOf(Number(count), "key");
  return `${keys} of ${databases.includes(memcachedDatabase) ? "Memcached" : place}`;
}
