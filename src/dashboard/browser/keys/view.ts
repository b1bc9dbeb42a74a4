// The keys view: the tree or the search results on one side, the selected key on the other.

import { decodeName, encodeName } from "../address.ts";
import { fromBase64, textOf } from "../bytes.ts";
import { found } from "../dom.ts";
import type { Gateway } from "../gateway.ts";
import { Panes } from "../panes.ts";
import type { UserPermissions } from "../permissions.ts";
import type { View } from "../views.ts";
import { creationForm } from "./creation.ts";
import { KeyDetail } from "./detail.ts";
import { KeySearch } from "./search.ts";
import { KeyTree, type TreeLine } from "./tree.ts";
import { TreeView } from "./tree-view.ts";

const typingPauseMs = 200;
/** The localStorage key of the chosen delimiter. */
const delimiterName = "quorate-delimiter";
const delimiterDefault = "/";
const otherDelimiter = ":";
const creationPlace = "?new";

export class KeysView implements View {
  readonly #gateway: Gateway;
  readonly #permissions: UserPermissions;
  readonly #searchField = found("search") as HTMLInputElement;
  readonly #delimiterField = found("delimiter") as HTMLInputElement;
  readonly #panes = new Panes("keys", (place) => this.#open(place));
  readonly #tree: KeyTree;
  readonly #treeView: TreeView;
  #search: KeySearch | undefined;
  #detail: KeyDetail | undefined;
  #pause: ReturnType<typeof setTimeout> | undefined;
  /** The folder that was opened last: new keys are likely to be there. */
  #folder = "";
  #revision = "";
  #isBegun = false;

  constructor(gateway: Gateway, permissions: UserPermissions) {
    this.#gateway = gateway;
    this.#permissions = permissions;
    this.#delimiterField.value = localStorage.getItem(delimiterName) ?? delimiterDefault;
    this.#tree = new KeyTree(gateway, this.#delimiterField.value);
    this.#treeView = new TreeView(found("tree"), (line) => void this.#choose(line));
    this.#searchField.addEventListener("input", () => {
      clearTimeout(this.#pause);
      this.#pause = setTimeout(() => this.#find(), typingPauseMs);
    });
    this.#delimiterField.addEventListener("change", () => {
      localStorage.setItem(delimiterName, this.#delimiterField.value);
      void this.#begin();
    });
    found("new-key").addEventListener("click", () => this.#panes.visit(creationPlace));
  }

  async start(): Promise<void> {
    found("new-key").hidden = this.#permissions.write.length === 0;
    this.#panes.start();
    if (this.#isBegun) {
      // Folders stay expanded while another view is shown.
      await this.#reload();
      return;
    }
    this.#isBegun = true;
    await this.#begin();
    // Falls back to the other delimiter if the default one yields no folders.
    const isChosen = localStorage.getItem(delimiterName) !== null;
    const names = this.#tree.lines().map(({ text }) => text);
    if (!isChosen && this.#tree.isFlat && names.some((name) => name.includes(otherDelimiter))) {
      this.#delimiterField.value = otherDelimiter;
      await this.#begin();
    }
  }

  follow(): void {
    this.#panes.follow();
  }

  stop(): void {
    this.#search?.stop();
  }

  async refresh(revision: string): Promise<void> {
    const isDue =
      this.#search === undefined
        ? revision !== this.#revision || this.#tree.hasFailure
        : this.#search.isQuick && (revision !== this.#revision || this.#search.hasFailed);
    if (isDue) {
      this.#revision = revision;
    }
    await Promise.all([isDue ? this.#reload() : undefined, this.#detail?.refresh()]);
    this.#show();
  }

  /** Reloads the tree or the search results. */
  async #reload(): Promise<void> {
    await (this.#search?.run() ?? this.#tree.refresh());
    this.#show();
  }

  async #begin(): Promise<void> {
    await this.#tree.reset(this.#delimiterField.value);
    this.#show();
  }

  #find(): void {
    this.#search?.stop();
    const { value } = this.#searchField;
    this.#search =
      value === "" ? undefined : new KeySearch(this.#gateway, value, () => this.#show());
    void this.#reload();
    this.#show();
  }

  #show(): void {
    const isEmpty = this.#search === undefined && this.#tree.isEmpty;
    found("no-keys").hidden = !isEmpty;
    this.#treeView.show(this.#search?.lines ?? this.#tree.lines(), this.#detail?.key ?? "");
  }

  async #choose(line: TreeLine): Promise<void> {
    if (line.kind === "key") {
      this.#panes.visit(placeOf(line.path));
    } else if (line.kind === "more") {
      await (this.#search?.more() ?? this.#tree.more(line.path));
    } else if (line.isOpen === true) {
      this.#tree.close(line.path);
    } else {
      this.#folder = line.path;
      await this.#tree.open(line.path);
    }
    this.#show();
  }

  #open(place: string): HTMLElement | undefined {
    const key = /^\/./s.test(place) ? decodeName(place.slice(1)) : undefined;
    this.#detail =
      key === undefined
        ? undefined
        : new KeyDetail(key, {
            gateway: this.#gateway,
            canChange: this.#permissions.mayChange(fromBase64(key)),
            onChanged: () => void this.#reload(),
          });
    void this.#detail?.load();
    this.#show();
    const isCreating = place === creationPlace && this.#permissions.write.length > 0;
    return isCreating ? this.#creationForm() : this.#detail?.element;
  }

  #creationForm(): HTMLElement {
    return creationForm(this.#gateway, textOf(fromBase64(this.#folder)) ?? "", (key) => {
      this.#panes.replace(key === undefined ? "" : placeOf(key));
      void this.#reload();
    });
  }
}

function placeOf(key: string): string {
  return `/${encodeName(key)}`;
}
