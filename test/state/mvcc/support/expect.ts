// Comparing what the store gives with what the model says, byte by byte.

import { strict as assert } from "node:assert";
import type { Revision } from "../../../../src/base/index.ts";
import { MissingRecords } from "../../../../src/state/paging/index.ts";
import type { Commit, RangeQuery, Store } from "../../../../src/state/mvcc/contract.ts";
import { everything, plainQuery } from "./cold-store.ts";
import { encodeHashed, encodePair } from "./encode.ts";
import type { Model, ModelEvent } from "../model.ts";

export function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}

export function hexPair(event: ModelEvent): string {
  return hex(encodePair(event, { keyOnly: false }));
}

// With Node's own assertions: random runs compare millions of things, and the test runner's take
// longer than the store.

export function expectRange(
  reader: Pick<Store, "range">,
  query: RangeQuery,
  expected: ReturnType<Model["range"]>,
): void {
  const { kvs, count, more } = reader.range(query);
  const { keysOnly } = query;
  const found = {
    count,
    more,
    messages: kvs.map(({ message }) => hex(message)),
    fields: kvs.map(({ field, message }) => [
      field[0],
      hex(field.subarray(field.length - message.length)),
    ]),
  };
  assert.deepEqual(found, {
    count: expected.count,
    more: expected.more,
    messages: expected.pairs.map((event) => hex(encodePair(event, { keyOnly: keysOnly }))),
    fields: kvs.map(({ message }) => [0x12, hex(message)]),
  });
}

export function expectEvents(events: Commit["events"], expected: readonly ModelEvent[]): void {
  const found = events.map((event, i) => {
    const message = hex(event.message);
    const { deleted = false } = expected[i] ?? {};
    return {
      kind: event.kind,
      at: [event.revision, event.sub],
      key: hex(event.key),
      created: event.created,
      previous: [event.previousRevision, event.previousSub],
      leases: [event.lease, event.previousLease],
      pair: expected[i] && message.slice(-hexPair(expected[i]).length),
      begin: message.startsWith(deleted ? "080112" : "12"),
    };
  });
  assert.deepEqual(
    found,
    expected.map((wanted) => {
      const before = wanted.before?.deleted === false ? wanted.before : undefined;
      return {
        kind: wanted.deleted ? "delete" : "put",
        at: [wanted.revision, wanted.sub],
        key: hex(wanted.key),
        created: !wanted.deleted && wanted.version === 1,
        previous: [before?.revision ?? 0, before?.sub ?? 0],
        leases: [wanted.lease, before?.lease ?? 0n],
        pair: hexPair(wanted),
        begin: true,
      };
    }),
  );
}

/** A transaction that has paused shows nothing of itself, and lets nobody in. */
export function expectClosed(store: Store, revision: number): void {
  assert.equal(store.revision, revision);
  const intrusions = [
    () => store.range({ ...plainQuery, ...everything }),
    () => store.meta(everything.key),
    () => store.compactStep(),
    () => store.beginHash(store.revision).step(),
  ];
  for (const intrude of intrusions) {
    assert.throws(intrude, MissingRecords);
  }
  assert.throws(() => store.checkpoint(), /to itself/);
}

/** `attempt` runs its argument until nothing is missing. */
export function expectHash(
  store: Store,
  model: Model,
  revision: number,
  attempt: <T>(work: () => T) => T,
): void {
  const expected = model.hash(revision, encodeHashed);
  for (const begin of ["beginHash", "beginCopyHash"] as const) {
    const walk = store[begin](revision as Revision);
    while (attempt(() => walk.step())) {
      // Goes on to the end.
    }
    assert.equal(walk.hash, expected, begin);
    assert.equal(walk.compactedRevision, model.compacted);
  }
}
