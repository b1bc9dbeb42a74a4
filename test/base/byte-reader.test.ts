// The shared reader, writer and varints.

import { expect, it } from "vitest";
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  readVarints,
  varintLength,
  varints,
} from "../../src/base/index.ts";

it("writes varints of every length, and reads them back", () => {
  const powers = Array.from({ length: 53 }, (_, bits) => 2 ** bits);
  const values = [...powers.flatMap((power) => [power - 1, power]), Number.MAX_SAFE_INTEGER];
  const reader = new ByteReader(varints(...values));
  expect(values.map(() => reader.varint())).toEqual(values);
  expect(readVarints(varints(...values))).toEqual(values);
  expect([0, 127, 128, 2 ** 49 - 1, 2 ** 49].map(varintLength)).toEqual([1, 1, 2, 7, 8]);
  expect([...varints(300)]).toEqual([0xac, 0x02]);
});

it("passes the whole of a padded varint", () => {
  const reader = new ByteReader(Uint8Array.of(0x81, 0x80, 0x00, 7));
  expect([reader.varint(), reader.byte()]).toEqual([1, 7]);
});

it("reads numbers in both byte orders", () => {
  const writer = new ByteWriter();
  writer.integer(2 ** 40 + 1, 8, false);
  writer.integer(2n ** 64n - 2n, 8, false);
  writer.integer(0x01_0203, 3, true);
  writer.integer(-5, 2, true);
  writer.float(-0.1, 8, true);
  const reader = new ByteReader(writer.written);
  const read = [
    reader.u64(),
    reader.bigU64(),
    reader.unsigned(3),
    reader.signed(2),
    reader.double(),
  ];
  expect(read).toEqual([2 ** 40 + 1, 2n ** 64n - 2n, 0x01_0203, -5n, -0.1]);
  expect(reader.left).toBe(0);
});

it.each(["u32", "u64", "varint", "end"] as const)("%s throws the caller's error", (method) => {
  const reader = new ByteReader(Uint8Array.of(0x80, 0x80), DecodeError);
  expect(() => reader[method]()).toThrow(DecodeError);
});
