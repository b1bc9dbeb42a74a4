// The record store answers as a sorted array does, through rollbacks, pins, eviction, late and
// outdated loads, and crashes. In the end it leaves nothing behind in the engine.

import { expect, it } from "vitest";
import {
  assert,
  bytesToHex,
  compareBytes,
  emptyBytes,
  SeededRng,
} from "../../../src/base/index.ts";
import { MissingRecords } from "../../../src/state/paging/index.ts";
import type { PinnedReader } from "../../../src/state/records/contract.ts";
import { DigestCheck, metaKeys } from "../../../src/state/records/index.ts";
import type { BatchOperation } from "../../../src/storage/engine/engine.ts";
import { chosenSeed } from "../../support/seed.ts";
import { ColdRecords } from "./cold-records.ts";
import {
  type Model,
  randomKey,
  randomReads,
  randomValue,
  rowsShownTo,
  textOf,
  without,
  withRecord,
} from "./sorted-model.ts";

const everything = [emptyBytes, Uint8Array.of(9)] as const;

class Run {
  readonly #rng: SeededRng;
  readonly #cold: ColdRecords;
  #model: Model = [];
  #stored: Model = [];
  #writing: { operations: readonly BatchOperation[]; model: Model } | undefined;
  #pins: { reader: PinnedReader; model: Model }[] = [];
  #lateLoads: (() => void)[] = [];
  /** What the engine had before the last change of each record. */
  readonly #outdated = new Map<string, Uint8Array | undefined>();

  constructor(seed: number) {
    this.#rng = new SeededRng(seed);
    const [pageBytesMax, memoryBudgetBytes] = [
      64 << this.#rng.below(4),
      1_000 << this.#rng.below(8),
    ];
    this.#cold = new ColdRecords({ pageBytesMax, memoryBudgetBytes, stepRows: 7 });
  }

  step(isGrowing: boolean): void {
    const rng = this.#rng;
    const choice = rng.below(100);
    if (choice < 45) {
      this.#write(isGrowing);
    } else if (choice < 60) {
      const read = randomReads(rng);
      this.#attempt(() => read(this.#cold.store, this.#model));
    } else if (choice < 75) {
      this.#checkpointStep();
    } else if (choice < 85) {
      this.#pinStep();
    } else if (choice < 99) {
      this.#cold.store.trim();
      this.#lateLoads.splice(rng.below(8), 1)[0]?.();
    } else {
      this.#crash();
    }
  }

