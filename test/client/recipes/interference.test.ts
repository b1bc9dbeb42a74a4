// Recipes whose keys and leases somebody else deletes, spoils or compacts.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { PermissionDeniedError, UnavailableError } from "../../../src/client/transport/index.ts";
import {
  acquireLock,
  Election,
  enterTogether,
  FeatureFlags,
  Queue,
  register,
  Sessions,
  Topic,
  tryLock,
} from "../../../src/client/recipes/index.ts";
import quorateDriver from "../../../src/client/recipes/adapters/unstorage.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { Watch } from "../../../src/client/sdk/watch.ts";
import { startTestNode, type TestMember } from "../../../src/testing/index.ts";

let node: TestMember;
let other: Quorate;

beforeAll(async () => {
  node = await startTestNode();
  other = ownStore();
});
afterAll(async () => {
  other.close();
  await node.stop();
});

/** To tamper with. */
function ownStore(): Quorate {
  return new Quorate({ endpoints: [node.endpoint] });
}

/** The next watch of `store` finds that `change`, and the history up to it, were compacted. */
function compactBeforeWatch(store: Quorate, change: () => Promise<unknown>): void {
  const { client } = store;
  const watch = client.watch.bind(client);
  vi.spyOn(client, "watch").mockImplementationOnce((request, options) => {
    const late = async function* () {
      const startRevision = request.startRevision || (await other.put("filler", "")).revision;
      await change();
      await other.put("filler", "");
      await other.client.compact({ revision: (await other.put("filler", "")).revision });
      yield* watch({ ...request, startRevision }, options);
    };
    const close = (): void => {};
    return Object.assign(late(), {
      opened: () => Promise.resolve(),
      close,
      [Symbol.asyncDispose]: close,
    }) as never;
  });
}

/** The next lease of `store` has ended when it is first used. */
function revokeNextLease({ client }: Quorate): void {
  const grant = client.leaseGrant.bind(client);
  vi.spyOn(client, "leaseGrant").mockImplementationOnce(async (request, options) => {
    const granted = await grant(request, options);
    await client.leaseRevoke(granted.id);
    return granted;
  });
}

function warnings(): () => string[] {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  return () => warn.mock.calls.map(([warning]) => String(warning));
}

describe("after a compaction", () => {
  it("an observer goes on with the leader of then", async () => {
    await using own = ownStore();
    const election = new Election(other, "compacted");
    const first = await election.campaign("first");
    const second = election.campaign("second");
    compactBeforeWatch(own, () => first.resign());
    const seen = new Election(own, "compacted").observe();
    expect((await seen.next()).value?.value).toBe("first");
    expect((await seen.next()).value?.value).toBe("second");
    await (await second).resign();
    expect(await seen.next()).toEqual({ done: false, value: undefined });
    await seen.return(undefined);
  });

  it("a waiter gets the lock that was released meanwhile", async () => {
    await using own = ownStore();
    const first = await acquireLock(other, "passed");
    compactBeforeWatch(own, () => first.release());
    await using second = await acquireLock(own, "passed");
    expect([first.held, second.held]).toEqual([false, true]);
  });

  it("a worker gets the item, and a subscriber the message, that came meanwhile", async () => {
    await using own = ownStore();
    await using queue = new Queue<string>(own, "late items");
    compactBeforeWatch(own, () => queue.push("item"));
    await using item = await queue.take();
    await using topic = new Topic<string>(own, "late messages");
    compactBeforeWatch(own, () => topic.publish("message"));
    const messages = topic.subscribe();
    expect([item.value, (await messages.next()).value?.value]).toEqual(["item", "message"]);
    await messages.return(undefined);
  });
});

it("a storage tells what was removed before a compaction, and warns of no store that is closed", async () => {
  const warned = warnings();
  const own = ownStore();
  const watches = vi.spyOn(Watch.prototype, "close");
  onTestFinished(() => watches.mockRestore());
  await other.put("unstorage/gone", "1");
  const watching = Promise.withResolvers<void>();
  compactBeforeWatch(own, async () => {
    await watching.promise;
    await Promise.all([other.delete("unstorage/gone"), other.put("unstorage/a", "1")]);
  });
  const heard: string[] = [];
  await quorateDriver(own).watch((event, key) => heard.push(`${event} ${key}`));
  watching.resolve();
  await expect.poll(() => heard).toEqual(["remove gone", "update a"]);
  own.close();
  await expect.poll(() => watches.mock.calls.length).toBe(1);
  expect(warned()).toEqual([]);
});

