// The detail pane of a key: its metadata, value and history, and the forms that change it.

import { fromBase64, keyText } from "../bytes.ts";
import { button, element, fact, show } from "../dom.ts";
import { countText, durationText, hexId, sizeText } from "../format.ts";
import { failureText, type Gateway } from "../gateway.ts";
import { askToDelete, isAsking, rethrowForUser } from "../questions.ts";
import { diffView } from "./diff-view.ts";
import { Editor, mayReplace } from "./editor.ts";
import {
  type DeletedPair,
  deletePair,
  type KeyValue,
  putPair,
  readDeleted,
  readPair,
  revisionOf,
} from "./pairs.ts";
import { Revisions } from "./revisions.ts";
import { valueView } from "./value-view.ts";

export interface DetailOptions {
  readonly gateway: Gateway;
  /** Whether the page offers changes. */
  readonly canChange: boolean;
  /** The key was changed or deleted from here. */
  readonly onChanged: () => void;
}

interface TimeToLiveReply {
  readonly TTL?: string;
  readonly grantedTTL?: string;
}

export class KeyDetail {
  readonly element = element("div", { class: "key-detail" }, "Loading…");
  readonly key: string;
  readonly #options: DetailOptions;
  readonly #lease = element("span");
  readonly #notice = element("div", { role: "status" });
  readonly #body = element("div");
  #pair: KeyValue | undefined;
  /** Set once it is known that a missing key has a history. */
  #deleted: DeletedPair | undefined;
  /** Stays open through changes of the key, once the user has asked for it. */
  #revisions: Revisions | undefined;
  #editor: Editor | undefined;
  /** The revision of the key that the editor replaces. */
  #expected = "0";
  #state: "loading" | "failed" | "shown" = "loading";

  /** `key` in base64. */
  constructor(key: string, options: DetailOptions) {
    this.key = key;
    this.#options = options;
  }

  /** Shows the key, or why it cannot. */
  async load(): Promise<void> {
    try {
      this.#show(await readPair(this.#options.gateway, this.key));
    } catch (error) {
      this.#state = "failed";
      this.element.replaceChildren(failureText(error));
      return;
    }
    this.#refreshLease();
  }

  /** Shows changes by other clients, but not under an open editor or question. */
  async refresh(): Promise<void> {
    const { gateway } = this.#options;
    const known = this.#pair;
    if (this.#state !== "shown") {
      return this.#state === "failed" ? this.load() : undefined;
    }
    const isShown = (): boolean =>
      this.#pair === known && this.#editor === undefined && !isAsking(this.#notice);
    if (isShown() && (await revisionOf(gateway, this.key)) !== known?.mod_revision) {
      const pair = await readPair(gateway, this.key);
      // The user may have opened the editor meanwhile.
      if (isShown()) {
        this.#show(pair);
      }
    }
    this.#refreshLease();
  }

  /** Keep-alives extend the remaining time. */
  #refreshLease(): void {
    const id = this.#pair?.lease;
    if (id !== undefined) {
      // Only the leader knows the time to live, and the rest of the pane must not wait for one.
      this.#options.gateway
        .call<TimeToLiveReply>("lease/timetolive", { ID: id })
        .then((reply) => this.#showLease(id, reply))
        .catch(() => undefined);
    }
  }

  #showLease(id: string, reply: TimeToLiveReply): void {
    if (this.#pair?.lease !== id) {
      return;
    }
    const left = Number(reply.TTL ?? 0);
    const granted = durationText(Number(reply.grantedTTL ?? 0));
    const state = left < 0 ? "has expired" : `expires in ${durationText(left)} of ${granted}`;
    show(this.#lease, `${hexId(id)} ${state}`);
  }

