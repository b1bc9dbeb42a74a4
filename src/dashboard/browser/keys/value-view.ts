// Shows a value as text, formatted JSON or hex, whichever it can be.

import { hexDump, textOf } from "../bytes.ts";
import { element } from "../dom.ts";
import { sizeText } from "../format.ts";
import { formattedJson } from "./json-text.ts";

type Format = "JSON" | "Text" | "Hex";

/** Bytes or characters; more would slow the browser down. */
const shownMax = 64 * 1024;
const partPattern = /("(?:[^"\\]|\\.)*")(\s*:)?|-?\d[\d.eE+-]*|\b(?:true|false|null)\b/g;

/** `sizeBytes` is that of the whole value, of which `value` may be the beginning. */
export function valueView(value: Uint8Array, sizeBytes = value.length): readonly HTMLElement[] {
  if (value.length === 0) {
    return [element("p", { class: "quiet" }, "The value is empty.")];
  }
  const isCut = value.length < sizeBytes;
  const text = textOf(value, isCut);
  const json = text === undefined ? undefined : formattedJson(text);
  const formats: readonly Format[] = [
    ...(json === undefined ? [] : (["JSON"] as const)),
    ...(text === undefined ? [] : (["Text"] as const)),
    "Hex",
  ];
  const box = element("pre", { tabindex: "0", "aria-label": "Value" });
  const note = element("p", { class: "quiet" });
  const choose = (format: Format, end = shownMax): void => {
    const whole = format === "Hex" ? value : ((format === "JSON" ? json : text) ?? "");
    const shown = whole.slice(0, end);
    box.classList.toggle("hex", format === "Hex");
    if (typeof shown !== "string") {
      box.replaceChildren(hexDump(shown));
    } else {
      box.replaceChildren(...(format === "JSON" ? colouredJson(shown) : [shown]));
    }
    note.replaceChildren(
      isCut ? `The first ${sizeText(value.length)} of ${sizeText(sizeBytes)}` : "",
    );
    if (shown.length < whole.length) {
      const all = element("button", { type: "button", class: "plain" }, "Show all");
      all.addEventListener("click", () => choose(format, whole.length));
      note.replaceChildren("This is only the beginning. ", all);
    }
    for (const button of buttons) {
      button.setAttribute("aria-pressed", String(button.textContent === format));
    }
  };
  const buttons = formats.map((format) => {
    const button = element("button", { type: "button" }, format);
    button.addEventListener("click", () => choose(format));
    return button;
  });
  choose(formats[0] ?? "Hex");
  const label = "Show the value as";
  return [
    element("div", { class: "choices", role: "group", "aria-label": label }, ...buttons),
    box,
    note,
  ];
}

/** Syntax highlighting for names, strings and numbers. */
export function colouredJson(text: string): (Node | string)[] {
  const pieces: (Node | string)[] = [];
  let at = 0;
  for (const match of text.matchAll(partPattern)) {
    const [whole, quoted, colon] = match;
    const kind = quoted === undefined ? "literal" : colon === undefined ? "string" : "name";
    pieces.push(text.slice(at, match.index), element("span", { class: `json-${kind}` }, whole));
    at = match.index + whole.length;
  }
  return [...pieces, text.slice(at)];
}
