// The views that the user chooses between. Only the one that is shown asks the member for anything.

import { found } from "./dom.ts";

export interface View {
  /** Loads what it shows: when it is chosen, and when the user's rights have changed. */
  start(): Promise<void>;
  /** Brings it up to date. `revision` is that of the store. */
  refresh(revision: string): Promise<void>;
  /** Another view is shown. */
  stop?(): void;
  /** The login has ended: drops what `start` would not replace. */
  clear?(): void;
}

export class Views {
  readonly #views: ReadonlyMap<string, View>;
  readonly #onFailure: (error: unknown) => void;
  #chosen: View | undefined;

  /** By the ids of their sections; the first one is shown unless the address names another. */
  constructor(views: ReadonlyMap<string, View>, onFailure: (error: unknown) => void) {
    this.#views = views;
    this.#onFailure = onFailure;
    window.addEventListener("hashchange", () => {
      if (this.#chosen !== undefined) {
        this.#choose();
      }
    });
  }

  /** Shows the view of the address anew. */
  start(): void {
    this.#chosen?.stop?.();
    this.#chosen = undefined;
    this.#choose();
  }

  /** No view runs until `start`. */
  lock(): void {
    this.#chosen?.stop?.();
    this.#chosen = undefined;
    this.#views.forEach((view) => view.clear?.());
  }

  async refresh(revision: string): Promise<void> {
    await this.#chosen?.refresh(revision);
  }

  /** The address names the view, and nothing of what it shows. */
  #choose(): void {
    const named = location.hash.slice(1);
    const id = this.#views.has(named) ? named : [...this.#views.keys()][0];
    for (const each of this.#views.keys()) {
      found(each).hidden = each !== id;
    }
    for (const link of document.querySelectorAll("nav a")) {
      if (link.getAttribute("href") === `#${id}`) {
        link.setAttribute("aria-current", "page");
      } else {
        link.removeAttribute("aria-current");
      }
    }
    const next = this.#views.get(id ?? "");
    if (next !== this.#chosen) {
      this.#chosen?.stop?.();
      this.#chosen = next;
      next?.start().catch(this.#onFailure);
    }
  }
}
