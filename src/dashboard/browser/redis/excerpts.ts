// Shows Redis values of which the page may have only the beginning.

import type { RedisExcerpt } from "../../data/replies.ts";
import { fromBase64, keyText, textOf } from "../bytes.ts";
import { element } from "../dom.ts";
import { sizeText } from "../format.ts";

export function isCut({ bytes, sizeBytes }: RedisExcerpt): boolean {
  return bytes.replace(/=+$/, "").length < Math.ceil((4 * sizeBytes) / 3);
}

/** Preserves line breaks, and escapes what is binary. */
export function excerptText(excerpt: RedisExcerpt): string {
  const bytes = fromBase64(excerpt.bytes);
  const text = textOf(bytes, isCut(excerpt)) ?? keyText(bytes);
  return isCut(excerpt) ? `${text}… (${sizeText(excerpt.sizeBytes)})` : text;
}

export function textCell(text: string): HTMLElement {
  return element("td", {}, element("bdi", { class: "element" }, text));
}

export function table(
  label: string,
  titles: readonly string[],
  ...rows: readonly HTMLElement[]
): HTMLTableElement {
  const heads = titles.map((title) => element("th", { scope: "col" }, title));
  const head = element("thead", {}, element("tr", {}, ...heads));
  return element("table", { "aria-label": label }, head, element("tbody", {}, ...rows));
}