describe("a contender", () => {
  it("fails when its key was deleted while it waited", async () => {
    const first = await acquireLock(other, "deleted");
    const waiting = acquireLock(other, "deleted").catch((error: unknown) => error);
    await expect.poll(() => other.count({ prefix: "deleted/" })).toBe(2);
    await other.delete({ prefix: "deleted/" });
    expect(await waiting).toMatchObject({ name: "HoldLostError", why: "deleted" });
    await first.release();
  });

  it("proclaims nothing once its key is deleted, and once if an answer is lost", async () => {
    await using own = ownStore();
    await using leadership = await new Election(own, "proclaimed").campaign("a");
    const txn = own.client.txn.bind(own.client);
    const spy = vi.spyOn(own.client, "txn");
    spy.mockImplementationOnce((request) => txn(request).then(() => txn(request)));
    await leadership.proclaim("b");
    expect(await other.get(leadership.key)).toMatchObject({ value: "b", version: 2 });
    spy.mockImplementationOnce((request) => other.delete(leadership.key).then(() => txn(request)));
    await expect(leadership.proclaim("c")).rejects.toMatchObject({ why: "deleted" });
    expect(await other.get(leadership.key)).toBeUndefined();
  });

  it("that only tries gives up by its signal, though the store does not answer", async () => {
    await using own = ownStore();
    const stop = new AbortController();
    const txn = own.client.txn.bind(own.client);
    vi.spyOn(own.client, "txn")
      .mockImplementationOnce(txn)
      .mockImplementation(() => {
        stop.abort(new Error("given up"));
        return Promise.reject(new UnavailableError("away"));
      });
    const revoke = vi.spyOn(own.client, "leaseRevoke");
    revoke.mockRejectedValue(new UnavailableError("away"));
    const options = { ttlSeconds: 600, signal: stop.signal };
    await expect(tryLock(own, "tried", options)).rejects.toThrow("given up");
    revoke.mockRestore();
    await expect.poll(() => other.count({ prefix: "tried/" })).toBe(0);
  });
});

describe("what begins with a lease that has ended takes another", () => {
  it.for<readonly [string, (store: Quorate) => Promise<unknown>]>([
    ["lock", (store) => acquireLock(store, "anew/lock")],
    ["instance", (store) => register(store, "anew/instance", { address: "a:1" })],
    ["session", (store) => new Sessions(store, { prefix: "anew/session/" }).set("a", {})],
  ])("%s", async ([name, begin]) => {
    await using own = ownStore();
    revokeNextLease(own);
    await begin(own);
    expect(await other.count({ prefix: `anew/${name}/` })).toBe(1);
  });
});

it("a round is not left before one who came late has left", async () => {
  await using own = ownStore();
  const [first, second] = await Promise.all([
    enterTogether(own, "round", 2),
    enterTogether(other, "round", 2),
  ]);
  const watch = vi.spyOn(own.client, "watch");
  const leaving = first.leave().then(() => other.count({ prefix: "round/" }));
  await expect.poll(() => watch.mock.calls.length).toBe(1);
  const late = await enterTogether(other, "round", 2);
  await second[Symbol.asyncDispose]();
  await late.leave();
  expect(await leaving).toBe(0);
});

it("a round fails as lost when the lease ends while it is entered", async () => {
  await using own = ownStore();
  vi.spyOn(own.client, "range").mockImplementation(async () => {
    const { entries } = await other.range({ prefix: "lost round/" }).list();
    await Promise.all(entries.map(({ leaseId = 0n }) => other.client.leaseRevoke(leaseId)));
    throw new UnavailableError("away");
  });
  const entering = enterTogether(own, "lost round", 2, { ttlSeconds: 2 });
  await expect(entering).rejects.toMatchObject({ name: "HoldLostError", why: "lease" });
});

describe("a worker", () => {
  it("whose claim was deleted cannot finish, and keeps no lease", async () => {
    await using queue = new Queue<string>(other, "unclaimed", { ttlSeconds: 600 });
    await queue.push("a");
    const item = await queue.take();
    const [claim] = (await other.range({ prefix: "unclaimed/claims/" }).list()).entries;
    await other.delete({ prefix: "unclaimed/claims/" });
    await expect(item.done()).rejects.toMatchObject({ name: "HoldLostError", released: false });
    expect(await queue.size()).toBe(1);
    const id = claim?.leaseId as bigint;
    await expect.poll(async () => (await other.client.leaseTimeToLive({ id })).ttl).toBe(-1);
  });

  it("takes the next item when its own was deleted while the answer was lost", async () => {
    await using own = ownStore();
    await using queue = new Queue<string>(own, "vanishing");
    const id = await queue.push("a");
    await queue.push("b");
    const txn = own.client.txn.bind(own.client);
    vi.spyOn(own.client, "txn")
      .mockImplementationOnce(txn)
      .mockImplementationOnce(async (request) => {
        await txn(request);
        await other.delete(`vanishing/items/${id}`);
        return txn(request);
      });
    await using item = await queue.take();
    expect([item.value, await other.count({ prefix: "vanishing/claims/" })]).toEqual(["b", 1]);
  });
});

