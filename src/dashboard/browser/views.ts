// Switches between the views. Only the visible one sends requests.

import { currentAddress } from "./address.ts";
import { found } from "./dom.ts";

export interface View {
  /** Loads the view: when it is selected, and when the user's permissions have changed. */
  start(): Promise<void>;
  /** Brings it up to date. `revision` is that of the store. */
  refresh(revision: string): Promise<void>;
  /** The URL names another place in it. */
  follow?(): void;
  /** Called when another view is selected. */
  stop?(): void;
  /** The login has ended: drops what `start` would not replace. */
  clear?(): void;
}

export class Views {
  readonly #views: ReadonlyMap<string, View>;
  readonly #onFailure: (error: unknown) => void;
  #chosen: View | undefined;

  /** Views by the ids of their sections; the first is shown unless the URL names another. */
  constructor(views: ReadonlyMap<string, View>, onFailure: (error: unknown) => void) {
    this.#views = views;
    this.#onFailure = onFailure;
    window.addEventListener("popstate", () => {
      if (this.#chosen !== undefined) {
        this.#choose();
      }
    });
  }

  /** Restarts the view that the URL names. */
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

  #choose(): void {
    const named = currentAddress().view;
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
    if (next === this.#chosen) {
      next?.follow?.();
    } else {
      this.#chosen?.stop?.();
      this.#chosen = next;
      next?.start().catch(this.#onFailure);
    }
  }
}
