// A list beside what is chosen from it, which on a phone takes its place. Each choice is an entry
// of the browser's history, with an address of its own.

import { currentAddress } from "./address.ts";
import { found } from "./dom.ts";
import { hasUnsavedChanges, mayReplace } from "./keys/editor.ts";

export class Panes {
  readonly panel: HTMLElement;
  /** What the panel shows, as in `Address`. */
  place = "";
  readonly #id: string;
  readonly #open: (place: string) => HTMLElement | undefined;

  /** `open` makes the panel's content for a place; undefined for none. */
  constructor(id: string, open: (place: string) => HTMLElement | undefined) {
    this.#id = id;
    this.#open = open;
    this.panel = found(`${id}-key`);
    found(`${id}-back`).addEventListener("click", () => this.visit(""));
    window.addEventListener("beforeunload", (event) => {
      if (hasUnsavedChanges(this.panel)) {
        event.preventDefault();
      }
    });
  }

  /** The user has chosen it. */
  visit(place: string): void {
    if (mayReplace(this.panel)) {
      if (place !== this.place) {
        history.pushState(null, "", `#${this.#id}${place}`);
      }
      this.replace(place);
    }
  }

  /** When the view is selected: opens the place of the URL, or else the last one anew. */
  start(): void {
    const place = currentAddress().place || this.place;
    const isFree = place === this.place ? !hasUnsavedChanges(this.panel) : mayReplace(this.panel);
    this.#settle(place, isFree);
  }

  /** The URL has changed within the view. */
  follow(): void {
    const { place } = currentAddress();
    this.#settle(place, place !== this.place && mayReplace(this.panel));
  }

  /** Opens a place without a question, and without a new entry of the history. */
  replace(place: string): void {
    this.place = place;
    const content = this.#open(place);
    this.place = content === undefined ? "" : place;
    this.panel.replaceChildren(...(content === undefined ? [] : [content]));
    found(this.#id).classList.toggle("has-key", content !== undefined);
    this.panel.parentElement?.scrollTo(0, 0);
    this.#writeAddress();
  }

  #settle(place: string, isFree: boolean): void {
    if (isFree) {
      this.replace(place);
    } else {
      this.#writeAddress();
    }
  }

  #writeAddress(): void {
    // A save may end after the user has gone to another view.
    if (!found(this.#id).hidden) {
      history.replaceState(null, "", `#${this.#id}${this.place}`);
    }
  }
}