describe("a session", () => {
  it("is gone when its lease ends between the read and the renewal", async () => {
    await using own = ownStore();
    const sessions = new Sessions<number>(own);
    const renew = own.client.leaseKeepAliveOnce.bind(own.client);
    vi.spyOn(own.client, "leaseKeepAliveOnce").mockImplementation(async (id) => {
      await other.client.leaseRevoke(id);
      return renew(id);
    });
    await sessions.set("ending", 1);
    await sessions.set("ending", 2);
    expect(await sessions.get("ending")).toBe(2);
    expect([await sessions.touch("ending"), await sessions.count()]).toEqual([false, 0]);
  });

  it("that was written without a lease is touched and destroyed", async () => {
    const sessions = new Sessions<number>(other);
    await other.put("sessions/by hand", "1");
    expect(await sessions.touch("by hand")).toBe(true);
    expect([await sessions.destroy("by hand"), await sessions.count()]).toEqual([true, 0]);
  });

  it("that cannot be read is replaced or destroyed all the same", async () => {
    const sessions = new Sessions<number>(other);
    await other.put("sessions/replaced", "no JSON");
    await other.put("sessions/destroyed", "no JSON");
    await sessions.set("replaced", 1);
    expect([await sessions.get("replaced"), await sessions.destroy("destroyed")]).toEqual([
      1,
      true,
    ]);
  });

  it("whose data is refused leaves no lease", async () => {
    await using own = ownStore();
    const grant = vi.spyOn(own.client, "leaseGrant");
    await expect(new Sessions<string>(own).set("large", "x".repeat(3e6))).rejects.toThrow("larger");
    const { id } = grant.mock.settledResults[0]?.value ?? { id: 0n };
    expect(id).not.toBe(0n);
    await expect.poll(async () => (await other.client.leaseTimeToLive({ id })).ttl).toBe(-1);
  });
});

describe("flags", () => {
  it("name what is wrong with each", async () => {
    warnings();
    const wrong = [
      ["[]", "a flag is an object with `enabled`"],
      ["null", "a flag is an object with `enabled`"],
      ['{"enabled":"true"}', "`enabled` must be true or false"],
      ['{"enabled":true,"include":"ada"}', "`include` must be a list of texts"],
      ['{"enabled":true,"exclude":[7]}', "`exclude` must be a list of texts"],
    ] as const;
    await Promise.all(wrong.map(([value], at) => other.put(`wrong/${at}`, value)));
    await using flags = await FeatureFlags.open(other, { prefix: "wrong/", waitMs: 20_000 });
    expect([...flags.problems.values()]).toEqual(wrong.map(([, problem]) => problem));
    expect(flags.names()).toEqual([]);
  });

  it("fail to open when they are denied, and warn when that comes after the wait", async () => {
    const warned = warnings();
    await using own = ownStore();
    const denied = new PermissionDeniedError();
    const range = vi.spyOn(own.client, "range").mockRejectedValue(denied);
    await expect(FeatureFlags.open(own, { waitMs: 20_000 })).rejects.toBe(denied);
    expect(warned()).toEqual([]);
    range.mockRejectedValue(new UnavailableError("away"));
    await using flags = await FeatureFlags.open(own, { waitMs: 0 });
    range.mockRejectedValue(denied);
    await expect.poll(() => flags.failure).toBe(denied);
    expect(warned()).toEqual([expect.stringContaining("permission denied")]);
  });

  it("share a file in one process, and warn of one that cannot be written", async () => {
    const warned = warnings();
    const directory = mkdtempSync(join(tmpdir(), "quorate-flags-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const open = (name: string): Promise<FeatureFlags> =>
      FeatureFlags.open(other, { lastKnownFile: join(directory, name), waitMs: 20_000 });
    const all = await Promise.all(["flags", "flags", "flags"].map(open));
    for (let percent = 0; percent < 10; percent++) {
      await all[0]?.set("shared", { enabled: true, percent });
    }
    await Promise.all(all.map((flags) => flags.close()));
    expect(warned()).toEqual([]);
    await (await open("missing/flags")).close();
    expect(warned()).toEqual([expect.stringContaining("are not kept")]);
  });
});
