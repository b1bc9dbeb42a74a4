// Scripts and transactions on a million elements, through a connection.

import { afterAll, beforeAll, expect, test } from "vitest";
import { ClusterProcesses, type MemberProcess } from "../../../support/processes.ts";
import { encodeLines } from "../compare/connection.ts";
import { RawClient } from "../support/front-end-world.ts";

const million = 1_000_000;
const timeout = 300_000;
let cluster: ClusterProcesses;
let client: RawClient;
const ask = (...words: string[]) => client.send(encodeLines([words])).line();

beforeAll(async () => {
  cluster = await ClusterProcesses.start(1);
  client = new RawClient((cluster.members[0] as MemberProcess).options.clientPort);
});

afterAll(async () => {
  client?.socket.destroy();
  await cluster?.[Symbol.asyncDispose]();
});

test("a transaction of a million commands succeeds", { timeout }, async () => {
  const pushes = Array.from({ length: million }, (_, at) => ["RPUSH", "jobs", `job:${at}`]);
  client.send(encodeLines([["MULTI"], ...pushes, ["EXEC"]]));
  const sizes = pushes.map((_, at) => `:${at + 1}\r\n`).join("");
  const replies = `+OK\r\n${"+QUEUED\r\n".repeat(million)}*${million}\r\n${sizes}`;
  expect((await client.reads(replies)) === replies).toBe(true);
});

test("so does a script that takes them all", { timeout }, async () => {
  const moving = `for at, job in ipairs(redis.call('LRANGE', 'jobs', 0, -1)) do
    redis.call('HSET', 'done', job, at)
  end
  return redis.call('DEL', 'jobs')`;
  expect([await ask("EVAL", moving, "0"), await ask("HLEN", "done")]).toEqual([
    ":1",
    `:${million}`,
  ]);
});

test("one that lists them eleven times changes nothing", { timeout }, async () => {
  const tooMany = "redis.call('DEL', 'other') for i = 1, 11 do redis.call('HKEYS', 'done') end";
  expect(await ask("SET", "other", "1")).toBe("+OK");
  expect(await ask("EVAL", tooMany, "0")).toMatch(/^-ERR too many elements/);
  expect(await ask("EXISTS", "other")).toBe(":1");
});
