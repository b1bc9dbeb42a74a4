// Permanent errors in recipes: rejected values and a closed store.

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { z } from "zod";
import { ClientError } from "../../../src/client/transport/index.ts";
import { acquireLock, Leaderboard, Queue, Sessions } from "../../../src/client/recipes/index.ts";
import { InvalidValueError, Quorate, schema } from "../../../src/client/sdk/index.ts";
import { startTestNode, type TestMember } from "../../../src/testing/index.ts";

let node: TestMember;
let store: Quorate;

beforeAll(async () => {
  node = await startTestNode();
  store = new Quorate({ endpoints: [node.endpoint] });
});
afterAll(async () => {
  store.close();
  await node.stop();
});

it("a queue refuses an item that is too large, and takes the next one", async () => {
  await using queue = new Queue<string>(store, "large");
  await expect(queue.push("x".repeat(3e6))).rejects.toThrow("larger than max");
  await queue.push("small");
  expect(await queue.size()).toBe(1);
});

it("an item that the codec refuses stays, and does not hold up the others", async () => {
  await using untyped = new Queue<unknown>(store, "mixed");
  await untyped.push("no number");
  await untyped.push(7);
  await using queue = new Queue(store, "mixed", { codec: schema(z.number()), ttlSeconds: 60 });
  const revocations = vi.spyOn(store.client, "leaseRevoke");
  await expect(queue.take()).rejects.toThrow(InvalidValueError);
  // That would end its claim, a moment later.
  expect(revocations).not.toHaveBeenCalled();
  const item = await queue.take();
  await item.done();
  expect([item.value, await queue.size()]).toEqual([7, 1]);
});

it("a registration lets its process end when the store is closed", async () => {
  const library = new URL("../../../dist/index.js", import.meta.url).href;
  const program = `
    const { Quorate, register } = await import(${JSON.stringify(library)});
    const store = new Quorate({ endpoints: ["${node.endpoint}"] });
    await register(store, "closing", { address: "a:1" });
    store.close();`;
  const args = ["--input-type=module", "--eval", program];
  await promisify(execFile)(process.execPath, args, { timeout: 20_000 });
  expect(await store.count({ prefix: "closing/" })).toBe(1);
});

it("a lock of 60 days is released", async () => {
  const lock = await acquireLock(store, "lasting", { ttlSeconds: 60 * 86_400 });
  await lock.release();
  expect(await store.count({ prefix: "lasting/" })).toBe(0);
});

it("a leaderboard takes scores as numbers", async () => {
  await using board = new Leaderboard(store, "typed");
  await board.add("ada", "5" as never);
  expect(await board.add("ada", "5" as never)).toMatchObject({ score: 10 });
  await expect(board.set("ada", undefined as never)).rejects.toThrow(RangeError);
});

it("sessions fail with a ClientError when their patience is over", async () => {
  const away = await startTestNode();
  await using own = new Quorate({ endpoints: [away.endpoint] });
  await away.kill();
  await expect(new Sessions(own, { patienceMs: 100 }).get("a")).rejects.toThrow(ClientError);
  expect(await new Sessions(store, { patienceMs: Infinity }).get("a")).toBeUndefined();
});
