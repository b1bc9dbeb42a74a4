// Differences and conflicts of values, as a terminal shows them.

import { expect, test } from "vitest";
import { withConflict } from "../../src/ctl/output/merge.ts";
import { showDiff } from "../../src/ctl/output/show-diff.ts";
import { isText, visible, visibleLine } from "../../src/ctl/output/visible.ts";
import { MemoryIo } from "../support/memory-io.ts";

async function diffOf(before: readonly string[], after: readonly string[]): Promise<string[]> {
  const io = new MemoryIo();
  const side = (lines: readonly string[]) => ({
    name: "k",
    value: Buffer.from(lines.map((line) => `${line}\n`).join("")),
  });
  await showDiff(io, side(before), side(after));
  return io.out.split("\n").slice(2, -1);
}

test("texts that have nothing in common are replaced, however long", async () => {
  const before = Array.from({ length: 60_000 }, (_, i) => `old ${i}`);
  const after = Array.from({ length: 60_000 }, (_, i) => `new ${i}`);
  expect((await diffOf(before, after)).filter((line) => !line.startsWith("@"))).toEqual([
    ...before.map((line) => `-${line}`),
    ...after.map((line) => `+${line}`),
  ]);
});

test("hunks have the heads of diff -u, and three lines around", async () => {
  const before = Array.from({ length: 20 }, (_, i) => `${i}`);
  const after = before.filter((line) => line !== "4").concat("20");
  const heads = (await diffOf(before, after)).filter((line) => line.startsWith("@"));
  expect(heads).toEqual(["@@ -2,7 +2,6 @@", "@@ -18,3 +17,4 @@"]);
  expect(await diffOf([], ["a"])).toEqual(["@@ -0,0 +1,1 @@", "+a"]);
  expect(await diffOf(before, before)).toEqual([]);
});

test("a conflict shows both sides once, between what they share", () => {
  const text = withConflict(
    Buffer.from("a\nmine\nz\n"),
    Buffer.from("a\ntheirs\nz\n"),
    "revision 7",
  );
  expect(text).toBe("a\n<<<<<<< your text\nmine\n=======\ntheirs\n>>>>>>> revision 7\nz\n");
  expect(withConflict(Buffer.from("a"), Buffer.from(""), undefined)).toContain("deleted meanwhile");
});

test("what a terminal would obey is shown, not sent", () => {
  expect(visible(Buffer.from("a\u001b[2Jé\\\n"))).toBe("a\\x1b[2Jé\\\\\\x0a");
  expect(visible(Uint8Array.of(0xff, 0x41, 0x0a))).toBe("\\xffA\\x0a");
  expect(visibleLine("a\tb\u001b[0m")).toBe("a\tb\\x1b[0m");
  expect([
    isText(Buffer.from("a\tb\n")),
    isText(Uint8Array.of(0xff)),
    isText(Uint8Array.of(0)),
  ]).toEqual([true, false, false]);
});
