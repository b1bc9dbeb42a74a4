// Several elements wake several clients at once, but no more than can get one: attempts are writes.

import { expect, it, onTestFinished, vi } from "vitest";
import { WaitQueues } from "../../../../src/protocols/redis/commands/blocking/wait-queues.ts";
import { startThree, BlockingCluster } from "./blocking-cluster.ts";

const names = "abcdefgh".split("");

/** Who was served, and with which of the elements. */
function servedOf({ served }: BlockingCluster): string[] {
  return served.map((each) => `${each[0]} ${each.match(/v\d/g)?.join(" ")}`);
}

/** In `line`, "@" is the name of the client. A try that finds nothing joins its line again. */
async function waitingFor(line: string) {
  const world = await BlockingCluster.start(1);
  const { leader } = world.redis.cluster;
  await world.run(leader, "XGROUP CREATE s g 0 MKSTREAM");
  for (const name of names) {
    await world.wait(leader, name, line.replace("@", name));
  }
  const vainTries = vi.spyOn(WaitQueues.prototype, "join");
  const entries = vi.spyOn(WaitQueues.prototype, "changes");
  onTestFinished(() => void vi.restoreAllMocks());
  return { world, leader, vainTries, entries, served: () => servedOf(world) };
}

const linesOf = (line: string): string[] => "12345".split("").map((at) => line.replaceAll("#", at));
const readOf = (options: string): string => `XREADGROUP GROUP g @ ${options} STREAMS s >`;
const oneEach = ["a v1", "b v2", "c v3", "d v4", "e v5"];
const twoEach = ["a v1 v2", "b v3 v4", "c v5"];

const queues = [
  ["BLPOP k 0", "RPUSH k v#", oneEach],
  ["BLMPOP 0 1 k LEFT COUNT 2", "RPUSH k v#", twoEach],
  ["BZPOPMIN k 0", "ZADD k # v#", oneEach],
  [readOf("COUNT 1 BLOCK 0"), "XADD s * f v#", oneEach],
  [readOf("COUNT 2 BLOCK 0"), "XADD s * f v#", twoEach],
  [readOf("BLOCK 0"), "XADD s * f v#", ["a v1 v2 v3 v4 v5"]],
] as const;

it.each(queues)("serves %s in the entry of a pipeline", async (waiting, adding, expected) => {
  const { world, leader, vainTries, entries, served } = await waitingFor(waiting);
  await world.push(leader, ...linesOf(adding));
  expect(served()).toEqual(expected);
  expect(entries).toHaveBeenCalledTimes(1);
  expect(vainTries).not.toHaveBeenCalled();
});

it.each(queues)("serves %s in the entry that several producers share", async (waiting, adding) => {
  const { world, leader, vainTries, entries, served } = await waitingFor(waiting);
  await world.pushAll(
    leader,
    linesOf(adding).map((line) => [line]),
  );
  expect(served()).toEqual(oneEach);
  expect(entries).toHaveBeenCalledTimes(1);
  expect(vainTries).not.toHaveBeenCalled();
});

it.each(queues)(
  "serves %s in two steps if elements come unforeseen",
  async (waiting, adding, expected) => {
    const { world, leader, vainTries, entries, served } = await waitingFor(waiting);
    await world.run(leader, ...linesOf(adding));
    expect(served()).toEqual(expected);
    expect(entries.mock.calls.length).toBeLessThanOrEqual(2);
    expect(vainTries).not.toHaveBeenCalled();
  },
);

it("hands over all members of one ZADD in its entry", async () => {
  const { world, leader, entries, served } = await waitingFor("BZPOPMIN k 0");
  await world.push(leader, `ZADD k NX ${linesOf("# v#").join(" ")}`);
  expect(served()).toEqual(oneEach);
  expect(entries).toHaveBeenCalledTimes(1);
});

it("does not wake all that wait to rotate an empty list when another one comes", async () => {
  const rotating = "BLMOVE k k LEFT RIGHT 0";
  const { world, leader, vainTries } = await waitingFor(rotating);
  await world.wait(leader, "z", rotating);
  expect(vainTries.mock.calls.length).toBeLessThanOrEqual(2);
});

it.each(queues)("serves %s in order over several members", async (waiting, adding, expected) => {
  const { world, leader, first, second } = await startThree();
  await world.run(leader, "XGROUP CREATE s g 0 MKSTREAM");
  for (const [at, member] of [leader, first, leader, leader, second, leader].entries()) {
    const name = names[at] as string;
    await world.wait(member, name, waiting.replace("@", name));
  }
  await world.push(leader, ...linesOf(adding));
  expect(servedOf(world)).toEqual(expected);
});
