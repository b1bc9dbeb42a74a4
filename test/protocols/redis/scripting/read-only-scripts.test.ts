// Clients send the text of a script once, and then its hash; also of one that only reads.

import { createHash } from "node:crypto";
import { expect, it, vi } from "vitest";
import { nobody, QuorateError, utf8 } from "../../../../src/base/index.ts";
import type { QuorateNode } from "../../../../src/node/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const sha1Of = (text: string): string => createHash("sha1").update(text).digest("hex");
const textThenHash = (value: number): [string, string] => [
  `EVAL_RO return(${value}) 0`,
  `EVALSHA_RO ${sha1Of(`return(${value})`)} 0`,
];

it("is known to all members once it has run", async () => {
  const redis = await RedisCluster.start(3);
  const { members } = redis.cluster.world;
  await redis.cluster.run(500);
  for (const [at, member] of members.entries()) {
    const text = `#!lua flags=no-writes\nreturn ${at}`;
    const flagged = { ...commandOf("EVAL"), args: [text, "0"].map(utf8) };
    await redis.on(member, (data) => data.commands.run(nobody, [flagged]));
    const [byText, byHash] = textThenHash(at);
    await redis.run(member, byText);
    for (const other of members) {
      expect(await redis.run(other, byHash, `EVALSHA ${sha1Of(text)} 0`)).toEqual([at, at]);
    }
  }
});

it("is known to the next command of a pipeline or transaction", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  expect(await redis.run(leader, ...textThenHash(1))).toEqual([1, 1]);
  expect(await redis.run(leader, "DEL none", ...textThenHash(2))).toEqual([0, 2, 2]);
  const commands = textThenHash(3).map(commandOf);
  expect(await redis.on(leader, (data) => data.transactions.exec(nobody, commands, []))).toEqual([
    3, 3,
  ]);
});

it("costs one write, and none if it does not compile", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const writes = vi.spyOn((leader.node as QuorateNode).operations, "execute");
  for (const text of ["return(1)", "return(1)", "return("]) {
    await redis.run(leader, `EVAL_RO ${text} 0`, `EVAL_RO ${text} 0`);
  }
  expect(writes).toHaveBeenCalledOnce();
});

it("is answered if it cannot be stored", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  vi.spyOn((leader.node as QuorateNode).operations, "execute").mockRejectedValue(
    new QuorateError("requestTooLarge"),
  );
  expect(await redis.run(leader, ...textThenHash(1))).toEqual([
    1,
    expect.stringMatching(/^NOSCRIPT/),
  ]);
});

it("is forgotten like others that were never loaded", () => {
  const world = new CommandWorld();
  const texts = Array.from({ length: 600 }, (_, at) => `return(${at})`);
  apply(world, { commands: texts.map((text) => commandOf(`STORESCRIPT ${text}`)) });
  const known = world.run("SCRIPT", "EXISTS", ...texts.map(sha1Of)) as number[];
  expect(known.filter(Boolean)).toHaveLength(500);
});
