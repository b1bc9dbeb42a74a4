// As in Redis, a subscriber hears nothing that was published before it asked.

import { Redis } from "ioredis";
import { expect, it, onTestFinished } from "vitest";
import { startTestCluster, type TestMember } from "../../src/testing/index.ts";

async function clientOf({ clientUrl }: TestMember): Promise<Redis> {
  const redis = new Redis(Number(new URL(clientUrl).port), "127.0.0.1");
  onTestFinished(() => redis.disconnect());
  await redis.ping();
  return redis;
}

it("hears no earlier message through a member that lags", async () => {
  await using cluster = await startTestCluster(3);
  const leader = await cluster.leader();
  const lagging = cluster.members.find((member) => member !== leader) as TestMember;
  const publisher = await clientOf(leader);
  const subscribers = [await clientOf(lagging), await clientOf(lagging)];
  await subscribers[1]?.subscribe("another");
  const heard: string[] = [];
  await cluster.isolate(lagging);
  await publisher.publish("news", "before");
  const subscribed = subscribers.map((subscriber) =>
    subscriber.on("message", (_, text: string) => heard.push(text)).subscribe("news"),
  );
  // The member has read both requests when it answers a later one.
  await fetch(`${lagging.clientUrl}/version`);
  cluster.heal();
  await Promise.all(subscribed);
  await publisher.publish("news", "after");
  await expect.poll(() => heard.filter((text) => text === "after").length).toBe(2);
  expect(heard).toEqual(["after", "after"]);
});
