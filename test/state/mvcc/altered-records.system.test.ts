// Records of which a bit was altered in a way that no checksum shows. Whatever is done with the
// store then works, or ends in a CorruptionError after few loads: never in a search without end for
// a record that cannot be had.

import { expect, it } from "vitest";
import { CorruptionError, finish, SeededRng, toLeaseId, utf8 } from "../../../src/base/index.ts";
import type { Revision } from "../../../src/base/index.ts";
import { WatchHub } from "../../../src/state/watch/index.ts";
import { describeRecord, parseRecordKey } from "../../../src/state/mvcc/recovery/record-keys.ts";
import type { Row } from "../../../src/storage/engine/engine.ts";
import { ColdStore, everything, plainQuery } from "./support/cold-store.ts";
import { FakeEngine } from "./support/fake-engine.ts";
import { chosenSeed } from "../../support/seed.ts";

/** Rounds of loading that an operation on this small store takes at most, by far. */
const roundsMax = 100;
const stepsMax = 500;
const config = {
  memoryBudgetBytes: 0,
  pageSizeBytesMax: 600,
  blockSizeBytesTarget: 500,
  groupPagesMax: 4,
  redoSizeBytesMax: 0,
} as const;
const lease = toLeaseId(0x1234n);
const runs = 40;
const seed = chosenSeed();
const rng = new SeededRng(seed);

function nameOf(n: number): string {
  return `key/${String(n % 60).padStart(3, "0")}`;
}

/** Records of all kinds: old versions, tombstones, leases, compaction half done. */
function makeRows(): Row[] {
  const cold = new ColdStore(config);
  for (let n = 0; n < 160; n++) {
    cold.put(nameOf(n * 37), "v".repeat(n % 40), n % 3 === 0 ? lease : undefined);
    if (n % 7 === 0) {
      cold.delete(nameOf(n * 11));
    }
    if (n % 20 === 19) {
      cold.checkpoint();
    }
  }
  cold.compactFully(60);
  for (let n = 0; n < 10; n++) {
    cold.put(nameOf(n), "last");
  }
  cold.store.compact(100 as Revision);
  cold.checkpoint();
  return cold.engine.scan(new Uint8Array(0), undefined);
}

function steps(work: () => boolean): void {
  for (let step = 0; work(); step++) {
    if (step === stepsMax) {
      throw new Error("the steps do not come to an end");
    }
  }
}

function watch(cold: ColdStore): void {
  const { store } = cold;
  const hub = new WatchHub(store, { rng: new SeededRng(1), progressIntervalMs: 1_000 });
  let watched = 0;
  const stream = hub.openStream({
    writable: true,
    notify: (notice) => {
      watched += notice.kind === "events" ? notice.events.length : 0;
    },
  });
  stream.create({
    ...everything,
    watchId: 0n,
    startRevision: (store.compactedRevision + 1) as Revision,
    previous: true,
    progressNotify: false,
    noPut: false,
    noDelete: false,
    fragment: false,
  });
  steps(() => cold.attempt(() => hub.catchUp(7)));
  expect(watched).toBeGreaterThan(20);
}

function compact(cold: ColdStore): void {
  const { store } = cold;
  store.compact(store.revision);
  steps(() => {
    steps(() => cold.attempt(() => store.compactStep()));
    cold.checkpoint();
    return store.compactionPending;
  });
}

const operations: Readonly<Record<string, (cold: ColdStore) => void>> = {
  range: (cold) => cold.attempt(() => cold.store.range({ ...plainQuery, ...everything })),
  "old range": (cold) => {
    const revision = (cold.store.compactedRevision + 5) as Revision;
    const query = { ...plainQuery, ...everything, revision };
    cold.attempt(() => cold.store.range(query));
    cold.attempt(() => cold.store.range({ ...query, sortTarget: "value", sortOrder: "descend" }));
    cold.attempt(() => cold.store.range({ ...query, countOnly: true }));
  },
  lease: (cold) => cold.attempt(() => cold.store.leaseKeys(lease)),
  watch,
  hash: (cold) => {
    const walk = cold.store.beginHash(cold.store.revision);
    steps(() => cold.attempt(() => walk.step()));
  },
  export: (cold) => {
    const all = cold.store.beginExport();
    steps(() => cold.attempt(() => all.next() !== undefined));
  },
  put: (cold) => {
    for (let n = 0; n < 60; n += 3) {
      cold.put(nameOf(n), "new", n % 2 === 0 ? lease : undefined);
      cold.store.trim();
    }
    const deletion = { key: utf8("key/01"), rangeEnd: utf8("key/02") };
    cold.attempt(() => cold.store.transact((txn) => finish(txn.deleteRange(deletion, true))));
    cold.checkpoint();
  },
  compact,
};

