// A random run of one store: transactions (some failing), reads, slow checkpoints, compaction,
// eviction, late records, and crashes that lose unsynced batches. Every answer is compared with the
// model's; everything is drawn from the seed.

import { strict as assert } from "node:assert";
import { expect } from "vitest";
import { finish, SeededRng } from "../../../../src/base/index.ts";
import type { Revision, Steps } from "../../../../src/base/index.ts";
import type {
  Commit,
  RangeQuery,
  Store,
  ValueStore,
  WriteTransaction,
} from "../../../../src/state/mvcc/contract.ts";
import { dataRecords, mainRecords } from "../../../../src/state/mvcc/index.ts";
import { MissingRecords } from "../../../../src/state/paging/index.ts";
import type { StoreConfig } from "../../../../src/state/mvcc/index.ts";
import { parseRecordKey } from "../../../../src/state/mvcc/recovery/record-keys.ts";
import type { BatchOperation } from "../../../../src/storage/engine/engine.ts";
import { readLatest, readLease } from "./latest-reads.ts";
import { checkDirectory, checkHistory } from "./check-records.ts";
import { plainQuery } from "./cold-store.ts";
import { Draw, leases } from "./draw.ts";
import type { Step } from "./draw.ts";
import { expectClosed, expectEvents, expectHash, expectRange, hex, hexPair } from "./expect.ts";
import { FakeEngine } from "./fake-engine.ts";
import { Model } from "../model.ts";
import type { ModelEvent } from "../model.ts";
import { openAtOnce, type Opening, redoParts } from "./open.ts";
import { PinnedReads } from "./pinned-reads.ts";
import { emptyTally } from "./tally.ts";

type Operation =
  | { readonly kind: "txn"; readonly steps: readonly Step[] }
  | { readonly kind: "compact"; readonly revision: number };

