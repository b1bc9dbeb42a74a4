// A client that subscribes on a member that lags gets nothing that was published before.

import { expect, it, onTestFinished } from "vitest";
import { must, noMember } from "../../../../src/base/index.ts";
import {
  startTestCluster,
  type TestCluster,
  type TestMember,
} from "../../../../src/testing/index.ts";
import { connectTo, portOf } from "../../../admission/secured-cluster.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

/** Resolves when the member has read the request. */
async function subscribe(member: TestMember, line: string) {
  const pushes: (readonly Value[])[] = [];
  const client = await Resp3Client.connect(portOf(member), (push) => pushes.push(push));
  onTestFinished(() => client.close());
  void client.send(line);
  await (await connectTo(member)).send("PING");
  return { client, pushes };
}

async function cutOffFollower(cluster: TestCluster): Promise<TestMember> {
  const leader = await cluster.leader();
  const follower = must(cluster.members.find((each) => each !== leader));
  await (await connectTo(follower)).send("PUBLISH news applied");
  await cluster.isolate(follower);
  await (await connectTo(leader)).send("PUBLISH news missed");
  await expect.poll(() => follower.status().leader).toBe(noMember);
  return follower;
}

it.each(["a partition", "a restart"])("after %s it hears only what follows", async (fault) => {
  await using cluster = await startTestCluster(3);
  const follower = await cutOffFollower(cluster);
  if (fault === "a restart") {
    await follower.kill();
  }
  const started = follower.running ? undefined : follower.start();
  await expect.poll(async () => (await connectTo(follower)).isClosed).toBe(false);
  const { pushes } = await subscribe(follower, "SUBSCRIBE news");
  // Clients such as redis-py go on without the confirmation.
  const published = (await connectTo(follower)).send("PUBLISH news new");
  cluster.heal();
  await Promise.all([started, published]);
  await expect.poll(() => pushes.at(-1)).toContain("new");
  expect(pushes).toEqual([
    ["subscribe", "news", 1],
    ["message", "news", "new"],
  ]);
});

it("without a leader it is subscribed in the end, and a sentinel's client at once", async () => {
  await using cluster = await startTestCluster(3);
  const follower = await cutOffFollower(cluster);
  const gone = await subscribe(follower, "SUBSCRIBE gone");
  gone.client.close();
  const { pushes } = await subscribe(follower, "SUBSCRIBE news");
  await subscribe(follower, "SUBSCRIBE +switch-master");
  const observer = await connectTo(follower);
  expect(await observer.send("PUBSUB CHANNELS")).toEqual(["+switch-master"]);
  await expect.poll(() => pushes).toEqual([["subscribe", "news", 1]]);
  expect(await observer.send("PUBSUB CHANNELS")).toEqual(["+switch-master", "news"]);
});
