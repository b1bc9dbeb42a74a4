// Callers share connections, and connections share entries of the log. What becomes of a command
// that is too much work must not depend on those beside it, nor the other way round.

import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { newestFeatureLevel, release02Level } from "../../../../src/base/index.ts";
import { GuardedTransaction } from "../../../../src/state/apply/guarded-transaction.ts";
import { recordsMaxAt, tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { postponed } from "../../../../src/protocols/redis/commands/execution/run-commands.ts";
import {
  startTestCluster,
  type TestCluster,
  type TestMember,
} from "../../../../src/testing/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";
import { DataReadService } from "../../../../src/node/reads/data-read-service.ts";

const readRecordsMax = recordsMaxAt(newestFeatureLevel);

const filling = `RPUSH l ${Array.from({ length: 10_000 }, (_, at) => at).join(" ")}`;
const trimming = "LTRIM l 5000 -1";
const refusal = expect.stringContaining(tooLarge.message);
let cluster: TestCluster;

beforeAll(async () => {
  // A lower limit.
  const { prototype } = GuardedTransaction;
  const usual = Reflect.get(prototype, "expect");
  vi.spyOn(prototype, "expect").mockImplementation(function (
    this: GuardedTransaction,
    reads,
    writes,
  ) {
    usual.call(this, reads, reads > 4_500 && writes > 0 ? readRecordsMax : writes);
  });
  cluster = await startTestCluster(3);
});

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  vi.restoreAllMocks();
});

async function sendTogether(
  index: number,
  lines: readonly string[],
  preparations: readonly string[] = [],
): Promise<Value[]> {
  const { clientUrl } = cluster.members[index] as TestMember;
  const client = await Resp3Client.connect(Number(new URL(clientUrl).port));
  onTestFinished(() => client.close());
  for (const line of [
    "FLUSHALL",
    filling,
    ...preparations,
    `CLIENT TRACKING ${index === 2 ? "ON" : "OFF"}`,
  ]) {
    await client.send(line);
  }
  const replies: Promise<Value>[] = [];
  client.cork(() => replies.push(...lines.map((line) => client.send(line))));
  return Promise.all(replies);
}

it.each([0, 1, 2])("refuses it at its position in a pipeline, through member %i", async (at) => {
  const lines = ["INCR n", "LPOP l", trimming, "PING", "LPOP l", "INCR n", "LLEN l"];
  expect(await sendTogether(at, lines)).toEqual([1, "0", refusal, "PONG", "1", 2, 9_998]);
});

it("refuses it at the end of a pipeline", async () => {
  expect(await sendTogether(0, ["INCR n", trimming])).toEqual([1, refusal]);
});

it("takes from no client what only members of release 0.2 propose", async () => {
  const lines = ["ZREMSOMEBYSCORE z 1 1 1", "DRAFTDROP a", "EVAL redis.call('draftdrop','a') 0"];
  expect(await sendTogether(0, lines)).toEqual(lines.map(() => expect.stringMatching(/nknown/)));
});

it.each([[[trimming]], [[trimming, "INCR n"]]])("aborts a transaction with %j", async (rest) => {
  const lines = ["INCR n", "MULTI", "INCR n", ...rest, "EXEC", "LLEN l", "GET n"];
  const aborted = expect.stringMatching(/^EXECABORT .* too many elements/);
  expect((await sendTogether(0, lines)).slice(-3)).toEqual([aborted, 10_000, "1"]);
});

const lengthening = [filling, filling];

it.each([0, 1, 2])("leaves a long read among writes to member %i alone", async (at) => {
  using inSteps = vi.spyOn(DataReadService.prototype, "readInChunks");
  const read = "LRANGE l 0 -1";
  const lines = ["LSET l 0 a", read, "LSET l 0 b", "MULTI", read, "EXEC", "LSET l 0 c"];
  const replies = await sendTogether(at, lines, lengthening);
  const [first, [second]] = [replies[1], replies[5]] as [Value[], [Value[]]];
  expect([first[0], first.length, second[0], second.length]).toEqual(["a", 30_000, "b", 30_000]);
  expect(inSteps).toHaveBeenCalledTimes(2);
});

it("executes a long read within the transaction that it is part of", async () => {
  const search = "LPOS l 9999 RANK 3";
  const lines = ["MULTI", search, "LPOP l", search, "EXEC"];
  expect((await sendTogether(0, lines, lengthening)).at(-1)).toEqual([29_999, "0", 29_998]);
});

it("executes the commands beside many that are refused", async () => {
  const pops = Array.from({ length: 12 }, () => "LPOP l 5000");
  const replies = await sendTogether(0, ["INCR n", ...pops, "INCR n"]);
  expect(replies).toEqual([1, ...pops.map(() => refusal), 2]);
});

it.each([
  [false, 1n],
  [true, postponed],
])("an entry of release 0.2 with mayEndEarly %s goes on or ends", (mayEndEarly, second) => {
  const world = new CommandWorld();
  [filling, ...lengthening].forEach((line) => world.run(line));
  const request = { commands: [trimming, "INCR n"].map(commandOf), isPipeline: true, mayEndEarly };
  expect(apply(world, request, release02Level).replies).toEqual([tooLarge, second]);
  const [found] = apply(
    world,
    { commands: [commandOf("LPOS l none")], mayEndEarly },
    release02Level,
  ).replies;
  expect(found).toBe(second === postponed ? tooLarge : null);
});
