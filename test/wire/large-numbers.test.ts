// A number beyond 2^53 - 1 must never make an entry of the log that no member can decode.

import { expect, test } from "vitest";
import { MemcachedCommand, ResponseHeader } from "../../src/wire/index.ts";

test.each([2 ** 53, 2 ** 63, 2 ** 64, 1e300])("%d is written as the largest counter", (value) => {
  const bytes = ResponseHeader.encode(ResponseHeader.create({ raftTerm: value }));
  expect(ResponseHeader.decode(bytes).raftTerm).toBe(Number.MAX_SAFE_INTEGER);
});

test.each(["388080808080808010", "3880808080808080808001"])(
  "the cas in %s, which an earlier version has logged, is none that a key has",
  (hex) => {
    const { cas } = MemcachedCommand.decode(Buffer.from(hex, "hex"));
    expect(Math.abs(cas)).toBe(Number.MAX_SAFE_INTEGER);
  },
);
