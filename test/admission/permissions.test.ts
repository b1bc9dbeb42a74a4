// Key permissions are enforced whatever a front end does: reads the real state as callers with and
// without them, and with no check but that of the data access layer.

import { beforeAll, describe, expect, it } from "vitest";
import {
  type Caller,
  emptyBytes,
  nobody,
  SeededRng,
  system,
  toClusterId,
  toLeaseId,
  toLogIndex,
  toMemberId,
  toTerm,
  utf8,
} from "../../src/base/index.ts";
import { Membership } from "../../src/state/membership/index.ts";
import type { CallerWatchNotice, NodeHandle, RangeQuery } from "../../src/node/handle.ts";
import { foundingRecords, openState } from "../../src/node/index.ts";
import type { ReplicatedState } from "../../src/node/apply/replicated-state.ts";
import { AccessChanges } from "../../src/node/access/access-changes.ts";
import { CallerWatches } from "../../src/node/access/caller-watches.ts";
import { StateReaders } from "../../src/node/reads/state-reader.ts";
import { encodeCommand } from "../../src/state/apply/index.ts";
import { createMemoryEngine } from "../../src/storage/index.ts";
import {
  LeaseGrantRequest,
  PermissionType,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from "../../src/wire/index.ts";

const lease = toLeaseId(7n);
let state: ReplicatedState;
let readers: StateReaders;
let index = 1;

function apply(kind: "put" | "leaseGrant", body: Uint8Array): void {
  const envelope = { origin: 1n, sequence: index, ...system };
  const data = encodeCommand(kind, body, envelope);
  const outcome = state.applier.apply({ index: toLogIndex(++index), term: toTerm(1), data });
  for (const commit of outcome?.commits ?? []) {
    state.hub.publish(commit);
  }
}

function put(key: string): void {
  apply(
    "put",
    PutRequest.encode(PutRequest.create({ key: utf8(key), value: utf8("v"), lease: 7n })),
  );
}

function callerOf(user: string): Caller {
  return { user, authRevision: state.auth.revision };
}

function queryOf(key: string, rangeEnd = "", revision = 0): RangeQuery {
  return {
    key: utf8(key),
    rangeEnd: utf8(rangeEnd),
    revision: revision as 0,
    limit: 0,
    keysOnly: false,
    countOnly: false,
    sortTarget: "key",
    sortOrder: "none",
    minModRevision: 0,
    maxModRevision: 0,
    minCreateRevision: 0,
    maxCreateRevision: 0,
  };
}

beforeAll(async () => {
  const engine = createMemoryEngine();
  const membership = Membership.bootstrap(toClusterId(9n), [
    { id: toMemberId(1n), name: "", peerUrls: ["http://a"], clientUrls: [], isLearner: false },
  ]);
  const meta = { index: toLogIndex(1), term: toTerm(1), conf: membership.confState };
  await engine.write(foundingRecords(membership, meta), { sync: true });
  const options = {
    memoryBudgetBytes: 64 * 1024 * 1024,
    progressNotifyIntervalMs: 1_000,
    rng: new SeededRng(1),
  };
  ({ state } = await openState(engine, options));
  readers = new StateReaders(state, () => 0);
  apply("leaseGrant", LeaseGrantRequest.encode({ id: 7n, ttl: 100 }));
  put("open");
  put("secret");
  const { auth } = state;
  auth.addUser("root", emptyBytes, false);
  auth.grantRole("root", "root");
  auth.addUser("user", emptyBytes, false);
  auth.addRole("reader");
  const permission = { permType: PermissionType.READ, key: utf8("open"), rangeEnd: emptyBytes };
  auth.grantPermission("reader", permission);
  auth.grantRole("user", "reader");
});

it("a read of keys that does not say who asks does not compile", () => {
  const forget = (handle: NodeHandle): unknown => {
    // @ts-expect-error -- the caller is missing
    return handle.read(true, ({ store }) => store.revision);
  };
  const forgetWatch = (handle: NodeHandle): void => {
    const sink = { notify: () => {}, writable: true };
    // @ts-expect-error -- the caller is missing
    handle.openWatchStream(sink).create({ key: utf8("secret") });
  };
  expect([forget, forgetWatch]).toHaveLength(2);
});

it("shows every key to everybody while authentication is off, and only then", () => {
  const { store } = readers.of(nobody);
  expect(store.range(queryOf("secret")).count).toBe(1);
  expect(state.auth.enable()).toBeUndefined();
  // A reader that a front end has kept since then is of no use to it.
  expect(() => store.range(queryOf("secret"))).toThrow("user name is empty");
});

describe("while authentication is on", () => {
  /** Every way to a key that the handle's reader has. */
  const ways: Readonly<Record<string, (caller: Caller) => unknown>> = {
    range: (caller) => readers.of(caller).store.range(queryOf("secret")),
    "a wide range": (caller) => readers.of(caller).store.range(queryOf("a", "z")),
    "a range that is only counted": (caller) =>
      readers.of(caller).store.range({ ...queryOf("a", "z"), countOnly: true }),
    "a range of the past": (caller) => readers.of(caller).store.range(queryOf("secret", "", 9999)),
    size: (caller) => readers.of(caller).store.rangeSizeBytes(queryOf("a", "z"), 10, 10_000),
    meta: (caller) => readers.of(caller).store.meta(utf8("secret")),
    "the keys of a lease": (caller) => readers.of(caller).store.leaseKeys(lease),
  };

  it.each(Object.keys(ways))("refuses %s", (name) => {
    const way = ways[name] as (caller: Caller) => unknown;
    expect(() => way(nobody)).toThrow("user name is empty");
    expect(() => way(callerOf("user"))).toThrow("permission denied");
    expect(() => way({ user: "root", authRevision: 1 })).toThrow("revision of auth store is old");
  });

  it("gives what the caller may read, and all to root and to the member itself", () => {
    expect(readers.of(callerOf("user")).store.range(queryOf("open")).count).toBe(1);
    for (const caller of [callerOf("root"), system]) {
      const { store } = readers.of(caller);
      expect(store.range(queryOf("a", "z")).count).toBe(2);
      expect(store.leaseKeys(lease)).toHaveLength(2);
    }
  });

  it("refuses a transaction that reads one key too many", () => {
    const read = (key: string): TxnRequest["success"][number] => ({
      request: { kind: "requestRange", value: RangeRequest.create({ key: utf8(key) }) },
    });
    const txn = (...keys: string[]): Uint8Array =>
      TxnRequest.encode(TxnRequest.create({ success: keys.map(read) }));
    const reader = readers.of(callerOf("user"));
    expect(reader.readTxn(txn("open"))).toMatchObject({ succeeded: true });
    expect(reader.readTxn(txn("open", "secret"))).toEqual({
      kind: "error",
      code: "permissionDenied",
    });
  });

  it("ends a watch when its user loses the right, before it hears of what came after", async () => {
    const notices: CallerWatchNotice[] = [];
    const node = { auth: state.auth, accessChanges: new AccessChanges() };
    const streamOf = (user: string): CallerWatches =>
      new CallerWatches(node, state.hub, {
        writable: true,
        callerNow: () => callerOf(user),
        notify: (notice) => void notices.push(notice),
      });
    const watches = streamOf("user");
    const options = {
      rangeEnd: emptyBytes,
      watchId: 0n,
      startRevision: 0 as const,
      previous: false,
      progressNotify: false,
      noPut: false,
      noDelete: false,
      fragment: false,
    };
    const secret = { ...options, key: utf8("secret") };
    expect(() => watches.create(callerOf("user"), secret)).toThrow("permission denied");
    watches.create(callerOf("user"), { ...options, key: utf8("open") });
    streamOf("root").create(callerOf("root"), { ...secret, watchId: 1n });
    put("open");
    state.auth.revokeRole("user", "reader");
    node.accessChanges.check(state.auth);
    put("open");
    put("secret");
    await Promise.resolve();
    put("open");
    expect(notices.map(({ kind }) => kind)).toEqual([
      "created",
      "created",
      "events",
      "denied",
      "events",
    ]);
    expect(notices[3]).toMatchObject({ watchId: 0n, code: "permissionDenied" });
    expect(notices[4]).toMatchObject({ watchId: 1n });
    watches.close();
  });
});
