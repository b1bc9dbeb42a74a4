// A fault in the code of a command: on one state, and on a cluster that goes on and starts again.

import { expect, it, vi } from "vitest";
import {
  Alarms,
  Applier,
  type ApplyOutcome,
  type Operation,
  type DataTransaction,
  encodeCommand,
  encodeOperation,
  FeatureLevel,
  RevisionBumps,
  RevisionTimes,
  type OperationResult,
} from "../../../src/state/apply/index.ts";
import type { CommandKind } from "../../../src/state/apply/command.ts";
import { transactInParts } from "../../../src/state/apply/data-operation.ts";
import {
  GuardedTransaction,
  usualRecordsMax,
} from "../../../src/state/apply/guarded-transaction.ts";
import { AuthStore } from "../../../src/state/auth/index.ts";
import {
  CorruptionError,
  fromUtf8,
  newestFeatureLevel,
  system,
  toClusterId,
  toLogIndex,
  toTerm,
  utf8,
} from "../../../src/base/index.ts";
import { Lessor } from "../../../src/state/lease/index.ts";
import { Membership } from "../../../src/state/membership/index.ts";
import { MissingRecords } from "../../../src/state/paging/index.ts";
import { type Database, KeySpace, TooMuchWork } from "../../../src/state/keyspace/index.ts";
import { KeyEntry } from "../../../src/state/keyspace/key-entry.ts";
import { DataMaintenance } from "../../../src/wire/index.ts";
import { emptyDataStore } from "../records/cold-records.ts";
import { ModelStore } from "./model-store.ts";

/** What an operation does when it comes to a word, or to its end. */
type Deeds = Readonly<Record<string, (transaction: DataTransaction) => void>>;

/** Its operation writes each word as a key, and then does what the word stands for. */
class World {
  readonly data = emptyDataStore();
  readonly #deeds: Deeds;
  #index = 1;
  readonly #applier: Applier;
  readonly #operation: Operation<string, readonly string[]>;

  constructor(deeds: Deeds) {
    this.#deeds = deeds;
    this.#operation = {
      number: 7,
      name: "Words",
      request: { encode: utf8, decode: fromUtf8 },
      stoppedBy: () => false,
      authorize: () => undefined,
      execute: (transaction, request, parts) => {
        const written = request.split(" ").map((word) => {
          const failure = parts.begin();
          if (failure !== undefined) {
            return String(failure);
          }
          transaction.put(utf8(word), utf8("1"));
          this.#deeds[word]?.(transaction);
          return word;
        });
        parts.end();
        this.#deeds["end"]?.(transaction);
        return written;
      },
      failed: (request, failure) => request.split(" ").map(() => String(failure)),
    };
    const parts = {
      store: new ModelStore(),
      data: this.data,
      lessor: new Lessor(),
      membership: Membership.bootstrap(toClusterId(1n), []),
      alarms: new Alarms(),
      auth: new AuthStore(),
      features: new FeatureLevel(),
      bumps: new RevisionBumps(),
      times: new RevisionTimes(),
    };
    parts.features.raise(newestFeatureLevel);
    this.#applier = new Applier(parts, [this.#operation]);
  }

  apply(request: string): { value: unknown; faults: readonly unknown[] } {
    const { result, faults } = this.#apply("operation", encodeOperation(this.#operation, request));
    return { value: (result as OperationResult<unknown>).value, faults };
  }

  /** What the leader has done from time to time, when it is `clockMs`. */
  maintain(clockMs: number): ApplyOutcome {
    const work = { term: 1, clockMs, expiredMax: 10, sweptMax: 10 };
    const request = DataMaintenance.encode({ ...DataMaintenance.create(), ...work });
    return this.#apply("dataMaintenance", request);
  }

  #apply(kind: CommandKind, body: Uint8Array): ApplyOutcome {
    const data = encodeCommand(kind, body, { origin: 1n, sequence: 1, ...system });
    const entry = { index: toLogIndex(this.#index + 1), term: toTerm(1), data };
    const outcome = this.#applier.applyAtOnce(entry);
    this.#index++;
    return outcome;
  }

  get keys(): readonly string[] {
    return this.data.keys(utf8(" "), utf8("~"), 1000, false).map(fromUtf8);
  }
}

const throwing = (error: Error) => (): never => {
  throw error;
};

it("leaves out the part of an operation that throws, with all that it has written", () => {
  const fault = new TypeError("x is undefined");
  const world = new World({ bad: throwing(fault), worse: throwing(fault) });
  expect(world.apply("a bad b worse c")).toEqual({
    value: ["a", "fault", "b", "fault", "c"],
    faults: [fault, fault],
  });
  expect(world.keys).toEqual(["a", "b", "c"]);
  expect(world.data.revision).toBe(2);
  expect(world.apply("d")).toEqual({ value: ["d"], faults: [] });
});

it("changes nothing when the fault is in no part, or in many", () => {
  const fault = new TypeError("x is undefined");
  const world = new World({ bad: throwing(fault) });
  const many = Array.from({ length: 20 }, () => "bad").join(" ");
  expect(new Set(world.apply(`a ${many}`).value as string[])).toEqual(new Set(["fault"]));
  expect([world.keys, world.data.revision]).toEqual([[], 1]);
  const late = new World({ end: throwing(fault) });
  expect(late.apply("a b")).toEqual({ value: ["fault", "fault"], faults: [fault] });
  expect([late.keys, late.data.revision]).toEqual([[], 1]);
});

