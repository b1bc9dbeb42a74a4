// The changes view: a live list of events below a prefix, the newest first.

import { fromBase64, keyText, previewText } from "../bytes.ts";
import { element, found, nameElement, show } from "../dom.ts";
import { clockText, countOf, countText } from "../format.ts";
import { failureText, type Gateway } from "../gateway.ts";
import type { UserPermissions } from "../permissions.ts";
import type { View } from "../views.ts";
import { type Change, follow } from "./feed.ts";

const keptChanges = 300;
const typingPauseMs = 300;
/** Rendering is batched at this interval. */
const showEveryMs = 200;

export class ChangesView implements View {
  readonly #gateway: Gateway;
  readonly #permissions: UserPermissions;
  readonly #prefix = found("changes-prefix") as HTMLInputElement;
  readonly #list = found("changes-list");
  readonly #pauseButton = found("changes-pause");
  /** A string marks a gap. */
  #changes: (Change | string)[] = [];
  /** Older changes, for which the list had no room. */
  #droppedCount = 0;
  #feed: AbortController | undefined;
  #typing: ReturnType<typeof setTimeout> | undefined;
  #showing: ReturnType<typeof setTimeout> | undefined;
  /** Changes since the user paused the list; undefined while it runs. */
  #missed: number | undefined;
  /** Changes have come while the page was hidden. */
  #hasUnshown = false;

  /** `onOpen` shows a key, in base64. */
  constructor(gateway: Gateway, permissions: UserPermissions, onOpen: (key: string) => void) {
    this.#gateway = gateway;
    this.#permissions = permissions;
    this.#prefix.addEventListener("input", () => {
      clearTimeout(this.#typing);
      this.#typing = setTimeout(() => {
        [this.#changes, this.#droppedCount] = [[], 0];
        this.#follow();
      }, typingPauseMs);
    });
    this.#pauseButton.addEventListener("click", () => {
      this.#missed = this.#missed === undefined ? 0 : undefined;
      this.#show();
    });
    this.#list.addEventListener("click", ({ target }) => {
      const key = (target as Element).closest<HTMLElement>("[data-key]")?.dataset["key"];
      if (key !== undefined) {
        onOpen(key);
      }
    });
  }

  async start(): Promise<void> {
    if (this.#changes.length > 0) {
      this.#markGap("Changes were not followed while another view was shown.");
    }
    this.#follow();
  }

  async refresh(): Promise<void> {
    if (this.#hasUnshown) {
      this.#show();
    }
  }

  stop(): void {
    clearTimeout(this.#typing);
    this.#feed?.abort();
  }

  clear(): void {
    [this.#changes, this.#droppedCount] = [[], 0];
    this.#show();
  }

  #follow(): void {
    this.#feed?.abort();
    this.#feed = new AbortController();
    this.#missed = undefined;
    this.#show();
    const spans = this.#permissions.readableBelow(new TextEncoder().encode(this.#prefix.value));
    if (spans.length === 0) {
      this.#showStatus("This user may not read keys that begin so.");
      return;
    }
    this.#showStatus("Connecting…");
    const listener = {
      onChanges: (changes: readonly Change[]) => this.#add(changes),
      onCompacted: (revision: number) =>
        this.#markGap(
          `Changes before revision ${countText(revision)} may be missing: history was compacted.`,
        ),
      onState: (isLive: boolean, reason?: unknown) =>
        this.#showStatus(isLive ? "" : `${failureText(reason)} Trying again…`),
    };
    void follow(this.#gateway, spans, listener, this.#feed.signal);
  }

  #markGap(text: string): void {
    if (this.#changes[0] !== text) {
      this.#changes = [text, ...this.#changes];
      this.#show();
    }
  }

  #add(changes: readonly Change[]): void {
    if (this.#missed !== undefined) {
      this.#missed += changes.length;
    }
    const all = [...changes.toReversed(), ...this.#changes];
    this.#changes = all.slice(0, keptChanges);
    this.#droppedCount += all.slice(keptChanges).filter((each) => typeof each !== "string").length;
    // A watch outlives its token, and a hidden page does not check whether that is still valid.
    this.#hasUnshown ||= document.hidden;
    if (!this.#hasUnshown) {
      this.#showing ??= setTimeout(() => this.#show(), showEveryMs);
    }
  }

  #show(): void {
    clearTimeout(this.#showing);
    this.#showing = undefined;
    this.#hasUnshown = false;
    const missed = this.#missed;
    show(
      this.#pauseButton,
      missed === undefined ? "Pause" : missed === 0 ? "Go on" : `Go on (${countText(missed)} more)`,
    );
    if (missed === undefined || this.#changes.length === 0) {
      show(this.#list, ...this.#changes.map(changeRow));
      const dropped = countOf(this.#droppedCount, "older change");
      show(found("changes-dropped"), `Not shown: ${dropped}. A prefix narrows the list.`);
      found("changes-dropped").hidden = this.#droppedCount === 0;
      found("no-changes").hidden = this.#changes.length > 0;
    }
  }

  #showStatus(text: string): void {
    show(found("changes-state"), text);
  }
}

function changeRow(change: Change | string): HTMLElement {
  if (typeof change === "string") {
    return element("li", { class: "gap quiet" }, change);
  }
  const { kind, key, value, revision, atMs } = change;
  return element(
    "li",
    {},
    element(
      "button",
      { type: "button", class: "row", "data-key": key },
      element("time", { class: "quiet" }, clockText(atMs)),
      element("span", { class: `kind ${kind}` }, kind),
      nameElement(keyText(fromBase64(key))),
      element("bdi", { class: "preview" }, previewText(fromBase64(value))),
      element("span", { class: "count" }, countText(revision)),
    ),
  );
}