  finish(): void {
    const cold = this.#cold;
    this.#pins.forEach(({ reader }) => reader.release());
    const check = new DigestCheck(cold.store);
    cold.attempt(() => check.add(cold.store.rows(...everything, 10_000, false)));
    expect(check.finish()).toBe(cold.store.digestAt(cold.store.revision));
    expect(cold.store.recordCount).toBe(this.#model.length);
    cold.attempt(() =>
      cold.store.transact((transaction) =>
        this.#model.forEach(({ key }) => transaction.delete(key)),
      ),
    );
    do {
      this.#checkpointStep();
    } while (this.#writing !== undefined || cold.store.hasChanges);
    const left = cold.engine.scan(emptyBytes, undefined).map(([key]) => key);
    expect(left.filter((key) => !metaKeys.some((meta) => compareBytes(meta, key) === 0))).toEqual(
      [],
    );
    expect([cold.store.liveBytes, cold.store.digestAt(cold.store.revision)]).toEqual([0, 0]);
  }

  #write(isGrowing: boolean): void {
    const rng = this.#rng;
    const { store } = this.#cold;
    const from = rng.below(this.#model.length + 1);
    const isRun = rng.below(2) === 0;
    const changes = Array.from({ length: 1 + rng.below(12) }, (_, at) => ({
      key: (isRun ? this.#model[from + at]?.key : undefined) ?? randomKey(rng),
      value: rng.below(10) < (isGrowing ? 8 : 1) ? randomValue(rng) : undefined,
    }));
    const [read, fails, revision] = [randomReads(rng), rng.below(8) === 0, store.revision + 1];
    const write = (): Model =>
      store.transact((transaction) => {
        let model = this.#model;
        for (const { key, value } of changes) {
          const rest = without(model, key);
          const wasThere =
            value === undefined ? transaction.delete(key, true) : !transaction.put(key, value);
          expect(wasThere).toBe(rest.length < model.length);
          model = value === undefined ? rest : withRecord(rest, { key, value, revision });
        }
        if (changes.length === 1) {
          read(transaction, model);
        }
        if (fails) {
          throw new RangeError("given up");
        }
        return model;
      });
    if (fails) {
      expect(() => this.#attempt(write)).toThrow("given up");
      return;
    }
    const before = this.#model;
    this.#model = this.#attempt(write);
    for (const { key, revision: written } of before.slice(from, from + 3)) {
      expect(this.#attempt(() => store.isUnchangedSince(key, written - 1))).toBe(false);
    }
  }

  #checkpointStep(): void {
    const { store, engine } = this.#cold;
    if (this.#writing === undefined) {
      this.#writing = { operations: store.checkpoint().operations, model: this.#model };
      return;
    }
    // Only now are its bytes read, which later writes must not have changed.
    this.#writing.operations.forEach(({ key }) =>
      this.#outdated.set(bytesToHex(key), engine.get(key)),
    );
    engine.write(this.#writing.operations, 0, false);
    this.#stored = this.#writing.model;
    this.#writing = undefined;
    store.checkpointDone();
  }

  #pinStep(): void {
    const at = this.#rng.below(5);
    const pin = this.#pins[at];
    if (pin === undefined) {
      this.#pins.push({ reader: this.#cold.store.pin(), model: this.#model });
      return;
    }
    const read = randomReads(this.#rng);
    this.#attempt(() => read(pin.reader, pin.model));
    if (this.#rng.below(2) === 0) {
      const [start, end] = everything;
      const shown: string[] = [];
      const query = { start, end, limit: 150, isReverse: at % 2 === 0, wantsValues: true };
      for (const step of pin.reader.visitInSteps(query, rowsShownTo(shown))) {
        this.#attempt(() => step?.(pin.reader));
        this.#cold.store.trim();
      }
      expect(shown).toEqual(
        textOf((query.isReverse ? pin.model.toReversed() : pin.model).slice(0, 150)),
      );
      pin.reader.release();
      this.#pins.splice(at, 1);
    }
  }

  #crash(): void {
    this.#cold.reopen();
    this.#model = this.#stored;
    this.#writing = undefined;
    this.#pins = [];
    this.#lateLoads = [];
  }

  #attempt<T>(work: () => T): T {
    const { store, engine, source } = this.#cold;
    for (let round = 0; ; round++) {
      assert(round < 10_000, "records keep missing");
      try {
        return this.#rng.below(4) === 0 ? store.withSource(source, work) : work();
      } catch (error) {
        if (!(error instanceof MissingRecords)) {
          throw error;
        }
        const isExact = error.isRepeated;
        const read = (key: Uint8Array) => {
          const name = bytesToHex(key);
          const isOutdated = !isExact && this.#outdated.has(name) && this.#rng.below(4) === 0;
          return {
            key,
            value: isOutdated ? this.#outdated.get(name)?.slice() : engine.get(key),
            isExact,
          };
        };
        store.load(error.keys.map(read));
        // Another read has missed the same, and its answer comes late.
        const [pending, records] = [store.beginLoad(), error.keys.map(read)];
        this.#lateLoads = [...this.#lateLoads.slice(-20), () => pending.install(records)];
      }
    }
  }
}

it("answers as the model does, whatever is pinned, evicted or lost", () => {
  for (let seed = chosenSeed(); seed < chosenSeed() + 12; seed++) {
    const run = new Run(seed);
    for (let step = 0; step < 900; step++) {
      run.step(step % 450 < 300);
    }
    run.finish();
  }
}, 120_000);
