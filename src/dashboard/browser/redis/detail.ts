// The detail pane of a Redis key: its type, expiry and value, and the forms that change it.

import type { RedisExcerpt, RedisExpiry, RedisValue } from "../../data/replies.ts";
import { fromBase64, keyText } from "../bytes.ts";
import { button, element, fact, show } from "../dom.ts";
import { countText, sizeText } from "../format.ts";
import { failureText } from "../gateway.ts";
import { hasUnsavedChanges, mayReplace } from "../keys/editor.ts";
import { valueView } from "../keys/value-view.ts";
import { actions, askToDelete, warning } from "../questions.ts";
import { additionEditor } from "./creation.ts";
import { ElementTable } from "./element-table.ts";
import { isCut } from "./excerpts.ts";
import { countdown, endMsOf, expiryForm } from "./expiry.ts";
import { guardedEditor } from "./guarded-editor.ts";
import type { RemoteKey } from "./remote-key.ts";
import { filterFacts, filterQuestion, groupsView } from "./summaries.ts";
import { bloomType, elementName, jsonType, typeName } from "./types.ts";

export interface DetailOptions {
  /** Whether the page offers changes. */
  readonly canChange: boolean;
  /** The key may have come or gone, or has another expiry. */
  readonly onChanged: () => void;
}

export class RedisDetail {
  readonly element: HTMLElement;
  readonly key: RemoteKey;
  readonly #options: DetailOptions;
  readonly #actions = actions();
  readonly #facts = element("dl");
  /** For a question, and the forms that leave the value in sight. */
  readonly #notice = element("div");
  readonly #groups = element("div", { class: "groups" });
  readonly #body = element("div", {}, "Loading…");
  /** As it is shown; undefined if there is none. */
  #value: RedisValue | undefined;
  #expiry: RedisExpiry | undefined;
  #table: ElementTable | undefined;
  /** The user has asked for more than the beginning of a long text. */
  #isWhole = false;
  #hasFailed = false;
  #isLoading = false;