type Records = { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[];

class Abort extends Error {}

export class Workload {
  readonly tally = emptyTally();
  readonly #rng: SeededRng;
  readonly #config: StoreConfig;
  readonly #engine = new FakeEngine();
  readonly #model = new Model();
  readonly #log: Operation[] = [];
  /** State after each number of operations. */
  readonly #after: { readonly revision: number; readonly compacted: number }[] = [
    { revision: 1, compacted: 0 },
  ];
  #store: ValueStore;
  #inFlight: { readonly operations: readonly BatchOperation[]; readonly tag: number } | undefined;
  #late: Records[] = [];
  readonly #draw: Draw;
  /** For questions that do not change what the life is. */
  readonly #aside: Draw;
  readonly #chance: SeededRng;
  readonly #pinned: PinnedReads;

  constructor(seed: number) {
    this.#rng = new SeededRng(seed);
    const rng = this.#rng;
    this.#config = {
      memoryBudgetBytes: [2_000, 20_000, 200_000, 20_000_000][rng.below(4)] as number,
      pageSizeBytesMax: [300, 600, 2_000][rng.below(3)] as number,
      blockSizeBytesTarget: [200, 500, 2_000][rng.below(3)] as number,
      groupPagesMax: [2, 4, 8][rng.below(3)] as number,
      redoSizeBytesMax: [0, 2_000, 20_000, 1_000_000][rng.below(4)] as number,
      redoEventsMax: seed % 5 === 0 ? 30 : Number.POSITIVE_INFINITY,
      redoKeysMany: seed % 7 === 0 ? 10 : Number.POSITIVE_INFINITY,
      compactionDebtBytesMin: 2_000,
      unreadBytesMin: 0,
      stepKeysMax: [1, 3, 256][seed % 3] as number,
      records: seed % 2 === 0 ? mainRecords : dataRecords,
    };
    const isOfData = this.#config.records === dataRecords;
    this.#draw = new Draw(rng, isOfData);
    this.#aside = new Draw(new SeededRng(seed + 1_000_000), isOfData);
    this.#chance = new SeededRng(seed + 2_000_000);
    this.#pinned = new PinnedReads(this.#model, this.#aside, this.#chance, this.tally);
    this.#store = this.#open();
  }

  run(steps: number): void {
    for (let i = 0; i < steps; i++) {
      this.#step();
      this.#pinned.step(this.#store, (work) => this.#attempt(work));
    }
    this.#settle();
    this.#readEverything();
    this.#crash();
    this.#readEverything();
  }

  #step(): void {
    const draw = this.#rng.below(100);
    if (draw < 50) {
      this.#transaction();
    } else if (draw < 68) {
      this.#readSomething();
    } else if (draw < 80) {
      this.#checkpoint();
    } else if (draw < 84) {
      this.#compact();
    } else if (draw < 93) {
      this.#compactSteps(1 + this.#rng.below(20));
    } else if (draw < 96) {
      this.#store.trim();
    } else if (draw < 97) {
      this.#store.condense();
    } else if (draw < 98) {
      this.#deliverLate();
    } else if (draw < 99) {
      this.#settle();
    } else {
      this.#crash();
    }
  }

  // Writing.

  #transaction(): void {
    const steps = Array.from(
      { length: 1 + this.#rng.below(this.#rng.below(4) === 0 ? 12 : 2) },
      () => this.#draw.step(),
    );
    const aborts = this.#rng.below(10) === 0;
    const model = this.#model;
    model.begin();
    const expected = steps.map((step) =>
      step.kind === "put" ? model.put(step.key, step.value, step.lease) : model.delete(step.range),
    );
    const queries = steps.map(() =>
      this.#rng.below(4) === 0 ? this.#draw.query(this.#model) : undefined,
    );
    const wanted = queries.map((query) => (query === undefined ? undefined : model.range(query)));
    const wantPrevious = this.#rng.below(2) === 0;
    // The model has run ahead: reads inside are compared after the last step only.
    const last = steps.length - 1;
    const applyStep = this.#applyStep.bind(this);
    const body = function* (txn: WriteTransaction): Steps<void> {
      for (const [i, step] of steps.entries()) {
        yield* applyStep(txn, step, expected[i], wantPrevious);
        assert.ok(txn.revision <= model.visible);
      }
      const query = queries[last];
      if (query !== undefined) {
        expectRange(txn, query, wanted[last] as ReturnType<Model["range"]>);
      }
      assert.equal(txn.revision, model.visible);
      if (aborts) {
        throw new Abort();
      }
    };
    const commit = this.#commit(body);
    if (commit === "aborted") {
      model.abort();
      this.tally.aborts++;
      assert.equal(this.#store.revision, model.revision);
      return;
    }
    model.commit();
    this.#log.push({ kind: "txn", steps });
    this.#after.push({ revision: model.revision, compacted: model.compacted });
    this.tally.transactions++;
    assert.equal(this.#store.revision, model.revision);
    this.#expectCommit(commit, model.revision);
  }

  #commit(body: (txn: WriteTransaction) => Steps<void>): Commit | undefined | "aborted" {
    try {
      return this.#attempt(() => {
        const steps = this.#store.transactInSteps(body);
        let step = steps.next();
        for (; step.done !== true; step = steps.next()) {
          this.tally.pauses++;
          expectClosed(this.#store, this.#model.revision);
        }
        return step.value.commit;
      });
    } catch (error) {
      if (error instanceof Abort) {
        return "aborted";
      }
      throw error;
    }
  }

  *#applyStep(
    txn: WriteTransaction,
    step: Step,
    expected: ModelEvent | readonly ModelEvent[] | undefined,
    wantPrevious: boolean,
  ): Steps<void> {
    if (step.kind === "put") {
      const replaced = txn.put(step.key, step.value, step.lease);
      const event = expected as ModelEvent | undefined;
      assert.deepEqual(
        replaced,
        event === undefined
          ? undefined
          : {
              createRevision: event.create,
              modRevision: event.revision,
              version: event.version,
              lease: event.lease,
            },
      );
      return;
    }
    const result = yield* txn.deleteRange(step.range, wantPrevious);
    const doomed = expected as readonly ModelEvent[];
    assert.equal(result.deleted, doomed.length);
    if (wantPrevious) {
      expect(result.previous.map((pair) => hex(pair.message))).toEqual(doomed.map(hexPair));
    }
  }

  #expectCommit(commit: Commit | undefined, revision: number): void {
    const events = this.#model.eventsOf(revision, revision);
    const changed = commit !== undefined;
    if (!changed) {
      return;
    }
    assert.equal(commit.revision, revision);
    expectEvents(commit.events, events);
  }

  #compact(): void {
    const model = this.#model;
    const span = model.revision - model.compacted;
    if (span === 0) {
      return;
    }
    const ahead = this.#rng.below(3) === 0 ? span : 1 + this.#rng.below(span);
    model.compacted += ahead;
    this.#store.compact(model.compacted as Revision);
    this.#log.push({ kind: "compact", revision: model.compacted });
    this.#after.push({ revision: model.revision, compacted: model.compacted });
    this.tally.compactions++;
  }

  #compactSteps(steps: number): void {
    for (let i = 0; i < steps; i++) {
      if (!this.#attempt(() => this.#store.compactStep())) {
        return;
      }
      this.tally.sweeps++;
    }
  }

  // Write-back.

  #checkpoint(): void {
    if (this.#inFlight === undefined) {
      const { operations } = this.#store.checkpoint();
      this.#inFlight = { operations, tag: this.#log.length };
      this.tally.checkpoints++;
      const isPatch = ({ key }: BatchOperation) => parseRecordKey(key).kind === "patch";
      this.tally.patches += operations.filter(isPatch).length;
      if (this.#rng.below(2) === 0) {
        return;
      }
    }
    this.#finishCheckpoint();
  }

  #finishCheckpoint(): void {
    const inFlight = this.#inFlight;
    if (inFlight !== undefined) {
      this.#engine.write(inFlight.operations, inFlight.tag, this.#rng.below(4) === 0);
      this.#inFlight = undefined;
      this.#store.checkpointDone();
    }
  }

  /** Lets compaction come to its end. */
  #settle(): void {
    this.#pinned.release();
    for (let rounds = 0; rounds < 200; rounds++) {
      this.#compactSteps(10_000);
      if (!this.#store.compactionPending && this.#store.pendingBytes === 0) {
        break;
      }
      this.#checkpoint();
      this.#finishCheckpoint();
      this.#store.trim();
    }
    this.#finishCheckpoint();
    assert.equal(this.#store.compactionPending, false);
    assert.equal(this.#store.pendingBytes, 0);
    checkDirectory(this.#engine, this.#config.records);
    checkHistory(this.#engine, this.#config.records, this.#model, true);
    assert.equal(this.#store.keyCount, this.#model.keyCount());
    // What is counted as it changes is what a start counts, unless it is to repeat some marks:
    // those of a compaction that found nothing to free are in no checkpoint of their own.
    const again = this.#open();
    const isSame = again.compactedRevision === this.#store.compactedRevision;
    if (!again.compactionPending && isSame) {
      assert.equal(again.sizeInUseBytes, this.#store.sizeInUseBytes);
    }
  }

  #crash(): void {
    this.#pinned.release();
    const inFlight = this.#inFlight;
    if (inFlight !== undefined && this.#rng.below(2) === 0) {
      this.#engine.write(inFlight.operations, inFlight.tag, false);
    }
    this.#inFlight = undefined;
    this.#late = [];
    const losable = this.#engine.losable;
    const kept = this.#rng.below(losable + 1);
    const tag = this.#engine.crash(kept);
    this.tally.crashes++;
    this.tally.lostBatches += losable - kept;
    checkDirectory(this.#engine, this.#config.records);
    this.#redoInParts(tag);
    this.#store = this.#open();
    const after = this.#after[tag] as { revision: number; compacted: number };
    assert.equal(this.#store.revision, after.revision);
    assert.equal(this.#store.compactedRevision, after.compacted);
    for (const operation of this.#log.slice(tag)) {
      this.#replay(operation);
    }
    assert.equal(this.#store.revision, this.#model.revision);
  }

  #replay(operation: Operation): void {
    if (operation.kind === "compact") {
      this.#store.compact(operation.revision as Revision);
      return;
    }
    const commit = this.#attempt(
      () =>
        this.#store.transact((txn) => {
          for (const step of operation.steps) {
            if (step.kind === "put") {
              txn.put(step.key, step.value, step.lease);
            } else {
              finish(txn.deleteRange(step.range, false));
            }
          }
        }).commit,
    );
    if (commit !== undefined) {
      this.#expectCommit(commit, commit.revision);
    }
    if (this.#rng.below(4) === 0) {
      this.#store.trim();
    }
  }

  /** A start with another budget, which may be killed after any of its batches. */
  #redoInParts(tag: number): void {
    const memoryBudgetBytes = [1_000, 8_000, 20_000_000][this.#chance.below(3)] as number;
    for (const batch of redoParts(this.#opening({ ...this.#config, memoryBudgetBytes }))) {
      this.#engine.write(batch, tag, false);
      this.tally.redoBatches++;
      checkDirectory(this.#engine, this.#config.records);
      if (this.#chance.below(8) === 0) {
        return;
      }
    }
  }

  #open(): ValueStore {
    return openAtOnce(this.#opening(this.#config));
  }

  #opening(config: StoreConfig): Opening {
    const blocksAtOnce = this.#chance.below(2) === 0 ? 1 : 100;
    return { engine: this.#engine, config, blocksAtOnce, attempt: this.#attempt.bind(this) };
  }

  // Reading.

  #readSomething(): void {
    const model = this.#model;
    const bounds = [this.#aside.key(), this.#aside.key()] as const;
    const presence = readLatest(this.#store, model, bounds, this.#chance, (work) =>
      this.#attempt(work),
    );
    assert.ok(typeof presence !== "number" || this.#config.records === dataRecords);
    this.tally.numbers += typeof presence === "number" ? 1 : 0;
    switch (this.#rng.below(8)) {
      case 0: {
        const lease = this.#draw.pick(leases);
        if (lease !== 0n) {
          const between = [this.#aside.key(), this.#aside.key()] as const;
          readLease(this.#store, model, lease, between, (work) => this.#attempt(work));
        }
        break;
      }
      case 1:
        this.#readEvents();
        break;
      case 2: {
        const event = model.events[this.#rng.below(model.events.length + 1)];
        const [revision, sub] = event === undefined ? [9_999, 0] : [event.revision, event.sub];
        const pair = this.#attempt(() => this.#store.at(revision as Revision, sub));
        const expected = model.at(revision, sub);
        assert.equal(pair && hex(pair.message), expected && hexPair(expected));
        break;
      }
      case 3: {
        const key = this.#draw.key();
        const event = model.latest(key);
        const live = event === undefined || event.deleted ? undefined : event;
        const pair = this.#attempt(() => this.#store.get(key));
        assert.equal(pair && hex(pair.message), live && hexPair(live));
        const meta = this.#attempt(() => this.#store.meta(key));
        assert.equal(meta?.modRevision, live?.revision);
        assert.equal(meta?.lease, live?.lease);
        break;
      }
      default: {
        const query = this.#draw.query(this.#model);
        const expected = model.range(query);
        this.#attempt(() => expectRange(this.#store, query, expected));
        this.tally.ranges++;
      }
    }
  }

  #readEvents(): void {
    const model = this.#model;
    const low = Math.max(model.compacted, 2);
    if (low > model.revision) {
      return;
    }
    const from = low + this.#rng.below(model.revision - low + 1);
    const to = from + this.#rng.below(model.revision - from + 1);
    const max = 1 + this.#rng.below(50);
    const commits = this.#attempt(() => this.#store.events(from as Revision, to as Revision, max));
    const events = commits.flatMap((commit) => commit.events);
    expectEvents(events, model.eventsOf(from, to).slice(0, max));
  }

  /** Every key at some revisions, every lease, every event, and the hash. */
  #readEverything(): void {
    const model = this.#model;
    const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
    const oldest = Math.max(model.compacted, 1);
    const revisions = [0, oldest, oldest + this.#rng.below(model.revision - oldest + 1)];
    for (const revision of revisions) {
      const query: RangeQuery = { ...plainQuery, ...all, revision: revision as Revision };
      const expected = model.range(query);
      this.#attempt(() => expectRange(this.#store, query, expected));
    }
    for (const lease of leases.slice(1)) {
      const keys = this.#attempt(() => this.#store.leaseKeys(lease));
      expect(keys.map(hex)).toEqual(model.leaseKeys(lease).map(hex));
    }
    assert.equal(this.#store.keyCount, model.keyCount());
    for (const revision of [model.revision, revisions[2] as number]) {
      expectHash(this.#store, model, revision, (work) => this.#attempt(work));
    }
  }

  // Loading.

  #attempt<T>(work: () => T, into: Pick<Store, "load"> = this.#store): T {
    for (let tries = 0; tries < 2_000; tries++) {
      try {
        return work();
      } catch (error) {
        if (!(error instanceof MissingRecords)) {
          throw error;
        }
        this.tally.missing++;
        expect(error.keys.length).toBeGreaterThan(0);
        const records = error.keys.map((key) => ({ key, value: this.#engine.get(key) }));
        if (into === this.#store && this.#rng.below(20) === 0) {
          this.#late.push(error.keys.map((key) => ({ key, value: this.#engine.get(key) })));
        }
        into.load(records);
      }
    }
    throw new Error("records keep missing");
  }

  /** Hands over records as they were read some time ago. */
  #deliverLate(): void {
    for (const records of this.#late.splice(0, 1 + this.#rng.below(2))) {
      this.tally.lateRecords += records.length;
      this.#store.load(records);
    }
  }
}
