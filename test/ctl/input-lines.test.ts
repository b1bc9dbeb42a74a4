// Standard input costs time in proportion to its length, in however many chunks it comes.

import { Readable } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { InputLines } from "../../src/ctl/terminal/input.ts";

const piece = "x".repeat(1_000);
const pieces = Array<string>(500).fill(piece);

test.each(["next", "rest"] as const)("%s copies a long input once", async (method) => {
  const chunks = ["first\nsecond ", ...pieces, "\nlast"].map((text) => Buffer.from(text));
  const input = new InputLines(Readable.from(chunks) as NodeJS.ReadStream);
  expect(await input.next()).toBe("first");
  const concat = vi.spyOn(Buffer, "concat");
  onTestFinished(() => concat.mockRestore());
  const read = await input[method]();
  const copiedBytes = concat.mock.results.reduce(
    (sum, { value }) => sum + (value as Buffer).length,
    0,
  );
  const line = `second ${pieces.join("")}`;
  expect(typeof read === "string" ? read : new TextDecoder().decode(read)).toBe(
    method === "next" ? line : `${line}\nlast`,
  );
  expect(copiedBytes).toBeLessThan(2 * line.length);
  expect(await input.next()).toBe(method === "next" ? "last" : undefined);
});
