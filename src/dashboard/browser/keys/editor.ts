// The form that edits a value: as text, or as hex if it is binary.

import { fromHex, hexText, textOf, toBase64 } from "../bytes.ts";
import { element } from "../dom.ts";
import { compactJson, formattedJson } from "./json-text.ts";

export interface EditorOptions {
  readonly value: Uint8Array;
  /** Saves the value, given in base64; rejects with a message for the user. */
  readonly onSave: (value: string) => Promise<void>;
  readonly onCancel: () => void;
  /** Fields above that of the value. */
  readonly fields?: readonly HTMLElement[];
}

export class Editor {
  readonly element: HTMLFormElement;
  readonly #text = element("textarea", {
    "aria-label": "Value",
    spellcheck: "false",
    autocapitalize: "none",
    rows: "12",
  });
  readonly #state = element("p", { class: "quiet", role: "status" });
  readonly #form: ValueForm;

  constructor({ value, onSave, onCancel, fields = [] }: EditorOptions) {
    this.#form = formOf(value);
    this.#text.defaultValue = this.#form.text;
    const save = element("button", { class: "primary" }, "Save");
    const cancel = element("button", { type: "button" }, "Cancel");
    this.element = element(
      "form",
      { class: "editor" },
      ...fields,
      this.#text,
      this.#state,
      element("div", { class: "actions" }, save, cancel),
    );
    cancel.addEventListener("click", onCancel);
    this.#text.addEventListener("input", () =>
      this.#showStatus(this.#form.warning(this.#text.value)),
    );
    this.element.addEventListener("keydown", (event) => {
      if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) {
        this.element.requestSubmit();
      }
    });
    this.element.addEventListener("submit", (event) => {
      event.preventDefault();
      const bytes = this.#form.bytes(this.#text.value);
      if (bytes !== undefined && !save.disabled) {
        save.disabled = true;
        this.#showStatus("Saving…");
        onSave(toBase64(bytes))
          .then(() => this.#showStatus(""))
          .catch((error: unknown) => this.#showStatus(error instanceof Error ? error.message : ""))
          .finally(() => {
            save.disabled = false;
          });
      }
    });
  }

  focus(): void {
    this.#text.focus();
  }

  #showStatus(text: string): void {
    this.#state.replaceChildren(text);
  }
}

/** Whether an editor inside of `parent` has changes that are not saved. */
export function hasUnsavedChanges(parent: Element): boolean {
  const text = parent.querySelector<HTMLTextAreaElement>(".editor textarea");
  return text !== null && text.value !== text.defaultValue;
}

/** Whether there are no unsaved changes, or the user agrees to discard them. */
export function mayReplace(parent: Element): boolean {
  return !hasUnsavedChanges(parent) || confirm("Give up the changes to this value?");
}

/** Converts between a value and the text in the form. */
interface ValueForm {
  readonly text: string;
  /** Undefined if it cannot be saved so. */
  bytes(text: string): Uint8Array | undefined;
  /** Empty if all is well. */
  warning(text: string): string;
}

function formOf(value: Uint8Array): ValueForm {
  const text = textOf(value);
  const withoutCrLf = text?.replaceAll("\r\n", "\n") ?? "";
  // A textarea normalises line ends.
  const isCrLf = withoutCrLf !== text && withoutCrLf.replaceAll("\n", "\r\n") === text;
  if (text === undefined || (text.includes("\r") && !isCrLf)) {
    return {
      text: hexText(value),
      bytes: fromHex,
      warning: (hex) => (fromHex(hex) === undefined ? "Two hex digits make a byte." : ""),
    };
  }
  const json = formattedJson(text);
  // Compact JSON is edited formatted, and saved compact again.
  const isCompact = json !== undefined && compactJson(text) === text;
  return {
    text: isCompact ? json : withoutCrLf,
    bytes: (edited) => {
      const stored = isCompact ? (compactJson(edited) ?? edited) : edited;
      return new TextEncoder().encode(isCrLf ? stored.replaceAll("\n", "\r\n") : stored);
    },
    warning: (edited) =>
      json !== undefined && formattedJson(edited) === undefined ? "This is not valid JSON." : "",
  };
}
