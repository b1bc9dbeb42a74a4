import { expect, it } from "vitest";
import { fromUtf8, noLease, utf8 } from "../../../src/base/index.ts";
import { MissingRecords } from "../../../src/state/paging/index.ts";
import { BlockingLoads } from "../../../src/node/loading/blocking-loads.ts";
import { WorkingSet, WorkingSets } from "../../../src/node/loading/working-sets.ts";
import { ColdStore } from "../../state/mvcc/support/cold-store.ts";

const keys = Array.from({ length: 2_000 }, (_, at) => `key/${1_000 + at}`);
const range = [utf8("key/"), utf8("key0")] as const;

/** Nothing is in memory, and a record takes a millisecond to read. */
class SlowDisk {
  readonly cold = new ColdStore({ blockSizeBytesTarget: 100, pageSizeBytesMax: 400 });
  readonly loads: BlockingLoads;
  readonly failures: unknown[] = [];
  nowMs = 0;
  fault: Error | undefined;
  #nextTurn: (() => void)[] = [];

  constructor() {
    keys.forEach((_, at) => this.cold.put(keys[(at * 7) % keys.length] as string, "value"));
    this.cold.store.writeBack();
    do {
      this.cold.checkpoint();
    } while (!this.cold.store.isWrittenBack);
    this.cold.reopen();
    const getManySync = (wanted: readonly Uint8Array[]): (Uint8Array | undefined)[] => {
      if (this.fault !== undefined) {
        throw this.fault;
      }
      this.nowMs += wanted.length;
      return wanted.map((key) => this.cold.engine.get(key));
    };
    this.loads = new BlockingLoads(
      this.cold.store,
      { getManySync },
      { monotonicMs: () => this.nowMs, soon: (callback) => void this.#nextTurn.push(callback) },
      {
        onRead: () => undefined,
        afterLoads: () => undefined,
        onFatal: (error) => this.failures.push(error),
      },
    );
  }

  endTurn(): void {
    this.#nextTurn.splice(0).forEach((callback) => callback());
  }

  /** The time for which an execution that does not get to its end blocks. */
  blockedMs(workingSet: WorkingSet, executionMs = 0): number {
    const beganMs = this.nowMs + executionMs;
    const execute = (): void => {
      this.nowMs += executionMs;
      keys.forEach((key) => this.cold.store.value(utf8(key)));
    };
    expect(() => this.loads.run(workingSet, execute)).toThrow(MissingRecords);
    return this.nowMs - beganMs;
  }
}

function stuck(): WorkingSet {
  return Object.assign(new WorkingSet(new WorkingSets()), { rounds: 10 });
}

it("blocks only for what has waited for records four times", () => {
  const disk = new SlowDisk();
  const workingSet = new WorkingSet(new WorkingSets());
  expect([1, 2, 3, 4].map(() => disk.blockedMs(workingSet))).toEqual([0, 0, 0, 100]);
});

it("shares the time of one turn among all", () => {
  const disk = new SlowDisk();
  expect([disk.blockedMs(stuck()), disk.blockedMs(stuck())]).toEqual([100, 0]);
  disk.endTurn();
  expect(disk.blockedMs(stuck())).toBe(100);
});

it("blocks longer for what takes long to repeat", () => {
  const disk = new SlowDisk();
  const workingSet = stuck();
  disk.blockedMs(workingSet, 300);
  disk.endTurn();
  expect(disk.blockedMs(workingSet, 300)).toBe(400);
});

it("stops the member when a read fails, also if the execution swallows errors", () => {
  const disk = new SlowDisk();
  disk.fault = new Error("input/output error");
  disk.loads.run(stuck(), () => {
    expect(() => disk.cold.store.value(utf8("key/1000"))).toThrow(MissingRecords);
    expect(disk.failures).toEqual([]);
  });
  expect(disk.failures).toEqual([disk.fault]);
});

it.each([
  [false, false],
  [false, true],
  [true, false],
  [true, true],
])("shows each row of a range once (backwards: %s, values: %s)", (isReverse, wantsValues) => {
  const { cold, loads } = new SlowDisk();
  // Some are in memory between those that are not.
  keys
    .filter((_, at) => at % 97 === 0)
    .forEach((key) => cold.attempt(() => cold.store.value(utf8(key))));
  const shown: string[] = [];
  loads.run(Object.assign(stuck(), { executionMs: 1e6 }), () =>
    cold.store.visit?.(...range, 1_500, isReverse, wantsValues, (key, start, end) =>
      shown.push(fromUtf8(key.subarray(start, end))),
    ),
  );
  expect(shown).toEqual((isReverse ? keys.toReversed() : keys).slice(0, 1_500));
});

it("takes back a transaction that runs out of time", () => {
  const { cold, loads } = new SlowDisk();
  const { store } = cold;
  const write = (): unknown =>
    store.transact((transaction) => {
      keys.forEach((key) => transaction.put(utf8(key), utf8("other"), noLease));
    });
  expect(() => loads.run(stuck(), write)).toThrow(MissingRecords);
  const rows = cold.attempt(() => store.rows(...range, keys.length, false));
  expect(rows.map(({ value }) => fromUtf8(value))).toEqual(keys.map(() => "value"));
});

it("gives the data store its records at once, until the disk has proved slow", () => {
  const disk = new SlowDisk();
  const missing = { keys: [utf8("any")], isRepeated: false };
  const givenCount = (): number =>
    Array.from({ length: 50 }, () => disk.loads.whileQuick(missing)).filter(Boolean).length;
  expect(givenCount()).toBe(12);
  disk.nowMs += 100;
  expect(givenCount()).toBe(0);
  disk.nowMs += 200;
  expect(givenCount()).toBe(12);
});
