// Asks before a deletion, and tells of changes that failed or met another client's change.

import { button, element } from "./dom.ts";
import { failureText, isPassing } from "./gateway.ts";

/** A failure whose message is for the user. */
export class Refusal extends Error {}

/** What went wrong with a change, as sentences. */
export function changeFailureText(error: unknown): string {
  if (error instanceof Refusal) {
    return error.message;
  }
  const doubt = isPassing(error) ? " The change may have been made, or may still be made." : "";
  return failureText(error) + doubt;
}

/** Rethrows a failed change with a message for the user. */
export function rethrowForUser(error: unknown): never {
  throw new Refusal(changeFailureText(error));
}

export function warning(text: string, ...more: readonly HTMLElement[]): HTMLElement {
  return element("div", { class: "problem warning" }, element("strong", {}, text), ...more);
}

export function actions(...buttons: readonly HTMLElement[]): HTMLElement {
  return element("div", { class: "actions" }, ...buttons);
}

export interface Question {
  /** Of the button that deletes. */
  readonly label: string;
  /** Why it is asked again. */
  readonly reason?: string;
  readonly onYes: () => Promise<void>;
  readonly onNo: () => void;
}

/** Shows it in `place`, and there also why the deletion has failed. */
export function askToDelete(place: HTMLElement, { label, reason, onYes, onNo }: Question): void {
  const no = button("Cancel", onNo);
  const yes = button(label, () => void answer(), "danger");
  const answer = async (): Promise<void> => {
    yes.disabled = true;
    await onYes().catch((error: unknown) => {
      place.replaceChildren(warning(changeFailureText(error)));
    });
  };
  const choice = actions(yes, no);
  place.replaceChildren(reason === undefined ? choice : warning(reason, choice));
  no.focus();
}

export function isAsking(place: HTMLElement): boolean {
  return place.querySelector("button.danger") !== null;
}
