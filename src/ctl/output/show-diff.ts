// Prints the difference between two values, as `diff -u` does.

import type { StructuredPatchHunk } from "diff";
import type { Io } from "../terminal/io.ts";
import { isText, visible, visibleLine } from "./visible.ts";

/** The time of a diff grows with the square of its changed lines. */
const changedLinesMax = 2_000;

export interface Side {
  /** The label: "/app/a at revision 12". */
  readonly name: string;
  /** Undefined where there is no key. */
  readonly value: Uint8Array | undefined;
}

/** Prints nothing when the values are the same. */
export async function showDiff(io: Io, before: Side, after: Side): Promise<void> {
  if (sameValue(before.value, after.value)) {
    return;
  }
  const { paint } = io.terminal.output;
  io.line(paint("bold", `--- ${nameOf(before)}`));
  io.line(paint("bold", `+++ ${nameOf(after)}`));
  const values = [before.value, after.value].map((value) => value ?? new Uint8Array(0));
  if (!values.every(isText)) {
    showBytes(io, before, after);
    return;
  }
  const [old = "", young = ""] = values.map((value) => Buffer.from(value).toString());
  for (const { oldStart, oldLines, newStart, newLines, lines } of await hunksOf(old, young)) {
    io.line(paint("cyan", `@@ -${spanOf(oldStart, oldLines)} +${spanOf(newStart, newLines)} @@`));
    for (const line of lines.map(visibleLine)) {
      const colour = line.startsWith("-") ? "red" : line.startsWith("+") ? "green" : undefined;
      io.line(colour === undefined ? line : paint(colour, line));
    }
  }
}

/** Texts that differ too much are shown as one deletion and one insertion. */
async function hunksOf(old: string, young: string): Promise<StructuredPatchHunk[]> {
  const { structuredPatch } = await import("diff");
  const diff = (from: string, to: string, maxEditLength = Infinity) =>
    structuredPatch("", "", from, to, "", "", { context: 3, maxEditLength })?.hunks;
  return (
    diff(old, young, changedLinesMax) ??
    [diff(old, ""), diff("", young)].flatMap((all) => all ?? [])
  );
}

/** An empty span is named by the line before it. */
function spanOf(start: number, lines: number): string {
  return `${lines === 0 ? start - 1 : start},${lines}`;
}

function nameOf({ name, value }: Side): string {
  return value === undefined ? `${name} (no such key)` : name;
}

/** Binary values, escaped, on one line each. */
function showBytes(io: Io, before: Side, after: Side): void {
  const { paint } = io.terminal.output;
  if (before.value !== undefined) {
    io.line(paint("red", `-${visible(before.value)}`));
  }
  if (after.value !== undefined) {
    io.line(paint("green", `+${visible(after.value)}`));
  }
}

export function sameValue(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === undefined || b === undefined ? a === b : Buffer.compare(a, b) === 0;
}
