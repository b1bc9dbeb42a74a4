import { expect, it } from "vitest";
import {
  commonLength,
  compareBytes,
  equalBytes,
  newBytes,
  partOf,
  prefixEnd,
} from "../../src/base/index.ts";

it("all keys with a prefix end before the least key above them", () => {
  const end = (...prefix: number[]): number[] | undefined => {
    const bytes = prefixEnd(Buffer.from(prefix));
    return bytes && [...bytes];
  };
  expect(end(0x61, 0x2f)).toEqual([0x61, 0x30]);
  expect(end(0x61, 0xff)).toEqual([0x62]);
  expect([end(0xff), end()]).toEqual([undefined, undefined]);
  // The prefix stays as it is.
  const prefix = Buffer.from("a/");
  prefixEnd(prefix);
  expect(prefix.toString()).toBe("a/");
});

it("takes parts of short arrays, of long ones and of views", () => {
  const bytes = Uint8Array.from({ length: 200 }, (_, at) => at);
  for (const source of [bytes, bytes.slice(0, 40), bytes.subarray(30, 60), new Uint8Array()]) {
    for (const [start, end] of [[0], [3], [3, 9], [9, 9], [2, 500], [source.length]] as const) {
      expect(partOf(source, start, end)).toEqual(source.slice(start, end));
    }
  }
});

it("gives each its own zeros", () => {
  const pieces = Array.from({ length: 300 }, (_, at) => newBytes(at * 5));
  pieces.forEach((piece, at) => {
    expect(piece.length).toBe(at * 5);
    expect(piece.every((byte) => byte === 0)).toBe(true);
    piece.fill(at);
  });
  expect(pieces.every((piece, at) => piece.every((byte) => byte === (at & 0xff)))).toBe(true);
});

it.each([255, 256, 301])("finds the first difference among %i bytes, wherever it is", (length) => {
  // Views at odd addresses, with other bytes around them.
  const viewAt = (offset: number): Uint8Array =>
    new Uint8Array(length + 16)
      .fill(offset)
      .subarray(offset, offset + length)
      .fill(0x80);
  const [one, other] = [viewAt(1), viewAt(6)];
  const compared = () => [
    commonLength(one, other),
    Math.sign(compareBytes(one, other)),
    equalBytes(one, other),
  ];
  expect(compared()).toEqual([length, 0, true]);
  expect(compareBytes(one.subarray(1), other)).toBeLessThan(0);
  for (let at = length - 1; at >= 0; at--) {
    other[at] = at % 2 === 0 ? 0x81 : 0x7f;
    expect(compared()).toEqual([at, at % 2 === 0 ? -1 : 1, false]);
  }
});
