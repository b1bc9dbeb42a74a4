// Paginated reads where large values follow small ones.

import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { connect, prefixRange } from "../../../src/client/transport/index.ts";
import { readPages } from "../../../src/ctl/transfer/pages.ts";
import { Queue, Topic } from "../../../src/client/recipes/index.ts";
import { bytes, Quorate } from "../../../src/client/sdk/index.ts";
import { control } from "../../support/control.ts";
import { startTarget, type Target } from "./targets.ts";

const large = new Uint8Array(1_000_000).fill(0xff);
const replyBytesMax = 8_000_000;
/** More than one transaction returns. */
const largeCount = 70;
const keyOf = (prefix: string, at: number): string => prefix + String(at).padStart(3, "0");
const keys = [
  ...Array.from({ length: 250 }, (_, at) => keyOf("a", at)),
  ...Array.from({ length: 20 }, (_, at) => keyOf("b", at)),
  ...Array.from({ length: 250 }, (_, at) => keyOf("c", at)),
];
let target: Target;
let root: Quorate;
let store: Quorate<Uint8Array>;

beforeAll(async () => {
  target = await startTarget("quorate");
  root = new Quorate({ endpoints: target.endpoints, callTimeoutMs: 30_000 });
  store = root.namespace("mixed/").withCodec(bytes);
  await Promise.all(keys.map((key) => store.put(key, key.startsWith("b") ? large : Buffer.of(1))));
});

afterAll(async () => {
  root.close();
  await target[Symbol.asyncDispose]();
});

function sizeOf(pairs: readonly { readonly value: Uint8Array }[]): number {
  return pairs.reduce((sum, { value }) => sum + value.length, 0);
}

it("quoratectl reads some megabytes at a time", async () => {
  await using client = connect({ endpoints: target.endpoints, callTimeoutMs: 30_000 });
  const found: string[] = [];
  for await (const { kvs } of readPages(client, prefixRange("mixed/"))) {
    expect(sizeOf(kvs)).toBeLessThan(replyBytesMax);
    found.push(...kvs.map(({ key }) => Buffer.from(key).toString().slice("mixed/".length)));
  }
  expect(found).toEqual(keys);
});

it("quoratectl asks for fewer keys when a reply passes --max-recv-bytes", async () => {
  const line = ["get", "--prefix", "mixed/", "--stream", "-w=json", "--max-recv-bytes=1100000"];
  const { exit, out } = await control([`--endpoints=${target.endpoints[0]}`, ...line]);
  expect({ exit, count: out.split('"key":').length - 1 }).toEqual({ exit: 0, count: keys.length });
});

it.each([false, true])("a range is read some megabytes at a time; reverse: %s", async (reverse) => {
  const range = vi.spyOn(root.client, "range");
  onTestFinished(() => range.mockRestore());
  const { entries } = await store.range({ prefix: "" }, { reverse, limit: 500 }).list();
  const expected = (reverse ? keys.toReversed() : keys).slice(0, 500);
  expect(entries.map(({ key }) => key)).toEqual(expected);
  const replies = await Promise.all(range.mock.results.map(({ value }) => value));
  expect(Math.max(...replies.map(({ kvs }) => sizeOf(kvs)))).toBeLessThan(
    2 * replyBytesMax + 1_000_000,
  );
});

it("pages have the size that was asked for", async () => {
  const sizes: number[] = [];
  for await (const { entries } of store.range({ prefix: "" }, { pageSize: 300 }).pages()) {
    sizes.push(entries.length);
  }
  expect(sizes).toEqual([300, 220]);
});

it("a subscriber gets a history of large messages", async () => {
  await using topic = new Topic(root, "topic", { codec: bytes });
  await Promise.all(Array.from({ length: largeCount }, () => topic.publish(large)));
  let count = 0;
  for await (const { offset } of topic.subscribe({ after: 0 })) {
    expect(offset).toBe(++count);
    if (count === largeCount) {
      break;
    }
  }
}, 60_000);

it("workers take large items of any bytes, however many are in work", async () => {
  await using queue = new Queue(root, "queue", { codec: bytes, ttlSeconds: 60 });
  await Promise.all(Array.from({ length: largeCount }, () => queue.push(large)));
  const items = [];
  while (items.length < largeCount) {
    items.push(await queue.take());
  }
  expect(sizeOf(items)).toBe(largeCount * large.length);
  await Promise.all(items.map((item) => item.done()));
}, 60_000);
