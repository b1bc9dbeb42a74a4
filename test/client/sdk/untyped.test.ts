// Calls as programs in plain JavaScript make them, where no compiler finds mistakes: a wrong value,
// key or range is refused before anything is sent, and an option that does not exist is named.

import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { connect } from "../../../src/client/transport/index.ts";
import { acquireLock, Queue, RateLimiter, Sessions } from "../../../src/client/recipes/index.ts";
import {
  bytes,
  InvalidValueError,
  json,
  Quorate,
  type QuorateOptions,
  RevisionMismatchError,
} from "../../../src/client/sdk/index.ts";
import { type EmbeddedNode, startNode } from "../../../src/server/start-node.ts";

let node: EmbeddedNode;
let store: Quorate;
const warnings: string[] = [];
const hear = ({ message }: Error): void => void warnings.push(message);

beforeAll(async () => {
  node = await startNode({ memory: true });
  store = new Quorate({ endpoints: [node.clientUrl] });
  process.on("warning", hear);
});
afterAll(async () => {
  process.off("warning", hear);
  store?.close();
  await node?.close();
});
beforeEach(() => void warnings.splice(0));

/** As JavaScript sees it. */
function untyped<T>(value: unknown): T {
  return value as T;
}

it.each([
  [{ a: 1 }, "json()"],
  [[{ a: 1 }], "json()"],
  [Promise.resolve("a"), "json()"],
  [Object.create(null), "json()"],
  [Uint8Array.of(0xff), "bytes"],
])("refuses %s as text, and names the codec to use", async (value, codec) => {
  const error: unknown = await store
    .put("value", untyped(value))
    .catch((caught: unknown) => caught);
  expect(error).toBeInstanceOf(InvalidValueError);
  expect((error as Error).message).toContain(`store.withCodec(${codec})`);
  expect(await store.get("value")).toBeUndefined();
});

it("refuses text as bytes, and what JSON would lose", async () => {
  const text = store.withCodec(bytes).put("value", untyped("abc"));
  await expect(text).rejects.toThrow("store.withCodec(text)");
  await expect(store.withCodec(json()).put("value", new Map([[1, 2]]))).rejects.toThrow("a Map");
});

it.each([
  [5, "5"],
  [Buffer.from("é"), "é"],
  [undefined, ""],
  [null, "null"],
  [["a", 1], "a,1"],
  [new URL("http://a.example/"), "http://a.example/"],
])("writes %s as the text %j, as it always did", async (value, written) => {
  await store.put("value", untyped(value));
  expect((await store.get("value"))?.value).toBe(written);
  await store.delete("value");
});

it("warns once of a value that is written as text and may be a mistake", async () => {
  for (const key of ["set/a", "set/b"]) {
    await store.put(key, untyped(new Date(0)));
  }
  await store.delete({ prefix: "set/" });
  await expect.poll(() => warnings).toEqual([expect.stringContaining("not a Date; for other")]);
});

it("takes bytes as a list of numbers, and collections that know their JSON", async () => {
  await store.withCodec(bytes).put("value", untyped([0x61, 0x62]));
  expect((await store.get("value"))?.value).toBe("ab");
  const counted = Object.assign(new Map([["a", 1]]), { toJSON: () => ["a"] });
  await store.withCodec(json()).put("value", counted);
  expect((await store.get("value"))?.value).toBe('["a"]');
  await store.delete("value");
});

