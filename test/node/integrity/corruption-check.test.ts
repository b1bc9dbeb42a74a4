// Log messages of the corruption check across members.

import { expect, test } from "vitest";
import { CorruptionCheck } from "../../../src/node/integrity/corruption-check.ts";

test.each([
  [0, "too few"],
  [1, "too few"],
  [2, "they agree"],
])("with the hashes of %i members: %s", async (count, words) => {
  const ids = [1n, 2n, 3n];
  const node = { isLeader: () => true, members: () => ids };
  const compare = () => Promise.resolve(ids.slice(0, count).map((id) => ({ id, hash: 7 })));
  const store = {
    isUsed: () => true,
    progress: () => 1,
    nextRevision: () => 1,
    hashes: { compare },
  };
  const message = await new Promise((resolve) => {
    const logger = { info: (_fields: unknown, text: string) => resolve(text) };
    const config = { everyMs: 1, afterCompactionMs: 0 };
    const check = new CorruptionCheck(node as never, store as never, config, logger as never);
    check.tick(0);
    check.tick(1);
  });
  expect(message).toContain(words);
});