const madeRows = makeRows();

/** Does everything with a store in which one record is another. Throws what it should not. */
function operateOn(key: Uint8Array, record: Uint8Array): { readonly refused: number } {
  let refused = 0;
  for (const [name, operate] of Object.entries(operations)) {
    const engine = new FakeEngine();
    const puts = madeRows.map((row) => ({ kind: "put" as const, key: row[0], value: row[1] }));
    engine.write(puts, 0, true);
    engine.damage(key, record);
    try {
      operate(new ColdStore(config, engine, roundsMax));
    } catch (error) {
      if (!(error instanceof CorruptionError)) {
        throw new Error(`${name}: ${String(error)}`, { cause: error });
      }
      refused++;
    }
  }
  return { refused };
}

function flipped(record: Uint8Array, at: number, bit: number): Uint8Array {
  const altered = record.slice();
  altered[at] = (altered[at] as number) ^ (1 << bit);
  return altered;
}

function rowsOf(kind: string): Row[] {
  return madeRows.filter(([key]) => parseRecordKey(key).kind === kind);
}

it("is about records of which nothing is wrong", () => {
  for (const kind of ["page", "group", "block"]) {
    const [key, record] = rowsOf(kind)[1] as Row;
    expect(operateOn(key, record)).toEqual({ refused: 0 });
  }
});

it.each([
  // A page of the block tree that names blocks which no search finds.
  ["page", 35, 7],
  // A reference to a page that was never written.
  ["group", 24, 4],
  ["group", 25, 7],
  // A block whose last event lies before the others.
  ["block", 389, 1],
] as const)("an altered bit of every %s: byte %i, bit %i", (kind, at, bit) => {
  for (const [key, record] of rowsOf(kind)) {
    operateOn(key, flipped(record, at % record.length, bit));
  }
});

it.each(["page", "group", "block"] as const)("any altered bit of a %s", (kind) => {
  const rows = rowsOf(kind);
  let refused = 0;
  for (let run = 0; run < runs; run++) {
    const [key, record] = rows[rng.below(rows.length)] as Row;
    const at = rng.below(record.length);
    const bit = rng.below(8);
    try {
      refused += operateOn(key, flipped(record, at, bit)).refused;
    } catch (error) {
      const where = `seed ${seed}: bit ${bit} of byte ${at} of ${describeRecord(key)}`;
      throw new Error(`${where}: ${String(error)}`, { cause: error });
    }
  }
  expect(refused).toBeGreaterThan(runs / 10);
});

it("another version that keeps coming is refused, though its group was evicted in between", () => {
  const cold = new ColdStore({ ...config });
  for (let n = 0; n < 60; n++) {
    cold.put(nameOf(n), "v");
  }
  cold.checkpoint();
  const [key, record] = cold.engine
    .scan(Uint8Array.of(0x70), Uint8Array.of(0x71))
    .find(([, page]) => page[1] === 38) as Row;
  // The stamp.
  cold.engine.damage(key, flipped(record, 20, 6));
  let calls = 0;
  const read = (): void => {
    // The group goes each time that the page has come.
    for (let trims = calls++ % 2 === 0 ? 2 : 0; trims > 0; trims--) {
      cold.store.trim();
    }
    cold.store.range({ ...plainQuery, key: utf8(nameOf(0)), rangeEnd: new Uint8Array(0) });
  };
  expect(() => cold.attempt(read)).toThrow(/^page \d+ has stamp \d+, not \d+$/);
  expect(cold.loads.rounds).toBeLessThan(100);
});