  #show(pair: KeyValue | undefined): void {
    this.#pair = pair;
    this.#deleted = undefined;
    this.#editor = undefined;
    this.#state = "shown";
    this.#notice.replaceChildren();
    if (pair === undefined) {
      this.#body.replaceChildren(element("p", { class: "quiet" }, "This key does not exist."));
      this.element.replaceChildren(this.#heading([]), this.#notice, this.#body);
      // Without it the key is still shown as missing.
      this.#showDeletion().catch(() => undefined);
      return;
    }
    const value = fromBase64(pair.value ?? "");
    show(this.#lease, pair.lease === undefined ? "none" : hexId(pair.lease));
    const facts = element(
      "dl",
      {},
      fact("Revision", countText(Number(pair.mod_revision))),
      fact("Version", countText(Number(pair.version))),
      fact("Created at", countText(Number(pair.create_revision))),
      fact("Size", sizeText(value.length)),
      fact("Lease", this.#lease),
    );
    this.#body.replaceChildren(...valueView(value));
    this.#followHistory(pair);
    this.element.replaceChildren(this.#heading(this.#actions()), facts, this.#notice, this.#body);
  }

  async #showDeletion(): Promise<void> {
    const deleted = await readDeleted(this.#options.gateway, this.key);
    if (this.#pair !== undefined || this.#editor !== undefined) {
      return;
    }
    this.#deleted = deleted;
    if (deleted === undefined) {
      this.#revisions = undefined;
      return;
    }
    const text = `This key does not exist. It was deleted at revision ${countText(deleted.deletedAt)}.`;
    const history = button("History", () => this.#showHistory());
    this.#body.replaceChildren(element("p", { class: "quiet" }, text));
    this.#followHistory(deleted.last);
    this.element.replaceChildren(this.#heading([history]), this.#notice, this.#body);
  }

  #followHistory(newest: KeyValue): void {
    if (this.#revisions !== undefined) {
      this.#body.append(this.#revisions.element);
      void this.#revisions.follow(newest);
    }
  }

  #heading(actions: readonly HTMLElement[]): HTMLElement {
    const name = element("bdi", { class: "whole-key" }, keyText(fromBase64(this.key)));
    return element(
      "div",
      { class: "heading" },
      element("h2", {}, name),
      element("div", { class: "actions" }, ...actions),
    );
  }

  #actions(): HTMLElement[] {
    const history = button("History", () => this.#showHistory());
    return this.#options.canChange
      ? [
          button("Edit", () => this.#edit(fromBase64(this.#pair?.value ?? ""))),
          history,
          button("Delete", () => this.#askToDelete(this.#pair?.mod_revision)),
        ]
      : [history];
  }

  #showHistory(): void {
    const newest = this.#pair ?? this.#deleted?.last;
    if (newest === undefined) {
      return;
    }
    if (this.#revisions === undefined) {
      const onRestore = this.#options.canChange
        ? (value: Uint8Array) => this.#edit(value)
        : undefined;
      this.#revisions = new Revisions(this.#options.gateway, newest, onRestore);
      void this.#revisions.load();
    }
    this.#body.append(this.#revisions.element);
  }

  #edit(value: Uint8Array): void {
    if (!mayReplace(this.#body)) {
      return;
    }
    this.#expected = this.#pair?.mod_revision ?? "0";
    const editor = new Editor({
      value,
      onSave: (edited) => this.#save(edited),
      onCancel: () => this.#show(this.#pair),
    });
    this.#editor = editor;
    this.#notice.replaceChildren();
    this.#body.replaceChildren(editor.element);
    editor.focus();
  }

  async #save(value: string): Promise<void> {
    const { gateway, onChanged } = this.#options;
    const outcome = await putPair(gateway, this.key, value, this.#expected).catch(rethrowForUser);
    if (outcome.done) {
      onChanged();
      await this.load();
    } else {
      this.#showConflict(value, outcome.current);
    }
  }

  /** After a failed compare: shows the key's current value and lets the user decide. */
  #showConflict(mine: string, current: KeyValue | undefined): void {
    const theirs = fromBase64(current?.value ?? "");
    const revision = current?.mod_revision ?? "0";
    const [keepText, overwriteText] =
      current === undefined
        ? ["Leave it deleted", "Create it anew"]
        : ["Keep theirs", "Replace theirs with mine"];
    const overwrite = element("button", { type: "button" }, overwriteText);
    const take = element("button", { type: "button" }, keepText);
    overwrite.addEventListener("click", () => {
      // Saves the editor's current text.
      this.#expected = revision;
      this.#editor?.element.requestSubmit();
    });
    const goneText =
      this.#pair?.lease === undefined
        ? "Somebody has deleted this key meanwhile. Nothing was saved."
        : "This key is gone, or its lease has ended. Nothing was saved. A new one would never expire.";
    take.addEventListener("click", () => void this.load());
    this.#notice.replaceChildren(
      element(
        "div",
        { class: "problem warning" },
        element(
          "strong",
          {},
          current === undefined
            ? goneText
            : `Somebody has changed this key meanwhile (revision ${countText(Number(revision))}). Nothing was saved.`,
        ),
        element("p", {}, "From their value to yours:"),
        diffView(theirs, fromBase64(mine)),
        element("div", { class: "actions" }, take, overwrite),
      ),
    );
  }

  /** Without a revision it is deleted whatever it has become: a busy key never keeps one. */
  #askToDelete(revision: string | undefined): void {
    const reason =
      "Somebody has changed this key meanwhile. This is its value; nothing was deleted.";
    askToDelete(this.#notice, {
      ...(revision ? { label: "Delete this key" } : { label: "Delete it anyway", reason }),
      onYes: () => this.#delete(revision),
      onNo: () => this.#notice.replaceChildren(),
    });
  }

  async #delete(revision: string | undefined): Promise<void> {
    const { gateway, onChanged } = this.#options;
    const outcome = await deletePair(gateway, this.key, revision);
    if (outcome.done || outcome.current === undefined) {
      onChanged();
      this.#show(undefined);
    } else {
      this.#show(outcome.current);
      this.#askToDelete(undefined);
    }
  }
}
