// One element of a Redis collection as a row of a table, and below it what the user opens of it.

import type { RedisElement, RedisExcerpt } from "../../data/replies.ts";
import { fromBase64 } from "../bytes.ts";
import { button, element, labelled } from "../dom.ts";
import { countOf, countText } from "../format.ts";
import { failureText } from "../gateway.ts";
import { diffView } from "../keys/diff-view.ts";
import { valueView } from "../keys/value-view.ts";
import { actions, askToDelete, warning } from "../questions.ts";
import { scoreInput } from "./additions.ts";
import { deleteElement, replaceElement } from "./element-changes.ts";
import { excerptText, textCell } from "./excerpts.ts";
import { countdown, endMsOf, expiryForm, isOver } from "./expiry.ts";
import { guardedEditor } from "./guarded-editor.ts";
import type { RemoteKey } from "./remote-key.ts";
import { elementName } from "./types.ts";

/** Without that of the buttons. */
export const columns: Readonly<Record<string, readonly string[]>> = {
  hash: ["Field", "Value", "Expires"],
  list: ["Index", "Element"],
  set: ["Member"],
  zset: ["Rank", "Member", "Score"],
  stream: ["Entry", "Fields"],
};
const cellBytesMax = 300;

export interface RowOptions {
  readonly key: RemoteKey;
  readonly type: string;
  readonly canChange: boolean;
  /** Makes room below a row, in place of what was open. Undefined if the user keeps that. */
  readonly openBelow: (row: HTMLElement) => HTMLElement | undefined;
  readonly close: () => void;
  /** `hasMoved` if the order or the indexes of the elements may be others now. */
  readonly onChanged: (hasMoved: boolean) => void;
}

export class ElementRow {
  readonly element = element("tr");
  readonly #options: RowOptions;
  #seen: RedisElement;
  #endMs: number | undefined;

  constructor(seen: RedisElement, options: RowOptions) {
    this.#options = options;
    this.#seen = seen;
    this.#show(seen);
  }

  get isExpired(): boolean {
    return this.element.isConnected && isOver(this.#endMs);
  }

  /** Shows it as it is now, or takes the row away. */
  async reload(): Promise<RedisElement | undefined> {
    const now = await this.#read(this.#seen.id);
    if (now === undefined) {
      this.element.remove();
    } else {
      // Its number stays in line with those of the rows around it.
      this.#show({ ...now, index: this.#seen.index });
    }
    return now;
  }

  #read(id: string): Promise<RedisElement | undefined> {
    return this.#options.key.element(this.#options.type, id);
  }

