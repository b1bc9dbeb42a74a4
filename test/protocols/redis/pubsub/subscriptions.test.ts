import { expect, it, vi } from "vitest";
import { StateBudget } from "../../../../src/admission/index.ts";
import { utf8 } from "../../../../src/base/index.ts";
import { budgets } from "../../../../src/net/listener/index.ts";
import { realClock } from "../../../../src/node/index.ts";
import type { Changes } from "../../../../src/protocols/redis/executor/contract.ts";
import {
  type Subscriber,
  Subscriptions,
} from "../../../../src/protocols/redis/pubsub/subscriptions.ts";
import { ManualLoop } from "../../../support/manual-loop.ts";
import { memberId } from "../../etcd/fake-node.ts";
import { noDataOf } from "../../etcd/no-data.ts";

it("matches no pattern for a write unless it is one for keyspace events", () => {
  const compared = vi.spyOn(Object.getPrototypeOf(Uint8Array.prototype), "every");
  let tell: (changes: Changes) => void = () => undefined;
  const data = {
    subscribe(listener: typeof tell) {
      tell = listener;
      return () => undefined;
    },
  };
  const subscriptions = new Subscriptions(
    data,
    noDataOf(memberId),
    new StateBudget(),
    { eventClasses: undefined },
    realClock,
  );
  const send = vi.fn<(bytes: Uint8Array) => void>();
  const session = {
    channels: new Set(),
    patterns: new Set(),
    shardChannels: new Set(),
    link: { protocolVersion: 2, send },
  } as unknown as Subscriber;
  for (let at = 0; at < 1000; at++) {
    subscriptions.add(session, "patterns", utf8(`news:${at}:*`));
  }
  const event = { eventClass: "$", event: "set", databaseIndex: 0, key: utf8("key") } as const;
  const change = { events: [event], messages: [] } as unknown as Changes;

  compared.mockClear();
  tell(change);
  expect(compared).not.toHaveBeenCalled();

  const asked = utf8("__keyspace@0__:*");
  subscriptions.add(session, "patterns", asked);
  compared.mockClear();
  tell(change);
  expect(compared).not.toHaveBeenCalled();
  expect(send).toHaveBeenCalledTimes(1);

  subscriptions.remove(session, "patterns", asked);
  tell(change);
  expect(send).toHaveBeenCalledTimes(1);
  compared.mockRestore();
  subscriptions.stop();
});

/** With one subscriber of `news`, for whom each message takes a millisecond to be found. */
function slowDeliveries() {
  const loop = new ManualLoop();
  let tell: (changes: Changes) => void = () => undefined;
  const subscribe = (listener: typeof tell) => {
    tell = listener;
    return () => undefined;
  };
  const clock = {
    monotonicMs: () => loop.nowMs++,
    soon: (callback: () => void) => loop.soon(callback),
    after: () => ({ cancel: () => undefined }),
  };
  const subscriptions = new Subscriptions(
    { subscribe },
    noDataOf(memberId),
    new StateBudget(),
    { eventClasses: undefined },
    clock,
  );
  const heard: number[] = [];
  const send = (bytes: Uint8Array) =>
    heard.push(Number(/#(\d+)/.exec(Buffer.from(bytes).toString("latin1", 0, 60))?.[1]));
  const session = { channels: new Set(), link: { protocolVersion: 2, send } };
  subscriptions.add(session as unknown as Subscriber, "channels", utf8("news"));
  let published = 0;
  const publish = (count: number, sizeBytes = 0): void => {
    const messages = Array.from({ length: count }, () => ({
      channel: utf8("news"),
      text: utf8(`#${published++}`.padEnd(sizeBytes)),
      isSharded: false,
    }));
    tell({ events: [], messages });
  };
  return { loop, subscriptions, heard, publish };
}

it("delivers what takes long in several ticks, and in its order", async () => {
  const { loop, subscriptions, heard, publish } = slowDeliveries();
  publish(5);
  expect([heard.length, subscriptions.delivered()]).toEqual([5, undefined]);
  publish(995);
  expect(heard.length).toBeLessThan(100);
  let heardAtChange = 0;
  void subscriptions.delivered()?.then(() => (heardAtChange = heard.length));
  publish(1_000);
  while (!loop.isIdle) {
    const before = heard.length;
    loop.endTurn();
    expect(heard.length - before).toBeLessThan(60);
    await Promise.resolve();
  }
  expect(heard).toEqual(Array.from({ length: 2_000 }, (_, at) => at));
  expect(heardAtChange).toBeGreaterThanOrEqual(1_000);
  expect(heardAtChange).toBeLessThan(1_060);
});

it("lets only so much wait to be delivered, and leaves nothing out", () => {
  const { heard, publish } = slowDeliveries();
  const sizeBytes = 16 * 1024;
  for (let published = 1_000; published <= 8_000; published += 1_000) {
    publish(1_000, sizeBytes);
    expect((published - heard.length) * sizeBytes).toBeLessThan(budgets.pendingMessages.bytesMax);
  }
  expect(heard).toEqual([...heard.keys()]);
});

it("lets a publisher count its receivers only behind what waits to be delivered", async () => {
  const { loop, subscriptions, heard, publish } = slowDeliveries();
  expect(subscriptions.countInOrder(() => 7)).toBe(7);
  publish(200);
  const counted = subscriptions.countInOrder(() => heard.length);
  while (!loop.isIdle) {
    loop.endTurn();
  }
  expect(await counted).toBe(200);
});
