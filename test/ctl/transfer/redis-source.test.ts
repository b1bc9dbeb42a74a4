// How import asks a server for its values.

import { expect, test } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import type { RedisConnection } from "../../../src/ctl/transfer/redis/redis-connection.ts";
import type { RedisReply } from "../../../src/ctl/transfer/redis/redis-replies.ts";
import { RedisServerKeys } from "../../../src/ctl/transfer/redis/redis-source.ts";

const keyCount = 300;

/** The number of DUMP commands in each pipeline, where all values have the same size. */
async function dumpsAtOnce(valueBytes: number): Promise<number[]> {
  const value = new Uint8Array(valueBytes);
  const replies: Record<string, RedisReply> = {
    SCAN: [utf8("0"), Array.from({ length: keyCount }, (_, at) => utf8(`key ${at}`))],
    TIME: [utf8("1"), utf8("0")],
    DUMP: value,
  };
  const replyTo = ([name]: readonly unknown[]): RedisReply => replies[name as string] ?? -1;
  const counts: number[] = [];
  const server: Pick<RedisConnection, "run" | "runAll"> = {
    run: (words) => Promise.resolve(replyTo(words)),
    runAll: (commands) => {
      counts.push(commands.filter(([name]) => name === "DUMP").length);
      return Promise.resolve(commands.map(replyTo));
    },
  };
  const names = new Set<string>();
  const { signal } = new AbortController();
  const source = new RedisServerKeys(server as RedisConnection, "server", signal);
  for await (const { key } of source.keys(0)) {
    names.add(String(key));
  }
  expect(names.size).toBe(keyCount);
  return counts;
}

test("small values come many at a time, and large ones few", async () => {
  expect((await dumpsAtOnce(100)).length).toBeLessThan(12);
  expect(Math.max(...(await dumpsAtOnce(1024 * 1024)))).toBe(8);
  expect(Math.max(...(await dumpsAtOnce(10_000_000)))).toBe(1);
});