it("leaves out the part of the housekeeping that throws", () => {
  const world = new World({});
  const change = <T>(run: (database: Database) => T): T =>
    world.data.transact((transaction) => {
      const keySpace = new KeySpace(transaction, transaction);
      const value = run(keySpace.database(0));
      keySpace.flush();
      return value;
    });
  const key = utf8("k");
  change((database) => {
    database.setString(key, utf8("1"), 1_000);
    const list = database.collection(utf8("large"), "list");
    for (let at = 0; at < 5_000; at++) {
      list.set(utf8(`element ${at}`), key);
    }
  });
  change((database) => database.delete(utf8("large")));
  const fault = new TypeError("x is undefined");
  const removing = vi.spyOn(KeyEntry.prototype, "remove").mockImplementation(throwing(fault));
  try {
    const { result, faults } = world.maintain(2_000);
    expect(faults).toEqual([fault]);
    expect(result).toMatchObject({ clockMs: 2_000, expired: [], isComplete: false });
    expect((result as { readonly swept: number }).swept).toBeGreaterThan(0);
  } finally {
    removing.mockRestore();
  }
  // It has expired all the same.
  expect(change((database) => database.has(key))).toBe(false);
  const { result } = world.maintain(2_000);
  expect(result).toMatchObject({ expired: [{ key, part: "key" }], isComplete: true });
});

it("refuses a part that would keep the member busy for long, which is no fault", () => {
  const tooMuch = throwing(new TooMuchWork("too many"));
  const world = new World({ long: tooMuch });
  expect(world.apply("a long b")).toEqual({ value: ["a", "tooLarge", "b"], faults: [] });
  expect(world.keys).toEqual(["a", "b"]);
});

it("does not take what a visitor of rows throws for an error of the store", () => {
  const fault = new TypeError("x is undefined");
  const visiting = (error: Error) => (transaction: DataTransaction) =>
    transaction.visit(utf8(" "), utf8("~"), 9, false, true, throwing(error));
  const world = new World({ bad: visiting(fault), long: visiting(new TooMuchWork("too many")) });
  const value = ["a", "fault", "tooLarge", "b"];
  expect(world.apply("a bad long b")).toEqual({ value, faults: [fault] });
  expect(world.keys).toEqual(["a", "b"]);
});

it("postpones the last parts when those before them take long", () => {
  const world = new World({
    long: (transaction) => transaction.expendReads?.(usualRecordsMax / 2),
  });
  expect(world.apply("a long b c").value).toEqual(["a", "long", "postponed", "postponed"]);
  expect(world.keys).toEqual(["a", "long"]);
});

it("counts the records that a part reads and writes", () => {
  const readRecordsMax = 60_000;
  const nothing = { deleted: 0, previous: [] };
  const inner = {
    value: () => undefined,
    delete: () => nothing,
    count: () => Number.MAX_SAFE_INTEGER,
    keys: (_start: Uint8Array, _end: Uint8Array, limit: number) => {
      expect(limit).toBeLessThanOrEqual(readRecordsMax + 1);
      return { length: limit };
    },
  };
  const key = utf8("k");
  const repeated = (call: (guard: GuardedTransaction) => void): number => {
    const guard = new GuardedTransaction(inner as unknown as DataTransaction, readRecordsMax);
    for (let calls = 0; ; calls++) {
      try {
        call(guard);
      } catch (error) {
        expect(error).toBeInstanceOf(TooMuchWork);
        expect(guard.thrown).toBeUndefined();
        guard.beginPart();
        call(guard);
        return calls;
      }
    }
  };
  expect(repeated((guard) => guard.value(key))).toBe(readRecordsMax);
  expect(repeated((guard) => guard.delete(key))).toBe(readRecordsMax / 2);
  expect(repeated((guard) => guard.keys(key, key, 999, false))).toBe(readRecordsMax / 1000);
  const everything = new GuardedTransaction(inner as unknown as DataTransaction, readRecordsMax);
  expect(() => everything.keys(key, key, Number.MAX_SAFE_INTEGER, false)).toThrow(TooMuchWork);
});

it("stops also when an operation has caught what the store has thrown", () => {
  const missing = new MissingRecords([utf8("k")]);
  const transaction = { value: throwing(missing) };
  const store = {
    transact: (body: (transaction: unknown) => unknown) => body(transaction),
  };
  const careless = (reader: DataTransaction): string => {
    try {
      return reader.value(utf8("k")) === undefined ? "no such key" : "a key";
    } catch {
      return "no such key";
    }
  };
  const execute = (): unknown =>
    transactInParts(store as never, usualRecordsMax, careless, () => "failed", {
      fault: () => undefined,
    });
  expect(execute).toThrow(missing);
});

it.each([
  ["damage", new CorruptionError("a block")],
  ["records to load", new MissingRecords([utf8("k")])],
  ["a lack of memory", new RangeError("Array buffer allocation failed")],
  [
    "a lack of memory for scripts",
    new RangeError("WebAssembly.Memory.grow(): Unable to grow instance memory"),
  ],
  ["a stack that is too deep", new RangeError("Maximum call stack size exceeded")],
])("stops for %s, which other members may not see", (_, error) => {
  const world = new World({ bad: throwing(error) });
  expect(() => world.apply("a bad b")).toThrow(error);
  expect(world.keys).toEqual([]);
  expect(world.apply("a").value).toEqual(["a"]);
});
