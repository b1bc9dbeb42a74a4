// KEYS on a large database leaves the member to others between its steps.

import { beforeAll, expect, it } from "vitest";
import { nobody } from "../../src/base/index.ts";
import { listedAtOnceMax } from "../../src/redis/keys-in-steps.ts";
import { plain } from "./command-world.ts";
import { commandOf, RedisCluster } from "./redis-cluster.ts";

const keys = Array.from({ length: listedAtOnceMax + 1_000 }, (_, at) => `key${at}`);
let redis: RedisCluster;

beforeAll(async () => {
  const sizes = { pageSizeBytesMax: 8_192, blockSizeBytesTarget: 8_192, groupPagesMax: 128 };
  redis = await RedisCluster.start(1, { ...sizes, memoryBudgetBytes: 1 << 28 });
  for (let at = 0; at < keys.length; at += 10_000) {
    const pairs = keys.slice(at, at + 10_000).map((key) => `${key} v`);
    await redis.run(redis.cluster.leader, `MSET ${pairs.join(" ")}`);
  }
}, 120_000);

function sorted(reply: unknown): string[] {
  return (reply as string[]).toSorted();
}

it("lists each key once, and answers others meanwhile", async () => {
  const ended: string[] = [];
  const [all] = await redis.on(redis.cluster.leader, async (data) => {
    const send = async (line: string): Promise<unknown> => {
      const replies = await data.run(nobody, [commandOf(line)]);
      ended.push(line);
      return replies.map(plain)[0];
    };
    return Promise.all([send("KEYS key*"), send("KEYS key1"), send("GET key2")]);
  });
  expect(ended.at(-1)).toBe("KEYS key*");
  expect(sorted(all).join(" ") === sorted(keys).join(" ")).toBe(true);
});

it("answers a pipeline in order", async () => {
  const replies = await redis.on(redis.cluster.leader, async (data) => {
    const commands = ["GET key1", "KEYS key9999?", "KEYS other*", "DBSIZE"].map(commandOf);
    const all: unknown[] = [];
    while (all.length < commands.length) {
      all.push(...(await data.run(nobody, commands.slice(all.length), undefined, 10)).map(plain));
    }
    return all;
  });
  const [value, found, ...rest] = replies;
  expect([value, sorted(found), ...rest]).toEqual([
    "v",
    keys.slice(99_990, 100_000),
    [],
    keys.length,
  ]);
});