  constructor(key: RemoteKey, options: DetailOptions) {
    this.key = key;
    this.#options = options;
    const name = element("bdi", { class: "whole-key" }, keyText(fromBase64(key.key)));
    const heading = element("div", { class: "heading" }, element("h2", {}, name), this.#actions);
    const parts = [heading, this.#facts, this.#notice, this.#groups, this.#body];
    this.element = element("div", { class: "key-detail" }, ...parts);
    void this.load();
  }

  /** Shows the key, or why it cannot. The search among its elements stays. */
  async load(isWhole = false): Promise<void> {
    [this.#isLoading, this.#hasFailed] = [true, false];
    try {
      this.#isWhole = isWhole;
      this.#show(await this.key.value(isWhole));
    } catch (error) {
      this.#show(undefined, failureText(error));
      this.#hasFailed = true;
    }
    this.#isLoading = false;
  }

  /** Follows the key's expiry and existence. Its value stays until the user reloads it. */
  async refresh(): Promise<void> {
    if (this.#isLoading) {
      return;
    }
    const shown = this.#value;
    const [now] = await Promise.all([this.key.describe(), this.#table?.refresh()]);
    if (shown !== this.#value) {
      return;
    }
    if (now?.type === shown?.type && !this.#hasFailed) {
      this.#showFacts(now?.expiry);
    } else if (hasUnsavedChanges(this.element)) {
      show(this.#facts, fact("Key", "was deleted or replaced, or has expired"));
    } else {
      this.#options.onChanged();
      await this.load();
    }
  }

  stop(): void {
    this.#table?.stop();
  }

  #show(value: RedisValue | undefined, absence = "This key does not exist."): void {
    const isSameType = value?.type === this.#value?.type;
    this.#value = value;
    this.#notice.replaceChildren();
    this.#groups.replaceChildren(...(value === undefined ? [] : groupsView(value)));
    this.#actions.replaceChildren(
      ...(value && this.#options.canChange ? this.#buttons(value) : []),
    );
    this.#showFacts(value?.expiry);
    if (isSameType && this.#table !== undefined) {
      void this.#table.reload();
      return;
    }
    this.#table?.stop();
    this.#table = undefined;
    this.#body.replaceChildren(
      ...(value === undefined ? [element("p", { class: "quiet" }, absence)] : this.#content(value)),
    );
  }

  #showFacts(expiry: RedisExpiry | undefined): void {
    const value = this.#value;
    this.#expiry = expiry;
    if (value === undefined) {
      show(this.#facts);
      return;
    }
    const { type, size, text } = value;
    const isFilter = type === bloomType;
    show(
      this.#facts,
      fact("Type", typeName(type)),
      text ? fact("Size", sizeText(size)) : fact(isFilter ? "Items" : "Elements", countText(size)),
      ...(isFilter ? filterFacts(value) : []),
      fact("Expires", countdown(endMsOf(expiry), "never")),
    );
  }

  #content({ type, text }: RedisValue): readonly HTMLElement[] {
    if (text !== undefined) {
      const more = button("Load more of it", () => void this.load(true), "plain");
      const hasMore = isCut(text) && !this.#isWhole;
      return [...valueView(fromBase64(text.bytes), text.sizeBytes), ...(hasMore ? [more] : [])];
    }
    if (type === bloomType) {
      return [filterQuestion(this.key)];
    }
    const { canChange } = this.#options;
    const onChanged = (): void => void this.#noteOwnChange().catch(() => undefined);
    this.#table = new ElementTable({ key: this.key, type, canChange, onChanged });
    return [this.#table.element];
  }

  /** Takes the new size and version, and leaves the elements as they are shown. */
  async #noteOwnChange(): Promise<void> {
    const value = await this.key.value();
    if (value === undefined || value.type !== this.#value?.type) {
      return this.refresh();
    }
    this.#value = value;
    this.#showFacts(value.expiry);
    this.#groups.replaceChildren(...groupsView(value));
  }

  #buttons({ type, text }: RedisValue): HTMLElement[] {
    const guarded = (name: string, act: () => void): HTMLElement =>
      button(name, () => {
        if (mayReplace(this.element)) {
          act();
        }
      });
    return [
      text === undefined
        ? guarded(`Add ${elementName(type)}`, () => this.#add(type))
        : guarded("Edit", () => void this.#edit(type)),
      guarded("Expiry", () => this.#setExpiry(type)),
      guarded("Delete", () => this.#askToDelete(this.#value?.version)),
    ];
  }

  #add(type: string): void {
    const editor = additionEditor(this.key, type, (isAdded) => {
      this.#notice.replaceChildren();
      if (isAdded) {
        void this.load();
      }
    });
    this.#notice.replaceChildren(editor.element);
    editor.element.querySelector<HTMLElement>("input, textarea")?.focus();
  }

  async #edit(type: string): Promise<void> {
    const read = async (): Promise<RedisValue | undefined> => {
      const value = await this.key.value(true);
      return value?.type === type ? value : undefined;
    };
    const seen = await read().catch(failureText);
    if (typeof seen !== "object") {
      return seen === undefined ? this.load() : this.#notice.replaceChildren(warning(seen));
    }
    const isJson = type === jsonType;
    const editor = guardedEditor({
      seen,
      read,
      textOf: ({ text }) => text as RedisExcerpt,
      needsJson: () => isJson,
      // A value without a digest has grown too large to be compared.
      write: ({ digest = "unknown" }, base64) =>
        this.key.change(type, [
          { words: [isJson ? "JSON.GET" : "GET"], expected: digest },
          { words: isJson ? ["JSON.SET", "$", { base64 }] : ["SET", { base64 }, "KEEPTTL"] },
        ]),
      onDone: () => void this.load(),
    });
    this.#notice.replaceChildren();
    this.#body.replaceChildren(editor);
  }

  #setExpiry(type: string): void {
    const form = expiryForm({ key: this.key, type, expiry: this.#expiry }, () => {
      this.#notice.replaceChildren();
      this.#options.onChanged();
      this.#noteOwnChange().catch(() => undefined);
    });
    this.#notice.replaceChildren(form);
  }

  /** Without a version it is deleted whatever it has become: a busy key never keeps one. */
  #askToDelete(version: RedisValue["version"] | undefined): void {
    const reason = "Somebody has changed this key meanwhile. Nothing was deleted.";
    askToDelete(this.#notice, {
      ...(version ? { label: "Delete this key" } : { label: "Delete it anyway", reason }),
      onNo: () => this.#notice.replaceChildren(),
      onYes: async () => {
        const isDeleted = await this.key.delete(version);
        await this.load();
        this.#options.onChanged();
        if (!isDeleted && this.#value !== undefined) {
          this.#askToDelete(undefined);
        }
      },
    });
  }
}
