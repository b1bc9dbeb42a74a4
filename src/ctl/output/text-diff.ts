// Writes the difference between two texts as diff -u does.

import type { DiffLine } from "../../base/index.ts";

const contextLines = 3;

/** Lines without their ends; a missing end of the last line is told by a line of its own. */
export function linesOf(text: string): string[] {
  if (text === "") {
    return [];
  }
  const lines = text.split("\n");
  return lines.at(-1) === "" ? lines.slice(0, -1) : [...lines, "\\ No newline at end"];
}

export interface Hunk {
  /** "@@ -1,3 +1,4 @@" */
  readonly head: string;
  readonly lines: readonly DiffLine[];
}

/** What changed, each change with some lines around it. */
export function hunksOf(lines: readonly DiffLine[]): Hunk[] {
  const hunks: Hunk[] = [];
  const changed = lines.flatMap(({ kind }, i) => (kind === "same" ? [] : [i]));
  for (let at = 0; at < changed.length;) {
    const first = Math.max(0, (changed[at] ?? 0) - contextLines);
    let last = changed[at] ?? 0;
    while (at < changed.length && (changed[at] ?? 0) <= last + 2 * contextLines + 1) {
      last = changed[at] ?? 0;
      at++;
    }
    const end = Math.min(lines.length, last + contextLines + 1);
    const part = lines.slice(first, end);
    const count = (all: readonly DiffLine[], other: DiffLine["kind"]): number =>
      all.filter(({ kind }) => kind !== other).length;
    const span = (other: DiffLine["kind"]): string => {
      const length = count(part, other);
      const start = count(lines.slice(0, first), other) + (length === 0 ? 0 : 1);
      return `${start},${length}`;
    };
    hunks.push({ head: `@@ -${span("new")} +${span("old")} @@`, lines: part });
  }
  return hunks;
}
