// Text files in every encoding that is read, whole and in chunks, and what is refused.

import { describe, expect, it, test } from "vitest";
import { decodeTextFile, TextError, TextLines } from "../../src/base/text/text-file.ts";
import { encodingsOf } from "../support/text-encodings.ts";

// In UTF-16 both 上 and ਊ contain the byte of a line feed.
const text = 'first: "Grüße"\r\n日本 上ਊ 😀\u2028 same line\n\nlast';

function linesIn(file: Uint8Array, chunkBytes: number): string[] {
  const reader = new TextLines();
  const found: (string | undefined)[] = [];
  for (let at = 0; at < file.length; at += chunkBytes) {
    reader.push(file.subarray(at, at + chunkBytes));
    do {
      found.push(reader.next());
    } while (found.at(-1) !== undefined);
  }
  return [...found, reader.end()].filter((line) => line !== undefined);
}

describe.each(encodingsOf(text))("a file in %s", (_, file) => {
  it("is read whole", () => {
    expect(decodeTextFile(file)).toBe(text);
  });

  it("is read line by line, wherever the chunks end", () => {
    for (const chunkBytes of [2, 3, 4, 5, 6, 7, 8, 9, file.length]) {
      expect(linesIn(file, chunkBytes)).toEqual(text.split("\n"));
    }
  });

  it("gives what follows a line as UTF-8", () => {
    const reader = new TextLines();
    reader.push(file.subarray(0, 41));
    const line = reader.next();
    expect(`${line}\n${Buffer.from(reader.rest([file.subarray(41)])).toString()}`).toBe(text);
  });
});

test.each([
  ["Windows-1252", Buffer.from("a: 1\nb: Gr\xfc\xdfe\n", "latin1")],
  ["half a pair of UTF-16", Buffer.from("\ufeffa\nb\ud83dc\n", "utf16le").swap16()],
  ["UTF-16 that is cut off", Buffer.from("\ufeffa\nb", "utf16le").subarray(0, -1)],
])("%s is refused, with the cause", (_, file) => {
  expect(() => decodeTextFile(file)).toThrow(TextError);
  expect(() => linesIn(file, file.length)).toThrow(/^line 2: it is neither UTF-8 nor UTF-16/);
});

test("binary data may follow a line", () => {
  const reader = new TextLines();
  reader.push(Buffer.from("password\n\xff\xfe", "latin1"));
  expect(reader.next()).toBe("password");
  expect([...reader.rest([Uint8Array.of(0x80)])]).toEqual([0xff, 0xfe, 0x80]);
});

test("an empty file and an empty last line are no lines", () => {
  expect(decodeTextFile(new Uint8Array(0))).toBe("");
  expect(linesIn(new Uint8Array(0), 1)).toEqual([]);
  expect(linesIn(Buffer.from("a\n"), 1)).toEqual(["a"]);
});
