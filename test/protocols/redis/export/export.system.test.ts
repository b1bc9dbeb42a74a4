// EXPORT on a member with little memory and short steps: each value is what DUMP gave when the
// export began.

import { expect, it, onTestFinished, vi } from "vitest";
import { concatBytes, emptyBytes, nobody, utf8 } from "../../../../src/base/index.ts";
import { PinnedTree } from "../../../../src/state/records/tree-reader.ts";
import type { QuorateNode } from "../../../../src/node/index.ts";
import { exportIdleMsMax, Exports } from "../../../../src/protocols/redis/export/exports.ts";
import { RdbReader } from "../../../../src/protocols/redis/rdb/rdb-reader.ts";
import { savedKeys } from "../../../../src/protocols/redis/rdb/saved-file.ts";
import { rdbValueBytes, readRdbValue } from "../../../../src/protocols/redis/rdb/value.ts";
import type { SimProcess } from "../../../sim/process.ts";
import { changes, filling, numbers } from "../support/long-read-lines.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const client = { caller: nobody, acl: undefined };
const megabyte = 1024 * 1024;

async function open(lines: readonly string[]) {
  const redis = await RedisCluster.start(1, { memoryBudgetBytes: 100_000, stepKeysMax: 2 });
  const { leader } = redis.cluster;
  const run = (each: readonly string[]) =>
    redis.on(leader, (data) =>
      Promise.all(
        each.map(async (line) => (await data.commands.run(nobody, [commandOf(line)]))[0]),
      ),
    );
  await run(lines);
  const exports = new Exports(
    (leader.node as QuorateNode).dataReads,
    (leader.process as SimProcess).clock,
  );
  const ask = (call: () => Promise<unknown>) =>
    redis.on(leader, call) as Promise<[piece: Uint8Array, isLast: number]>;
  const begin = () => ask(() => exports.begin(client, emptyBytes));
  const next = () => ask(() => exports.next(client));
  return { redis, run, begin, next };
}

/** In one form, whichever way it was written. */
function canonical(value: Uint8Array): string {
  return Buffer.from(rdbValueBytes(readRdbValue(new RdbReader(value), 12))).toString("latin1");
}

function valuesOf(file: Uint8Array): Map<string, string> {
  let at = 0;
  const keys = savedKeys((into) => {
    const part = file.subarray(at, at + into.length);
    into.set(part);
    at += part.length;
    return part.length;
  });
  const rows = keys.map(
    ({ key, value }) => [Buffer.from(key).toString(), canonical(value as Uint8Array)] as const,
  );
  return new Map(rows);
}

/** Libraries come before all keys, so the first piece has none of these. */
const loads = ["a", "b"].map((name) => {
  const code = `#!lua name=${name}\nredis.register_function('${name}', function() end) --`;
  return { ...commandOf("FUNCTION"), args: [utf8("LOAD"), utf8(code.padEnd(0.6 * megabyte))] };
});

it("writes every value as it was at the beginning, in pieces of bounded size", async () => {
  const { redis, run, begin, next } = await open([
    ...filling,
    "SETRANGE sparse 5000000 end",
    "SETRANGE half 1500000 end",
    "COPY half plain",
    `HSET ordered ${numbers
      .slice(0, 300)
      .map((at) => `f${at} ${"v".repeat(100)}`)
      .join(" ")}`,
    ...numbers.slice(0, 12).map((at) => `RPUSH heavy ${String(at).repeat(250_000)}`),
  ]);
  for (const load of loads) {
    await redis.on(redis.cluster.leader, (data) => data.commands.run(nobody, [load]));
  }
  const [names] = (await redis.run(redis.cluster.leader, "KEYS *")) as [string[]];
  const dumps = await run(names.map((name) => `DUMP ${name}`));
  let [piece, isLast] = await begin();
  const pieces = [piece];
  await run([...changes, "SETRANGE sparse 4000000 new", "DEL plain ordered heavy", "SET new 1"]);
  while (isLast === 0) {
    await redis.cluster.run(200);
    [piece, isLast] = await next();
    pieces.push(piece);
  }
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(4 * megabyte);
  const values = valuesOf(concatBytes(pieces));
  expect([...values.keys()].sort()).toEqual(names.toSorted());
  expect(
    names.filter((name, at) => values.get(name) !== canonical(dumps[at] as Uint8Array)),
  ).toEqual([]);
}, 60_000);

it("frees the revision of a client that has stopped asking", async () => {
  const { redis, begin, next } = await open(["SETRANGE k 9000000 end"]);
  const release = vi.spyOn(PinnedTree.prototype, "release");
  onTestFinished(() => release.mockRestore());
  await begin();
  await redis.cluster.run(exportIdleMsMax - 1_000);
  await next();
  await redis.cluster.run(exportIdleMsMax - 1_000);
  expect(release).not.toHaveBeenCalled();
  await redis.cluster.run(2_000);
  expect(release).toHaveBeenCalledOnce();
  await expect(next()).rejects.toThrow("has not asked for 60 seconds");
});
