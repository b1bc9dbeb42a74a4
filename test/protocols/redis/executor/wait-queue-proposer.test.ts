// After which failures the removal of a client from a wait queue is proposed again.

import { expect, it, vi } from "vitest";
import { type Clock, QuorateError } from "../../../../src/base/index.ts";
import { WaitQueueProposer } from "../../../../src/protocols/redis/executor/wait-queue-proposer.ts";
import { RedisPlace } from "../../../../src/wire/index.ts";

it.each([
  ["timeout", 1],
  ["stopped", 0],
  ["requestTooLarge", 0],
] as const)("after %s, plans %i retries", async (code, tries) => {
  const after = vi.fn<Clock["after"]>();
  const failed = Promise.reject(new QuorateError(code));
  const left = new WaitQueueProposer(
    { soon: (run) => run(), after },
    () => "1.1",
    () => failed,
  );
  left.leave([RedisPlace.create()]);
  await expect(failed).rejects.toThrow(QuorateError);
  expect(after).toHaveBeenCalledTimes(tries);
});
