// What PUBLISH answers in a script. The tests of admin/ have it with subscribers.

import { expect, it, vi } from "vitest";
import { nobody, utf8 } from "../../../../src/base/index.ts";
import type { NodeHandle } from "../../../../src/node/handle.ts";
import { scriptReceivers } from "../../../../src/protocols/redis/executor/script-receivers.ts";
import { noSubscribers } from "../../../../src/protocols/redis/executor/query-answers.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

function listeners(patterns: number): Parameters<typeof scriptReceivers>[0] {
  const counts = { channels: 1, patterns, shardChannels: 0 };
  return { allNameCount: (kind) => counts[kind], allReceivers: () => 3 };
}

it("is sent with the first write of a cluster, for which the level rises", async () => {
  const redis = await RedisCluster.startUnused(3, {});
  const script = commandOf("EVAL return(redis.call('publish',ARGV[1],'x')) 0 news");
  using execute = vi.spyOn((redis.cluster.leader.node as NodeHandle).operations, "execute");
  const answers = await redis.on(redis.cluster.leader, async (data) => {
    data.scriptQueries.subscribers = { ...noSubscribers, ...listeners(0) };
    return [await data.commands.run(nobody, [script]), await data.commands.run(nobody, [script])];
  });
  expect(answers).toEqual([[3], [3]]);
  expect(execute.mock.calls[0]?.[1]).toMatchObject({ receivers: [{ count: 3 }] });
});

it("is counted once for each of the first words that a script is given", () => {
  const words = Array.from({ length: 40 }, (_, at) => `w${at}`);
  const lines = [
    "SET a b",
    `EVALSHA digits 2 ${words.join(" ")}`,
    `FCALL f 0 w0 ${"x".repeat(513)}`,
  ];
  expect(scriptReceivers(listeners(0), lines.map(commandOf))).toEqual(
    words.slice(0, 32).map((word) => ({ channel: utf8(word), isSharded: false, count: 3 })),
  );
  const countWith = (patterns: number): number =>
    scriptReceivers(listeners(patterns), lines.map(commandOf)).length;
  expect([32, 100, 5_000].map(countWith)).toEqual([32, 10, 0]);
});
