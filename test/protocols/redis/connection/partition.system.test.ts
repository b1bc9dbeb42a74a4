// Listen-only clients would not notice that their member is partitioned.

import { expect, it, onTestFinished, vi } from "vitest";
import { type MemberId, must, noMember, utf8 } from "../../../../src/base/index.ts";
import { connect } from "../../../../src/client/transport/index.ts";
import { PartitionDetector } from "../../../../src/protocols/redis/tracking/partition-detector.ts";
import { startTestCluster, type TestMember } from "../../../../src/testing/index.ts";
import { RawClient, talk } from "../support/front-end-world.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

const patience = { timeout: 20_000 };
const portOf = ({ clientUrl }: TestMember): number => Number(new URL(clientUrl).port);

async function clientOf(member: TestMember, pushes: Value[] = []): Promise<Resp3Client> {
  const client = await Resp3Client.connect(portOf(member), (push) => pushes.push(push));
  onTestFinished(() => client.close());
  return client;
}

async function subscriberOf(member: TestMember, channel: string): Promise<RawClient> {
  const client = new RawClient(portOf(member));
  onTestFinished(() => void client.socket.destroy());
  const words = `$9\r\nsubscribe\r\n$${channel.length}\r\n${channel}\r\n`;
  const answer = `*3\r\n${words}:1\r\n`;
  expect(await client.send(`*2\r\n${words}`).reads(answer)).toBe(answer);
  return client;
}

it("a member that is cut off has its clients empty their caches", async () => {
  await using cluster = await startTestCluster(3);
  const leader = await cluster.leader();
  const pushes: Value[] = [];
  const client = await clientOf(leader, pushes);
  await client.send("CLIENT TRACKING ON");
  await client.send("GET flag");
  await cluster.isolate(leader);
  await expect.poll(() => pushes[0], patience).toEqual(["invalidate", null]);
}, 30_000);

it("caches outlast an election, but not a longer loss of contact", () => {
  const handle = { standing: { leader: noMember }, isStalled: false };
  const due: (() => void)[] = [];
  const after = (_: number, look: () => void) => {
    due.push(look);
    return { cancel: () => void due.pop() };
  };
  const onIsolated = vi.fn<() => void>();
  const watch = new PartitionDetector(handle, { after }, onIsolated);
  // A second each: with a Leader, with None, or Stalled.
  const told = "NNLNNNNNLSSL".split("").map((state) => {
    handle.standing.leader = state === "N" ? noMember : (1n as MemberId);
    handle.isStalled = state === "S";
    onIsolated.mockClear();
    must(due.pop())();
    return onIsolated.mock.calls.length;
  });
  expect(told.join("")).toBe("000001110110");
  watch.stop();
  expect(due).toEqual([]);
});

it("subscribers are disconnected if their member skips messages, not if it is only late", async () => {
  await using cluster = await startTestCluster(3, { electionTimeoutMs: 1_500 });
  const leader = await cluster.leader();
  const follower = must(cluster.members.find((each) => each !== leader));
  const writer = await clientOf(leader);
  const subscriber = await subscriberOf(follower, "news");
  const redirected = await subscriberOf(follower, "__redis__:invalidate");

  await cluster.isolate(follower);
  expect(await writer.send("PUBLISH news late")).toBeTypeOf("number");
  cluster.heal();
  const message = "*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$4\r\nlate\r\n";
  expect(await subscriber.reads(message)).toBe(message);

  await cluster.isolate(follower);
  await writer.send("PUBLISH other skipped");
  // More entries than a leader keeps of its log.
  await using filler = connect({ endpoints: [leader.clientUrl] });
  for (let round = 0; round < 60; round++) {
    await Promise.all(Array.from({ length: 200 }, () => filler.put({ key: utf8("key") })));
  }
  cluster.heal();
  await expect.poll(() => subscriber.socket.readableEnded, patience).toBe(true);
  await talk(redirected, [["PING", "*2\r\n$4\r\npong\r\n$0\r\n"]]);
}, 60_000);
