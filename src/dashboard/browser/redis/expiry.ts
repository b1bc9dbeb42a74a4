// Counts down to the expiry of keys and fields, and has the form that sets one.

import type { RedisExpiry } from "../../data/replies.ts";
import { button, element, labelled, show } from "../dom.ts";
import { durationText } from "../format.ts";
import { actions, changeFailureText } from "../questions.ts";
import type { Word } from "./commands.ts";
import type { RemoteKey, Step } from "./remote-key.ts";

/** A hundred years. */
const lifetimeSecondsMax = 3_153_600_000;

/** By the browser's clock, which may differ from the member's. Call it when the reply comes. */
export function endMsOf(expiry: RedisExpiry | undefined): number | undefined {
  return expiry && Date.now() + expiry.inMs;
}

export function isOver(endMs: number | undefined): boolean {
  return endMs !== undefined && endMs <= Date.now();
}

function countdownText(endMs: number): string {
  return isOver(endMs) ? "expired" : `in ${durationText(Math.ceil((endMs - Date.now()) / 1_000))}`;
}

/** `showCountdowns` keeps it up to date. */
export function countdown(endMs: number | undefined, never = ""): HTMLElement {
  return endMs === undefined
    ? element("span", {}, never)
    : element("span", { "data-end-ms": String(endMs) }, countdownText(endMs));
}

export function showCountdowns(parent: Element): void {
  for (const each of parent.querySelectorAll<HTMLElement>("[data-end-ms]")) {
    show(each, countdownText(Number(each.dataset["endMs"])));
  }
}

export function lifetimeInput(): HTMLInputElement {
  const max = String(lifetimeSecondsMax);
  return element("input", { type: "number", min: "1", max, placeholder: "for ever" });
}

export interface ExpiryTarget {
  readonly key: RemoteKey;
  readonly type: string;
  /** In base64; absent for the key itself. */
  readonly field?: string;
  /** As the user has seen it. */
  readonly expiry: RedisExpiry | undefined;
}

/** `seconds` is empty for no expiry. */
function expirySteps({ field, expiry }: ExpiryTarget, seconds: string): Step[] {
  const [prefix, ...fields]: [string, ...Word[]] =
    field === undefined ? [""] : ["H", "FIELDS", "1", { base64: field }];
  const words = seconds === "" ? [`${prefix}PERSIST`] : [`${prefix}EXPIRE`, `${Number(seconds)}`];
  return [
    { words: [`${prefix}PEXPIRETIME`, ...fields], expected: `=${BigInt(expiry?.atMs ?? -1)}` },
    { words: [...words, ...fields] },
  ];
}

/** `onDone` is called after a save, and after Cancel. */
export function expiryForm(seen: ExpiryTarget, onDone: () => void): HTMLElement {
  const { key, type, field } = seen;
  const lifetime = lifetimeInput();
  const state = element("p", { class: "quiet", role: "status" });
  const buttons = actions(
    element("button", { class: "primary" }, "Save"),
    button("Cancel", onDone),
  );
  const label = labelled("Lifetime from now, seconds", lifetime);
  const form = element("form", { class: "line-form" }, label, buttons, state);
  let target = seen;
  const save = async (): Promise<void> => {
    if (await key.change(type, expirySteps(target, lifetime.value))) {
      return onDone();
    }
    const now = await (field === undefined ? key.describe() : key.element(type, field));
    target = { ...seen, expiry: now?.expiry };
    const theirs = countdown(endMsOf(now?.expiry), "never");
    state.replaceChildren(
      ...(now === undefined
        ? ["It is gone. Nothing was saved."]
        : ["Somebody has changed the expiry meanwhile: ", theirs, ". Save again to replace it."]),
    );
  };
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    save().catch((error: unknown) => state.replaceChildren(changeFailureText(error)));
  });
  // So that a hasty Save does not remove an expiry.
  lifetime.value = seen.expiry === undefined ? "" : `${Math.ceil(seen.expiry.inMs / 1_000) || 1}`;
  queueMicrotask(() => lifetime.select());
  return form;
}
