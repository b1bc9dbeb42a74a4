// Recipes with different names or settings do not mix, also where one name lies below the other.

import { createRequire } from "node:module";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { RateLimitStore } from "../../../src/client/recipes/adapters/express-rate-limit.ts";
import {
  acquireLock,
  defineConfig,
  Election,
  enterTogether,
  FeatureFlags,
  follow,
  Leaderboard,
  Queue,
  RateLimiter,
  register,
  Topic,
  tryLock,
} from "../../../src/client/recipes/index.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { startTestNode, type TestMember } from "../../../src/testing/index.ts";

const { rateLimit } = createRequire(import.meta.url)("express-rate-limit");

let node: TestMember;
let whole: Quorate;
/** Another namespace for each test. */
let store: Quorate;
let tests = 0;

beforeAll(async () => {
  node = await startTestNode();
  whole = new Quorate({ endpoints: [node.endpoint] });
});
afterAll(async () => {
  whole.close();
  await node[Symbol.asyncDispose]();
});
beforeEach(() => {
  store = whole.namespace(`test${++tests}/`);
});

describe("rate limiters", () => {
  it("of one name count together only if their settings are the same", async () => {
    await using strict = new RateLimiter(store, "api", { limit: 3, windowSeconds: 900 });
    await using same = new RateLimiter(store, "api", { limit: 3, windowSeconds: 900 });
    await using wide = new RateLimiter(store, "api", { limit: 100, windowSeconds: 5 });
    await wide.take("ada");
    await strict.take("ada");
    const { remaining, resetSeconds } = await same.take("ada");
    expect([remaining, resetSeconds > 5]).toEqual([1, true]);
  });

  it("of express-rate-limit count apart without a prefix, and with the next process", async () => {
    const strict = { limit: 3, windowMs: 900_000 };
    const startProcess = (): RateLimitStore[] =>
      [{ limit: 100, windowMs: 600_000 }, strict, strict].map((options) => {
        const limits = new RateLimitStore(store);
        rateLimit({ ...options, store: limits });
        onTestFinished(() => limits.shutdown());
        return limits;
      });
    const hit = async (limits: RateLimitStore | undefined) =>
      (await limits?.increment("ada"))?.totalHits;
    const first = startProcess();
    const [wide, login, signUp] = first;
    const hits = [await hit(wide), await hit(login), await hit(login), await hit(signUp)];
    expect(hits).toEqual([1, 1, 2, 1]);
    first.forEach((limits) => limits.shutdown());
    expect(await Promise.all(startProcess().map(hit))).toEqual([2, 3, 2]);
  });
});

it("a service has no instances of a nested one", async () => {
  await using _staging = await register(store, "orders/staging", { address: "staging:1" });
  await using orders = await follow(store, "orders");
  expect(orders.instances).toEqual([]);
  const lists: string[][] = [];
  orders.onChange((instances) => lists.push(instances.map(({ address }) => address)));
  await using _second = await register(store, "orders/staging", { address: "staging:2" });
  await using _live = await register(store, "orders", { address: "live:1" });
  await expect.poll(() => lists).toEqual([["live:1"]]);
});

it("an election has no leader of a nested one", async () => {
  await using _nested = await new Election(store, "cron/eu").campaign("nested");
  const election = new Election(store, "cron");
  await using leaders = election.observe();
  expect([await election.leader(), (await leaders.next()).value]).toEqual([undefined, undefined]);
  await using _own = await election.campaign("own");
  expect([(await election.leader())?.value, (await leaders.next()).value?.value]).toEqual([
    "own",
    "own",
  ]);
});

it.each([1, 100])("a lock waits for its holder, and not for %d nested ones", async (count) => {
  const holdNested = (name: string) =>
    Promise.all(Array.from({ length: count }, (_, i) => store.put(`jobs/${name}/${i}`, "")));
  await holdNested("before");
  const first = await acquireLock(store, "jobs");
  await holdNested("between");
  expect(await tryLock(store, "jobs")).toBeUndefined();
  const second = acquireLock(store, "jobs");
  await first.release();
  await (await second).release();
});

it("the Lock and Election services pass over nested names", async () => {
  const post = async (path: string, body: object): Promise<Record<string, unknown>> => {
    const request = { method: "POST", body: JSON.stringify(body) };
    return (await (await fetch(`${node.clientUrl}/v3/${path}`, request)).json()) as never;
  };
  const name = btoa("served");
  await using _before = await acquireLock(whole, "served/before");
  expect(await post("election/leader", { name })).toMatchObject({ message: "election: no leader" });
  const observing = fetch(`${node.clientUrl}/v3/election/observe`, {
    method: "POST",
    body: JSON.stringify({ name }),
  });
  const { key } = await post("lock/lock", { name });
  await using _between = await acquireLock(whole, "served/between");
  const reader = (await observing).body?.getReader();
  expect(Buffer.from((await reader?.read())?.value).toString()).toContain(key);
  await reader?.cancel();
  const campaign = post("election/campaign", { name, value: btoa("next") });
  await expect.poll(() => whole.count({ prefix: "served/" })).toBe(4);
  expect(await post("election/leader", { name })).toMatchObject({ kv: { key } });
  await post("lock/unlock", { key });
  await campaign;
  expect(await post("election/leader", { name })).toMatchObject({ kv: { value: btoa("next") } });
});