  #show(seen: RedisElement): void {
    const { type, canChange } = this.#options;
    const parts = seen.parts.map(shortened);
    [this.#seen, this.#endMs] = [{ ...seen, parts }, endMsOf(seen.expiry)];
    const open = (name: string, fill: (place: HTMLElement, now: RedisElement) => void) =>
      button(name, () => void this.#open(fill), "plain");
    const changes = [
      ...(type === "stream" ? [] : [open("Edit", (place, now) => this.#edit(place, now))]),
      ...(type === "hash" ? [open("Expiry", (place, now) => this.#setExpiry(place, now))] : []),
      button("Delete", () => this.#askToDelete(), "plain"),
    ];
    const view = open("View", (place, now) => this.#view(place, now));
    const buttons = actions(view, ...(canChange ? changes : []));
    this.element.replaceChildren(...this.#cells(), element("td", { class: "buttons" }, buttons));
  }

  #cells(): HTMLElement[] {
    const { id, parts, partCount, index = 0, score = "" } = this.#seen;
    const texts = parts.map(excerptText);
    const short = (content: Node | string) => element("td", { class: "short" }, content);
    switch (this.#options.type) {
      case "hash":
        return [...texts.map(textCell), short(countdown(this.#endMs))];
      case "list":
        return [short(countText(index)), ...texts.map(textCell)];
      case "zset":
        return [short(countText(index)), ...texts.map(textCell), short(score)];
      case "stream":
        return [short(atob(id)), textCell(fieldsText(texts, partCount))];
      default:
        return texts.map(textCell);
    }
  }

  /** With the whole element as it is now. */
  async #open(fill: (place: HTMLElement, now: RedisElement) => void): Promise<void> {
    const place = this.#options.openBelow(this.element);
    if (place === undefined) {
      return;
    }
    const now = await this.reload().catch(failureText);
    if (typeof now === "object") {
      fill(place, now);
    } else {
      place.replaceChildren(warning(now ?? this.#goneText, this.#closer));
    }
  }

  get #goneText(): string {
    return `This ${elementName(this.#options.type)} does not exist any more.`;
  }

  get #closer(): HTMLElement {
    return actions(button("Close", this.#options.close));
  }

  #view(place: HTMLElement, now: RedisElement): void {
    const { bytes, sizeBytes } = valueOf(now);
    const content =
      this.#options.type === "stream"
        ? [element("pre", {}, fieldsText(now.parts.map(excerptText), now.partCount))]
        : valueView(fromBase64(bytes), sizeBytes);
    place.replaceChildren(...content, this.#closer);
  }

  #edit(place: HTMLElement, seen: RedisElement): void {
    const { key, type } = this.#options;
    const score = scoreInput(seen.score ?? "");
    const bytesOf = (text = ""): Uint8Array => new TextEncoder().encode(text);
    const scored = {
      fields: [labelled("Score", score)],
      differenceTo: (theirs: RedisElement) => diffView(bytesOf(theirs.score), bytesOf(score.value)),
    };
    const editor = guardedEditor({
      ...(type === "zset" && scored),
      seen,
      textOf: valueOf,
      read: () => this.#read(seen.id),
      write: async (base, value) => {
        const isDone = await replaceElement(key, type, base, { value, score: score.value });
        // A member is its own name.
        if (isDone && (type === "set" || type === "zset")) {
          this.#seen = { ...this.#seen, id: value };
        }
        return isDone;
      },
      onDone: () => this.#finish(),
    });
    place.replaceChildren(editor);
  }

  #setExpiry(place: HTMLElement, { id: field, expiry }: RedisElement): void {
    const { key, type } = this.#options;
    place.replaceChildren(expiryForm({ key, type, field, expiry }, () => this.#finish()));
  }

  #finish(): void {
    const { close, onChanged } = this.#options;
    const { index } = this.#seen;
    close();
    // If this fails, so does the next poll, which says so.
    this.reload().then(
      (now) => onChanged(now?.index !== index),
      () => undefined,
    );
  }

  #askToDelete(reason?: string): void {
    const { key, type, openBelow, close, onChanged } = this.#options;
    const place = openBelow(this.element);
    const seen = this.#seen;
    const onYes = async (): Promise<void> => {
      const isDone = await deleteElement(key, type, seen);
      if (isDone || (await this.reload()) === undefined) {
        close();
        this.element.remove();
        onChanged(seen.index !== undefined);
      } else {
        this.#askToDelete("Somebody has changed this meanwhile. Nothing was deleted.");
      }
    };
    const label = `Delete this ${elementName(type)}`;
    if (place !== undefined) {
      askToDelete(place, { label, ...(reason && { reason }), onYes, onNo: close });
    }
  }
}

function valueOf({ parts }: RedisElement): RedisExcerpt {
  return parts.at(-1) as RedisExcerpt;
}

function shortened({ bytes, sizeBytes }: RedisExcerpt): RedisExcerpt {
  return { bytes: bytes.slice(0, (4 * cellBytesMax) / 3), sizeBytes };
}

/** `texts` are the first names and values of an entry. */
function fieldsText(texts: readonly string[], count: number): string {
  const lines = texts.flatMap((name, at) => (at % 2 === 0 ? [`${name}: ${texts[at + 1]}`] : []));
  const more =
    count > texts.length ? [`and ${countOf((count - texts.length) / 2, "more field")}`] : [];
  return [...lines, ...more].join("\n");
}
