// The form that edits a value: as text, or as hex if it is binary.

import { fromHex, hexText, textOf, toBase64 } from "../bytes.ts";
import { button, element } from "../dom.ts";
import { compactJson, formattedJson, jsonFault, looksLikeJson } from "./json-text.ts";

export interface EditorOptions {
  readonly value: Uint8Array;
  /** Saves the value, given in base64; rejects with a message for the user. */
  readonly onSave: (value: string) => Promise<void>;
  readonly onCancel: () => void;
  /** Fields above that of the value. */
  readonly fields?: readonly HTMLElement[];
  /** Whether nothing but JSON can be saved. */
  readonly needsJson?: () => boolean;
}

export class Editor {
  readonly element: HTMLFormElement;
  readonly #text = element("textarea", {
    "aria-label": "Value",
    placeholder: "Value",
    spellcheck: "false",
    autocapitalize: "none",
    rows: "12",
  });
  readonly #state = element("p", { class: "quiet", role: "status" });
  readonly #save = element("button", { class: "primary" }, "Save");
  /** A button of its own, so that no double click saves broken JSON. */
  readonly #saveAnyway = button("Save anyway", () => {
    this.#confirmed = this.#text.value;
    this.element.requestSubmit();
  });
  readonly #options: EditorOptions;
  readonly #form: ValueForm;
  /** The text that the user wants saved although it is no JSON. */
  #confirmed: string | undefined;

  constructor(options: EditorOptions) {
    const { value, onCancel, fields = [] } = options;
    this.#options = options;
    this.#form = formOf(value);
    this.#text.defaultValue = this.#form.text;
    this.#saveAnyway.hidden = true;
    const buttons = [this.#saveAnyway, this.#save, button("Cancel", onCancel)];
    this.element = element(
      "form",
      { class: "editor" },
      ...fields,
      this.#text,
      this.#state,
      element("div", { class: "actions" }, ...buttons),
    );
    this.#text.addEventListener("input", () => {
      this.#saveAnyway.hidden = true;
      this.#showStatus(this.#form.warning(this.#text.value));
    });
    this.element.addEventListener("keydown", (event) => {
      if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) {
        this.element.requestSubmit();
      }
    });
    this.element.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#submit();
    });
  }

  #submit(): void {
    const text = this.#text.value;
    const bytes = this.#form.bytes(text);
    if (bytes === undefined || this.#save.disabled) {
      return;
    }
    const needsJson = this.#options.needsJson?.() === true;
    const isDoubtful = this.#form.warning(text) !== "" && text !== this.#confirmed;
    const fault = needsJson || isDoubtful ? jsonFault(new TextDecoder().decode(bytes)) : undefined;
    this.#saveAnyway.hidden = fault === undefined || needsJson;
    if (fault !== undefined) {
      this.#showStatus(`This is not valid JSON, and was not saved: ${fault}`);
      return;
    }
    this.#save.disabled = true;
    this.#showStatus("Saving…");
    this.#options
      .onSave(toBase64(bytes))
      .then(() => this.#showStatus(""))
      .catch((error: unknown) => this.#showStatus(error instanceof Error ? error.message : ""))
      .finally(() => {
        this.#save.disabled = false;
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
  const fields = parent.querySelectorAll<HTMLTextAreaElement>(".editor :is(textarea, input)");
  return [...fields].some(({ value, defaultValue }) => value !== defaultValue);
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
    warning: (edited) => {
      const meansJson = json !== undefined || (!looksLikeJson(text) && looksLikeJson(edited));
      return meansJson && jsonFault(edited) !== undefined ? "This is not valid JSON." : "";
    },
  };
}
