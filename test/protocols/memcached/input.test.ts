// The memory that an unfinished value takes.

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
