// A commit that is too large to be matched with watchers at once.

import { expect, test, vi } from "vitest";
import { noLease, SeededRng, utf8 } from "../../../src/base/index.ts";
import type { Commit } from "../../../src/state/mvcc/contract.ts";
import { Recovery, storeConfigDefault } from "../../../src/state/mvcc/index.ts";
import type { WatchNotice, WatchOptions } from "../../../src/state/watch/contract.ts";
import { WatchHub } from "../../../src/state/watch/index.ts";

const count = 12_000;
const options: WatchOptions = {
  key: utf8("a"),
  rangeEnd: utf8("b"),
  watchId: 0n,
  startRevision: 0,
  previous: false,
  progressNotify: false,
  noPut: false,
  noDelete: false,
  fragment: false,
};

/** A store, its hub, and a client that watches in `watches` ways. */
function watched(watches: readonly WatchOptions[]) {
  const store = new Recovery(storeConfigDefault, undefined).finish();
  const hub = new WatchHub(store, { rng: new SeededRng(1), progressIntervalMs: 1_000 });
  const notices: WatchNotice[] = [];
  const stream = hub.openStream({ writable: true, notify: (notice) => notices.push(notice) });
  watches.forEach((each) => stream.create(each));
  const put = (...keys: string[]): void => {
    const body = keys.map((key) => utf8(key));
    const { commit } = store.transact((txn) => body.map((key) => txn.put(key, key, noLease)));
    hub.publish(commit as Commit);
  };
  const delivered = (): number[] =>
    notices.flatMap((notice) => (notice.kind === "events" ? [notice.events.length] : []));
  return { store, hub, put, delivered };
}

const other: WatchOptions = { ...options, key: utf8("other"), rangeEnd: new Uint8Array(0) };

test("is given to watchers in steps, whole and in its turn", () => {
  const { store, hub, put, delivered } = watched([options, other]);
  const reads = vi.spyOn(store, "events");
  put("a1");
  expect(delivered()).toEqual([1]);
  put(...Array.from({ length: count }, (_, n) => `a${n}`));
  expect(delivered()).toEqual([1]);
  expect(hub.hasCatchUp).toBe(true);
  let steps = 1;
  while (hub.catchUp()) {
    steps++;
  }
  expect(steps).toBeGreaterThan(10);
  const read = reads.mock.results.flatMap(({ value }) => value as Commit[]);
  expect(Math.max(...read.map(({ events }) => events.length))).toBe(1_000);
  put("a1", "other");
  expect(delivered()).toEqual([1, count, 1, 1]);
});

test("is matched at once if very many watch", () => {
  const { hub, put, delivered } = watched([options, ...Array.from({ length: 600 }, () => other)]);
  put(...Array.from({ length: count }, (_, n) => `a${n}`));
  expect(delivered()).toEqual([count]);
  expect(hub.hasCatchUp).toBe(false);
});
