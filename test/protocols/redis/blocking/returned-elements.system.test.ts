// Elements popped for a departed client during an outage return to their key.

import { expect, it } from "vitest";
import { nobody } from "../../../../src/base/index.ts";
import { BlockedClients } from "../../../../src/protocols/redis/blocking/blocked-clients.ts";
import type { Wait } from "../../../../src/protocols/redis/commands/command.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import { createExecutor } from "../../../../src/protocols/redis/index.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import { healthyLink } from "../../../sim/devices/network.ts";
import type { SimMember } from "../../../sim/member.ts";
import type { SimProcess } from "../../../sim/process.ts";
import { plain, type Plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const outageMs = 60_000;
const timedOut = expect.stringContaining("timed out");
const list = ["RPUSH k 1 2 3 4 5 6 7", "LRANGE k 0 -1"] as const;
const sortedSet = ["ZADD k 1 a 2.5 b 3 c 4 d", "ZRANGE k 0 -1 WITHSCORES"] as const;

/** Three clients of a follower are about to send `line`. */
async function start([fill, show]: readonly [string, string], line: string) {
  const redis = await RedisCluster.start(3, { catchUpEntries: 1_000 });
  const { cluster } = redis;
  const follower = cluster.world.members.find((each) => each !== cluster.leader) as SimMember;
  const process = follower.process as SimProcess;
  const data = createExecutor(follower.node as never, redis.rng, process.clock, scriptRuntime);
  const blocked = new BlockedClients(data, process.clock);
  const content = async (): Promise<unknown> => (await redis.run(cluster.leader, show))[0];
  await redis.run(follower, fill);
  const before = await content();
  const command = commandOf(line);
  const wait = commands.get(command.name)?.waits?.(command.args) as Wait;
  const clients = [1, 2, 3].map(() => ({ caller: nobody }));
  const replies: Plain[] = [];
  process.run(() => {
    for (const client of clients) {
      void blocked.run(client, command, wait).then((reply) => replies.push(plain(reply ?? null)));
    }
  });
  return {
    ...{ redis, follower, before, replies, content },
    /** The commands reach the leader, and the follower does not hear of their outcome. */
    deafen(): void {
      cluster.world.network.setFault(cluster.leader.id, follower.id, { ...healthyLink, cut: true });
    },
    /** The follower is cut off once it has executed the commands. */
    disconnect(): void {
      process.run(() => clients.forEach((client) => blocked.lose(client)));
      const stop = data.changes.subscribe(() => {
        cluster.setCut(follower, true);
        stop();
      });
    },
    async endOutage(): Promise<void> {
      await cluster.run(outageMs);
      expect(await content()).not.toEqual(before);
      cluster.setCut(follower, false);
      await cluster.run(15_000);
    },
  };
}

const pops = [
  ["BLPOP k 0", list],
  ["BRPOP none k 2", list],
  ["BLMPOP 0 1 k LEFT COUNT 2", list],
  ["BLMPOP 0 1 k RIGHT COUNT 3", list],
  ["BZPOPMIN k 0", sortedSet],
  ["BZPOPMAX k 0", sortedSet],
  ["BZMPOP 0 1 k MAX COUNT 2", sortedSet],
] as const;

it.each(pops)("%s loses nothing when it times out", async (line, kind) => {
  const { deafen, endOutage, replies, content, before } = await start(kind, line);
  deafen();
  await endOutage();
  expect(replies).toEqual([timedOut, timedOut, timedOut]);
  expect(await content()).toEqual(before);
});

it.each(pops)("%s of a client that is gone is undone after an outage", async (line, kind) => {
  const { disconnect, endOutage, content, before } = await start(kind, line);
  disconnect();
  await endOutage();
  expect(await content()).toEqual(before);
});

it("leaves what BLMOVE has moved where its client will look after a timeout", async () => {
  const { redis, follower, deafen, endOutage, replies } = await start(
    list,
    "BLMOVE k l LEFT RIGHT 0",
  );
  deafen();
  await endOutage();
  expect(replies).toEqual([timedOut, timedOut, timedOut]);
  expect(await redis.run(follower, "LRANGE l 0 -1", "LLEN k")).toEqual([["1", "2", "3"], 4]);
});