it("a round counts nobody of a nested one", async () => {
  await using _nested = await enterTogether(store, "round/in", 1);
  const first = enterTogether(store, "round", 2);
  await expect.poll(() => store.count({ prefix: "round/in/" })).toBe(3);
  await store.put("other", "gives the first one time to count");
  expect(await store.get("round/ready")).toBeUndefined();
  const both = await Promise.all([first, enterTogether(store, "round", 2)]);
  await Promise.all(both.map((round) => round.leave()));
  expect(await store.get("round/ready")).toBeUndefined();
});

it.each(["eu", "items", "items/0", "items/00100", "claims/7"])(
  "a queue has no items of its nested queue %s",
  async (name) => {
    await using queue = new Queue<string>(store, "orders");
    await using nested = new Queue<string>(store, `orders/${name}`);
    await Promise.all(Array.from({ length: 20 }, () => nested.push("nested")));
    await using _inWork = await nested.take();
    expect([await queue.size(), await queue.tryTake()]).toEqual([0, undefined]);
    await queue.push("own", { priority: 200 });
    await using item = await queue.take();
    expect([item.value, await queue.size(), await nested.size()]).toEqual(["own", 1, 20]);
  },
);

it("a long queue counts its own items", async () => {
  const keys = ["00001", "00100", "00100/items/00100", "7/items/00100"].flatMap((priority) =>
    Array.from(
      { length: 1_100 },
      (_, i) => `long/items/${priority}/${String(i).padStart(16, "0")}-a`,
    ),
  );
  for (let from = 0; from < keys.length; from += 100) {
    await store
      .txn()
      .do(...keys.slice(from, from + 100).map((key) => store.op.put(key, "1")))
      .commit();
  }
  expect(await new Queue(store, "long").size()).toBe(2_200);
});

it.each(["messages", "messages/0", "messages/42"])(
  "a topic has no messages of its nested topic %s",
  async (name) => {
    await using topic = new Topic<string>(store, "chat", { historyMax: 1 });
    await using nested = new Topic<string>(store, `chat/${name}`);
    await nested.publish("nested");
    await topic.publish("first");
    await using messages = topic.subscribe({ after: 0 });
    expect((await messages.next()).value).toEqual({ offset: 1, value: "first", missed: 0 });
    const next = messages.next();
    await nested.publish("nested");
    await topic.publish("second");
    expect((await next).value).toEqual({ offset: 2, value: "second", missed: 0 });
    expect(await store.count({ prefix: `chat/${name}/messages/` })).toBe(2);
  },
);

it.each(["daily", "order"])("a leaderboard has nobody of its nested one %s", async (name) => {
  await using board = new Leaderboard(store, "game");
  await using nested = new Leaderboard(store, `game/${name}`);
  await Promise.all([board.set("ada", 1), nested.set("bob", 2)]);
  expect([await board.size(), await board.top(9)]).toEqual([
    1,
    [{ member: "ada", score: 1, rank: 1 }],
  ]);
});

// "ada" of "game/members" would have the key of "members/ada" of "game".
it.each(["game/order/daily", "game/members", "game/members/daily"])(
  "a leaderboard may not be named %s",
  (name) => {
    expect(() => new Leaderboard(store, name)).toThrow("among those of another");
  },
);

it("a flag is not set by a nested prefix", async () => {
  await using staging = await FeatureFlags.open(store, { prefix: "flags/staging/" });
  await staging.set("new-cart", { enabled: true });
  await using live = await FeatureFlags.open(store);
  expect([live.isOn("new-cart"), staging.isOn("new-cart")]).toEqual([false, true]);
});

it("a configuration neither hears of a nested one nor changes it", async () => {
  const definition = defineConfig(z.object({ port: z.number().default(80) }));
  await using shop = await definition.open(store, "shop/");
  await using staging = await definition.open(store, "shop/staging/");
  const heard: (readonly string[])[] = [];
  shop.onChange(({ keys }) => heard.push(keys));
  const { revision } = await shop.update(() => ({ port: 1 }));
  await shop.reached((await staging.update(() => ({ port: 2 }))).revision);
  await shop.update(() => ({ port: 3 }));
  await staging.reached((await shop.rollback(revision)).revision);
  expect([shop.value, staging.value]).toEqual([{ port: 1 }, { port: 2 }]);
  expect(heard).toEqual([["port"], ["port"], ["port"]]);
});
