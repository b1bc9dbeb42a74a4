// After which failures the log is told again of a place that a client has left.

import { expect, it, vi } from "vitest";
import { type Clock, QuorateError } from "../../../../src/base/index.ts";
import { LeftPlaces } from "../../../../src/protocols/redis/blocking/left-places.ts";
import { RedisPlace } from "../../../../src/wire/index.ts";

it.each([
  ["timeout", 1],
  ["stopped", 0],
  ["requestTooLarge", 0],
] as const)("after %s, plans %i further tries", async (code, tries) => {
  const after = vi.fn<Clock["after"]>();
  const failed = Promise.reject(new QuorateError(code));
  const left = new LeftPlaces({ soon: (run) => run(), after }, () => failed);
  left.add(RedisPlace.create());
  await expect(failed).rejects.toThrow(QuorateError);
  expect(after).toHaveBeenCalledTimes(tries);
});
