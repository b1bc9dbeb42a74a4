// Shows the lines of a tree, and moves through them by mouse, touch and the arrow keys.

import { fromBase64, previewText } from "../bytes.ts";
import { element, nameElement, show } from "../dom.ts";
import { countText } from "../format.ts";
import type { TreeLine } from "./tree.ts";

/** Deeper lines are not indented further: the screen would be too narrow. */
const indentMax = 8;

export class TreeView {
  readonly #list: HTMLElement;
  readonly #onChoose: (line: TreeLine) => void;
  #lines: readonly TreeLine[] = [];
  /** The line with the keyboard focus. */
  #current = 0;
  #selected = "";

  /** `onChoose` is called for a line that was clicked or activated by keyboard. */
  constructor(list: HTMLElement, onChoose: (line: TreeLine) => void) {
    this.#list = list;
    this.#onChoose = onChoose;
    list.addEventListener("click", ({ target }) => {
      const row = (target as Element).closest<HTMLElement>("[role=treeitem]");
      if (row !== null) {
        this.#current = [...list.children].indexOf(row);
        this.#choose();
      }
    });
    list.addEventListener("keydown", (event) => {
      if (this.#press(event.key)) {
        event.preventDefault();
      }
    });
  }

  /** `selected` is the key that is open beside the tree, in base64. */
  show(lines: readonly TreeLine[], selected: string): void {
    this.#lines = lines;
    this.#selected = selected;
    this.#current = Math.max(0, Math.min(this.#current, lines.length - 1));
    show(this.#list, ...lines.map((line, at) => this.#item(line, at === this.#current)));
  }

  #choose(): void {
    const line = this.#lines[this.#current];
    if (line !== undefined && line.kind !== "note") {
      this.#onChoose(line);
    }
  }

  /** Returns whether the key press was handled. */
  #press(key: string): boolean {
    const line = this.#lines[this.#current];
    switch (key) {
      case "ArrowDown":
        return this.#move(this.#current + 1);
      case "ArrowUp":
        return this.#move(this.#current - 1);
      case "Home":
        return this.#move(0);
      case "End":
        return this.#move(this.#lines.length - 1);
      case "ArrowRight":
        return line?.isOpen === true ? this.#move(this.#current + 1) : this.#toggle(line, false);
      case "ArrowLeft":
        return this.#toggle(line, true) || this.#move(this.#parentOf(line));
      case "Enter":
      case " ":
        this.#choose();
        return true;
      default:
        return false;
    }
  }

  #toggle(line: TreeLine | undefined, isOpen: boolean): boolean {
    if (line?.kind !== "folder" || line.isOpen !== isOpen) {
      return false;
    }
    this.#choose();
    return true;
  }

  #parentOf(line: TreeLine | undefined): number {
    const before = this.#lines.slice(0, this.#current);
    return before.findLastIndex(({ depth }) => depth < (line?.depth ?? 0));
  }

  #move(to: number): boolean {
    const row = this.#list.children[to] as HTMLElement | undefined;
    if (row !== undefined) {
      this.#list.children[this.#current]?.setAttribute("tabindex", "-1");
      this.#current = to;
      row.setAttribute("tabindex", "0");
      row.focus();
    }
    return true;
  }

  #item(line: TreeLine, isCurrent: boolean): HTMLElement {
    const { kind, depth, text, isOpen, count, row } = line;
    const isSelected = kind === "key" && line.path === this.#selected;
    return element(
      "li",
      {
        role: "treeitem",
        class: `${kind} indent-${Math.min(depth, indentMax)}`,
        "aria-level": String(depth),
        tabindex: isCurrent ? "0" : "-1",
        ...(isOpen === undefined ? {} : { "aria-expanded": String(isOpen) }),
        ...(kind === "key" ? { "aria-selected": String(isSelected) } : {}),
      },
      kind === "note" ? element("bdi", { class: "name" }, text) : nameElement(text || "(no name)"),
      ...(row?.value === undefined
        ? []
        : [element("bdi", { class: "preview" }, previewText(fromBase64(row.value)))]),
      ...(row?.lease === undefined ? [] : [element("span", { class: "badge" }, "lease")]),
      ...(count === undefined ? [] : [element("span", { class: "count" }, countText(count))]),
    );
  }
}
