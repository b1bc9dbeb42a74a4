// The memory that an unfinished value takes.

import { randomBytes } from "node:crypto";
import { expect, test } from "vitest";
import { Input } from "../../../src/protocols/memcached/protocol/input.ts";

test("a value gets its whole buffer only once it has its turn", () => {
  const value = Buffer.alloc(1_000_000, "value");
  const input = new Input();
  const bufferBytes = (): number => input.peek(1).buffer.byteLength;
  input.feed(value.subarray(0, 1_000));
  expect(input.take(value.length)).toBeUndefined();
  input.feed(value.subarray(1_000, 2_000), true);
  expect(bufferBytes()).toBe(2_000);
  input.feed(value.subarray(2_000, 3_000));
  expect(bufferBytes()).toBe(value.length);
  input.feed(value.subarray(3_000));
  expect(input.take(value.length)?.equals(value)).toBe(true);
});

test("reads fill that buffer directly, but for the last byte", () => {
  const value = randomBytes(200_000);
  const input = new Input();
  input.feed(value.subarray(0, 1_000));
  expect(input.take(value.length)).toBeUndefined();
  expect(input.fill(value.subarray(1_000), 1_000)).toBe(0);
  input.feed(value.subarray(1_000, 2_000));
  expect(input.fill(value.subarray(2_000), 60_000)).toBe(60_000);
  expect(input.fill(value.subarray(62_000), 138_000)).toBe(137_999);
  input.feed(value.subarray(199_999));
  expect(input.take(value.length)?.equals(value)).toBe(true);
});
