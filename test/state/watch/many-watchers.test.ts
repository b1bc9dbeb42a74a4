// Many watchers catch up at once, as when the clients of a failed member have come over.

import { expect, test } from "vitest";
import { emptyBytes, noLease, SeededRng, toRevision, utf8 } from "../../../src/base/index.ts";
import { Recovery, storeConfigDefault } from "../../../src/state/mvcc/index.ts";
import type { WatchOptions } from "../../../src/state/watch/contract.ts";
import { WatchHub } from "../../../src/state/watch/index.ts";

const count = 500;
const valueBytes = 2_000;
const options: WatchOptions = {
  key: utf8("a"),
  rangeEnd: utf8("b"),
  watchId: 0n,
  startRevision: toRevision(2),
  previous: false,
  progressNotify: false,
  noPut: false,
  noDelete: false,
  fragment: false,
};

/** `count` watchers after as many puts: what each hears, and the events of each step. */
function catchUp(optionsOf: (at: number) => Partial<WatchOptions>) {
  const store = new Recovery(storeConfigDefault, undefined).finish();
  for (let at = 0; at < count; at++) {
    store.transact((txn) => txn.put(utf8(`a${at}`), new Uint8Array(valueBytes), noLease));
  }
  const hub = new WatchHub(store, { rng: new SeededRng(1), progressIntervalMs: 1_000 });
  const heard = Array.from({ length: count }, (_, at) => {
    const revisions: number[] = [];
    const stream = hub.openStream({
      writable: true,
      notify: (notice) => {
        if (notice.kind === "events") {
          revisions.push(...notice.events.map(({ event }) => event.revision));
        }
      },
    });
    stream.create({ ...options, ...optionsOf(at) });
    return revisions;
  });
  const steps: number[] = [];
  while (hub.hasCatchUp) {
    const before = hub.stats().eventsDelivered;
    hub.catchUp();
    steps.push(hub.stats().eventsDelivered - before);
  }
  return { heard, steps };
}

test.each([1, 50, count])("a step sends a bounded amount, from %i start revisions", (starts) => {
  const startOf = (at: number): number => 2 + ((at * 37) % starts);
  const { heard, steps } = catchUp((at) => ({ startRevision: toRevision(startOf(at)) }));
  expect(Math.max(...steps) * valueBytes).toBeLessThan(10 * 1024 * 1024);
  expect(steps.length).toBeLessThan(150);
  heard.forEach((revisions, at) => {
    const start = startOf(at);
    expect(revisions).toEqual(Array.from({ length: count + 2 - start }, (_, n) => start + n));
  });
});

test("steps are not shortened by watchers that hear little", () => {
  const { heard, steps } = catchUp((at) => ({ key: utf8(`a${at}`), rangeEnd: emptyBytes }));
  expect(steps.length).toBeLessThan(8);
  expect(heard).toEqual(Array.from({ length: count }, (_, at) => [at + 2]));
});
