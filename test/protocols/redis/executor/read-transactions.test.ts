// A transaction of some kilobytes can read the same large value thousands of times.

import { expect, it, onTestFinished, vi } from "vitest";
import { nobody } from "../../../../src/base/index.ts";
import { exhausted, tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import type { DataCommand } from "../../../../src/protocols/redis/index.ts";
import { ErrorReply, type Reply } from "../../../../src/protocols/redis/resp/reply.ts";
import { FrontEndWorld, talk } from "../support/front-end-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const times = (count: number, line: string): DataCommand[] =>
  new Array(count).fill(commandOf(line));
const omitted = "-ERR too much work for one transaction: this report was left out";
const errorsOf = (replies: readonly Reply[] = []) =>
  replies.map((reply) => (reply instanceof ErrorReply ? reply : undefined));

async function clusterWith(...lines: string[]): Promise<RedisCluster> {
  const redis = await RedisCluster.start(1);
  await redis.run(redis.cluster.leader, ...lines);
  return redis;
}

it("ends after 800 MB, by itself and within a pipeline", async () => {
  const redis = await clusterWith("SETRANGE big 8000000 x");
  const { leader } = redis.cluster;
  const commands = times(102, "GET big");
  const joined = commands.map(
    (each, at): DataCommand => ({ ...each, inTransaction: at === 0 ? "first" : "further" }),
  );
  await expect(
    redis.on(leader, (data) => data.transactions.exec(nobody, commands, [])),
  ).rejects.toThrow(/^EXECABORT .* too much work/);
  const errors = errorsOf(
    await redis.on(leader, (data) => data.commands.run(nobody, joined, undefined, 5)),
  );
  expect([errors[97], errors[101]]).toEqual([undefined, exhausted]);
});

it("counts the work of scripts", async () => {
  const redis = await clusterWith("SET a 1");
  const commands = times(4, "EVAL_RO repeat\nuntil(nil) 0");
  const replies = await redis.on(redis.cluster.leader, (data) =>
    data.commands.run(nobody, commands),
  );
  expect(errorsOf(replies).indexOf(exhausted)).toBe(2);
});

it("shares one budget among its long reads", async () => {
  const value = "x".repeat(100_000);
  const redis = await clusterWith(...new Array<string>(10).fill(`RPUSH l ${value}`));
  const replies = await redis.on(redis.cluster.leader, (data) => {
    data.options.elementsAtOnceMax = 1;
    return data.commands.run(nobody, times(5_000, "LPOS l none"));
  });
  expect([...new Set(errorsOf(replies))]).toEqual([undefined, tooLarge, exhausted]);
});

it("does not take a pipeline with a refused command for one", async () => {
  const redis = await clusterWith("SETRANGE big 20000000 x");
  const refused = commandOf("SET a 1");
  const replies = await redis.on(redis.cluster.leader, (data) => {
    data.options.followersMin = 1;
    return data.commands.run(nobody, [refused, ...times(60, "GET big"), refused], undefined, 5);
  });
  expect(errorsOf(replies).map((error) => error?.message.split(" ")[0])).toEqual([
    "NOREPLICAS",
    undefined,
  ]);
});

it("bounds the replies of commands that are not on data", async () => {
  await using world = await FrontEndWorld.open();
  const count = 8_400;
  const client = await talk(world.connect(), [
    [`CLIENT SETNAME ${"n".repeat(4_000)}`, "+OK;"],
    [`MULTI;${"CLIENT GETNAME;".repeat(count)}EXEC`, `+OK;${"+QUEUED;".repeat(count)}*${count};`],
  ]);
  let answered = 0;
  for (; answered < count && (await client.line()) === "$4000"; answered++) {
    await client.line();
  }
  expect(answered).toBe(8_339);
  expect(await client.line()).toBe(omitted);
});

it("bounds the time for which these hold the member", async () => {
  await using world = await FrontEndWorld.open();
  const client = await talk(world.connect(), [
    ["MULTI;PING;ROLE;PING", "+OK;+QUEUED;+QUEUED;+QUEUED;"],
  ]);
  let nowMs = performance.now();
  const clock = vi.spyOn(performance, "now").mockImplementation(() => (nowMs += 3_000));
  onTestFinished(() => clock.mockRestore());
  await talk(client, [["EXEC", `*3;+PONG;${omitted};+PONG;`]]);
});
