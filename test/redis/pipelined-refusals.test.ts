// Callers share connections, and connections share entries of the log. What becomes of a command
// that is too much work must not depend on those beside it, nor the other way round.

import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { GuardedTransaction } from "../../src/apply/guarded-transaction.ts";
import { tooLarge } from "../../src/redis/commands/limits.ts";
import { postponed } from "../../src/redis/commands/transaction.ts";
import { startTestCluster, type TestCluster, type TestMember } from "../../src/testing/index.ts";
import { TooMuchWork } from "../../src/types/index.ts";
import { apply } from "./apply-entry.ts";
import { CommandWorld } from "./command-world.ts";
import { commandOf } from "./redis-cluster.ts";
import { Resp3Client, type Value } from "./resp3-client.ts";

const filling = `RPUSH l ${Array.from({ length: 10_000 }, (_, at) => at).join(" ")}`;
const trimming = "LTRIM l 5000 -1";
const refusal = expect.stringContaining(tooLarge.message);
let cluster: TestCluster;

beforeAll(async () => {
  // A lower limit, which one step of a removal still keeps.
  vi.spyOn(GuardedTransaction.prototype, "expect").mockImplementation((_reads, writes) => {
    if (writes > 4_500) {
      throw new TooMuchWork("too many records");
    }
  });
  cluster = await startTestCluster(3);
});

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  vi.restoreAllMocks();
});

async function sendTogether(index: number, lines: readonly string[]): Promise<Value[]> {
  const { clientUrl } = cluster.members[index] as TestMember;
  const client = await Resp3Client.connect(Number(new URL(clientUrl).port));
  onTestFinished(() => client.close());
  for (const line of ["FLUSHALL", filling, `CLIENT TRACKING ${index === 2 ? "ON" : "OFF"}`]) {
    await client.send(line);
  }
  const replies: Promise<Value>[] = [];
  client.cork(() => replies.push(...lines.map((line) => client.send(line))));
  return Promise.all(replies);
}

it.each([0, 1, 2])("removes in steps at its place in a pipeline, through member %i", async (at) => {
  const lines = ["INCR n", "LPOP l", trimming, "PING", "LPOP l", "INCR n", "LLEN l"];
  expect(await sendTogether(at, lines)).toEqual([1, "0", "OK", "PONG", "5001", 2, 4_998]);
});

it("removes in steps at the end of a pipeline", async () => {
  expect(await sendTogether(0, ["INCR n", trimming])).toEqual([1, "OK"]);
});

it.each([
  [[trimming], [refusal]],
  [
    [trimming, "INCR n"],
    [refusal, 3],
  ],
])("refuses %j in a transaction, which it answers as a whole", async (rest, replies) => {
  const lines = ["INCR n", "MULTI", "INCR n", ...rest, "EXEC", "LLEN l"];
  expect((await sendTogether(0, lines)).slice(-2)).toEqual([[2, ...replies], 10_000]);
});

it("executes the commands beside many that are refused", async () => {
  const copies = Array.from({ length: 12 }, () => "COPY l other");
  const replies = await sendTogether(0, ["INCR n", ...copies, "INCR n"]);
  expect(replies).toEqual([1, ...copies.map(() => refusal), 2]);
});

it.each([
  [21, true, 1n],
  [22, false, 1n],
  [22, true, postponed],
])("at level %i, an entry with mayEndEarly %s goes on or ends", (level, mayEndEarly, second) => {
  const world = new CommandWorld();
  world.run(filling);
  const request = { commands: [trimming, "INCR n"].map(commandOf), isPipeline: true, mayEndEarly };
  expect(apply(world, request, level).replies).toEqual([tooLarge, second]);
});
