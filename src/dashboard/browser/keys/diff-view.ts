// Shows what differs between two values, with a few lines around each difference.

import { diffArrays } from "diff";
import { hexDump, textOf } from "../bytes.ts";
import { element } from "../dom.ts";
import { countOf } from "../format.ts";
import { formattedJson } from "./json-text.ts";

const linesAround = 3;
/** The time of a diff grows with the square of its changed lines. */
const changedLinesMax = 2_000;
const signs = { same: " ", removed: "−", added: "+" } as const;

interface DiffLine {
  readonly kind: keyof typeof signs;
  readonly text: string;
}

export function diffView(before: Uint8Array, after: Uint8Array): HTMLElement {
  const [earlier, later] = comparable(before, after);
  const lines = diffLines(earlier.split("\n"), later.split("\n"));
  const isNear = lines.map((_, at) =>
    lines.slice(Math.max(0, at - linesAround), at + linesAround + 1).some(isChanged),
  );
  const box = element("pre", { class: "diff", tabindex: "0", "aria-label": "Difference" });
  let skipped = 0;
  const tellSkipped = (): void => {
    if (skipped > 0) {
      box.append(element("span", { class: "skipped" }, `  ${countOf(skipped, "equal line")}\n`));
    }
    skipped = 0;
  };
  lines.forEach(({ kind, text }, at) => {
    if (isNear[at] === true) {
      tellSkipped();
      box.append(element("span", { class: kind }, `${signs[kind]} ${text}\n`));
    } else {
      skipped++;
    }
  });
  tellSkipped();
  return box;
}

/** Texts that differ too much are shown as one deletion and one insertion. */
function diffLines(before: string[], after: string[]): DiffLine[] {
  const changes = diffArrays(before, after, { maxEditLength: changedLinesMax }) ?? [
    { removed: true, added: false, value: before },
    { removed: false, added: true, value: after },
  ];
  return changes.flatMap(({ removed, added, value }) =>
    value.map((text) => ({ kind: removed ? "removed" : added ? "added" : "same", text }) as const),
  );
}

function isChanged({ kind }: DiffLine): boolean {
  return kind !== "same";
}

/** Both in the same form: JSON over lines, else text, else hex. */
function comparable(a: Uint8Array, b: Uint8Array): readonly [string, string] {
  const texts = [textOf(a), textOf(b)] as const;
  const [first, second] = texts;
  if (first === undefined || second === undefined) {
    return [hexDump(a), hexDump(b)];
  }
  const [left, right] = [formattedJson(first), formattedJson(second)];
  // Where only the layout differs, that is the difference.
  return left === undefined || right === undefined || left === right
    ? (texts as [string, string])
    : [left, right];
}
