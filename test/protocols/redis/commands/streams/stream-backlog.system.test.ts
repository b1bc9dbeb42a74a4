// Consumers catch up with a backlog that is too much for one command.

import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import {
  startTestCluster,
  type TestCluster,
  type TestMember,
} from "../../../../../src/testing/index.ts";
import { limitRecords, type RecordLimit } from "../../support/lowered-records.ts";
import { Resp3Client } from "../../support/resp3-client.ts";

const backlog = 5_500;
const ids = Array.from({ length: backlog }, (_, at) => `${at + 1}-0`);
let cluster: TestCluster;
let limit: RecordLimit;

async function connect(index: number): Promise<Resp3Client> {
  const { clientUrl } = cluster.members[index] as TestMember;
  return Resp3Client.connect(Number(new URL(clientUrl).port));
}

async function clientOf(index: number, ...preparations: readonly string[]): Promise<Resp3Client> {
  const client = await connect(index);
  onTestFinished(() => client.close());
  for (const line of preparations) {
    await client.send(line);
  }
  return client;
}

function idsIn(reply: unknown): string[] {
  return JSON.stringify(reply).match(/\d+-0/g) ?? [];
}

beforeAll(async () => {
  // A lower limit, which delivering 4,000 entries still keeps, and claiming them does not.
  limit = limitRecords(40_000);
  cluster = await startTestCluster(3);
  const client = await connect(0);
  await client.send(`EVAL for\ti=1,${backlog}\tdo\tredis.call('xadd','x',i,'f','v')end 0`);
  client.close();
});

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  limit[Symbol.dispose]();
});

it.each([
  [0, "c"],
  [1, "c COUNT 1000000"],
  [2, "c BLOCK 0"],
  [3, "c MAXCOUNT 1000000 MAXSIZE 1000000000"],
])("delivers each entry once in group %i to %s", async (index, reader) => {
  const client = await clientOf(index % 3, `XGROUP CREATE x g${index} 0`);
  const line = `XREADGROUP GROUP g${index} ${reader} STREAMS x >`;
  const replies = await Promise.all([client.send(line), client.send(line)]);
  expect(replies.map(idsIn)).toEqual([ids.slice(0, 4_000), ids.slice(4_000)]);
});

it("serves all that wait when their group is set back", async () => {
  const operator = await clientOf(0, "XGROUP CREATE x waiting $");
  const replies = [1, 2].map(async (index) =>
    (await clientOf(index)).send(`XREADGROUP GROUP waiting c${index} BLOCK 0 STREAMS x >`),
  );
  await expect
    .poll(() => operator.send("XINFO CONSUMERS x waiting"), { timeout: 10_000 })
    .toHaveLength(2);
  await operator.send("XGROUP SETID x waiting 0");
  expect(idsIn(await Promise.all(replies)).sort()).toEqual(ids.toSorted());
});

it("repeats and hands over what a consumer has left pending", async () => {
  const read = "XREADGROUP GROUP left c COUNT 3000 STREAMS x >";
  const client = await clientOf(1, "XGROUP CREATE x left 0", read, read);
  // A delivery at the time of the last one costs less.
  await expect
    .poll(() => client.send(`XCLAIM x left c 1 ${backlog} IDLE 1 JUSTID`), { timeout: 10_000 })
    .toHaveLength(1);
  const history = await client.send("XREADGROUP GROUP left c STREAMS x 0");
  expect(idsIn(history)).toEqual(ids.slice(0, 4_000));
  const [cursor, ...claimed] = idsIn(await client.send("XAUTOCLAIM x left d 0 0 COUNT 1000000"));
  expect([cursor, claimed]).toEqual([ids[claimed.length], ids.slice(0, claimed.length)]);
  // It is atomic, so too much is refused.
  expect(await client.send("XGROUP DELCONSUMER x left c")).toMatch(/^ERR too many elements/);
  expect(await client.send("XGROUP DELCONSUMER x left d")).toBe(claimed.length);
  expect(await client.send("XPENDING x left")).toContain(backlog - claimed.length);
});

it("refuses in a transaction, and delivers nothing", async () => {
  const read = "XREADGROUP GROUP whole c STREAMS x >";
  const client = await clientOf(0, "XGROUP CREATE x whole 0", "MULTI", read);
  expect(await client.send("EXEC")).toMatch(/^EXECABORT .* too many elements/);
  expect(await client.send("XPENDING x whole - + 1")).toEqual([]);
});
