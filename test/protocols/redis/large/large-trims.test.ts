// What LTRIM deletes or writes again stays in memory until it has ended.

import { expect, it } from "vitest";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { Replica } from "../replicas/replica.ts";
import { textOf } from "../support/reply-text.ts";

function listOf(count: number, sizeBytes: number): Replica {
  const replica = new Replica();
  replica.isLoadingAtOnce = true;
  const push = `redis.call('rpush', 'l', (i .. ('x'):rep(${sizeBytes})))`;
  replica.apply(["EVAL", `for i = 1, ${count} do ${push} end`, "0"]);
  return replica;
}

it("deletes large elements rather than write fewer of them again", () => {
  const replica = listOf(300, 20_000);
  expect(replica.apply("LTRIM l 0 99".split(" "), { steps: 100_000 }).reply).toBe("+OK\r\n");
  expect(replica.apply(["LLEN", "l"]).reply).toBe(":100\r\n");
});

it("counts the short ones that it deletes before it reads them", () => {
  const replica = listOf(3_000, 900);
  const line = "LTRIM l 1000 -1".split(" ");
  expect(replica.apply(line, { steps: 100_000 }).reply).toBe(textOf(tooLarge));
  expect(replica.apply(line, { steps: 200_000 }).reply).toBe("+OK\r\n");
});