it("takes keys, ranges, leases and revisions as it always did", async () => {
  const [key, number] = [untyped<string>(Buffer.from("taken/1")), untyped<string>(7)];
  const lease = untyped<undefined>(false);
  const { revision } = await store.put(key, "1", { lease });
  await store.put(number, "7");
  expect([(await store.get("taken/1"))?.value, (await store.get("7"))?.value]).toEqual(["1", "7"]);
  expect(await store.count(untyped({}))).toBe(2);
  expect(await store.count(untyped({ to: "8" }))).toBe(1);
  await store.update("taken/1", "2", untyped(String(revision)));
  // Of an entry that is not there: it is made, unless somebody else was quicker.
  const missing = untyped<number>((await store.get("taken/2"))?.modRevision);
  await store.update("taken/2", "1", missing);
  await expect(store.update("taken/2", "2", missing)).rejects.toThrow(RevisionMismatchError);
  expect((await store.delete(untyped({ from: "u", reason: "none" }))).deleted).toBe(0);
  expect((await store.delete(number)).deleted).toBe(1);
  expect((await store.delete({ prefix: "taken/" })).deleted).toBe(2);
});

it("refuses keys, ranges, leases and revisions that are none, and touches nothing", async () => {
  await store.put("stays", "1");
  const calls: readonly (() => Promise<unknown>)[] = [
    () => store.delete(untyped({ prefx: "s" })),
    () => store.delete(untyped({ from: "a", too: "c" })),
    () => store.delete(untyped({ prefix: "", to: "c" })),
    () => store.delete(untyped({})),
    () => store.delete(untyped(undefined)),
    () => store.delete(untyped({ prefix: undefined })),
    async () => store.op.delete(untyped({})),
    () => store.count(untyped({ prefx: "s" })),
    () => store.get(untyped({ prefix: "s" })),
    () => store.namespace("n/").put(untyped(undefined), "1"),
    () => store.put("new", "1", { lease: untyped(store.lease({ ttlSeconds: 5 })) }),
    () => store.put("new", "1", { lease: untyped(7) }),
    () => store.update("new", "1", untyped("latest")),
  ];
  for (const call of calls) {
    await expect(call(), String(call)).rejects.toThrow(TypeError);
  }
  const { entries } = await store.range({ prefix: "" }).list();
  expect(entries.map(({ key }) => key)).toEqual(["stays"]);
});

it("warns once of an option that does not exist, and names what was meant", async () => {
  for (const ttlSeconds of [2, 3]) {
    await store.put("a", "1", untyped({ ttlSeconds }));
    await store
      .txn()
      .do(store.op.put("a", "1", untyped({ ttlSeconds })))
      .commit();
  }
  await store.get("a", untyped({ timeout: 1_000, missing: undefined }));
  await expect(store.lease(untyped({ ttl: 2 }))).rejects.toThrow(RangeError);
  await (await acquireLock(store, "lock", untyped({ ttl: 5 }))).release();
  new Queue(store, "queue", untyped<object>({ retries: 5 }));
  new Sessions(store, untyped<object>({ ttlSecond: 5 }));
  new RateLimiter(store, "limiter", untyped({ limit: 1, windowSeconds: 1, window: 1 }));
  connect(untyped({ endpoints: [node.clientUrl], tokens: "x" })).close();
  new Quorate(untyped<QuorateOptions>({ endpoints: [node.clientUrl], name_space: "x" })).close();
  await expect.poll(() => warnings.length).toBe(9);
  expect(warnings.map((text) => [text.split(" has ")[0], text.split("; ")[1]])).toEqual([
    ["put", 'the option of a put is "ttl", in seconds'],
    ["get", 'did you mean "timeoutMs"?'],
    ["lease", 'did you mean "ttlSeconds"?'],
    ["a lock or election", 'did you mean "ttlSeconds"?'],
    ["Queue", "its options are codec, ttlSeconds"],
    ["Sessions", 'did you mean "ttlSeconds"?'],
    ["RateLimiter", 'did you mean "windowSeconds"?'],
    ["connect", 'did you mean "token"?'],
    ["Quorate", 'did you mean "namespace"?'],
  ]);
});

it.each([Number.MAX_SAFE_INTEGER, "5000"])("takes a time limit of %j", async (limit) => {
  const ms = untyped<number>(limit);
  await using own = new Quorate({ endpoints: [node.clientUrl], dialTimeoutMs: ms });
  expect(await own.get("none", { timeoutMs: ms })).toBeUndefined();
});
