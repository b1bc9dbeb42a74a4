// A snapshot replaces a state that is being read: pending loads of old records must never enter the
// new state. Both states are real, over engines that wait when told.

import { describe, expect, test, vi } from "vitest";
import {
  CorruptionError,
  SeededRng,
  toClusterId,
  toLeaseId,
  toLogIndex,
  toMemberId,
  toRevision,
  toTerm,
  utf8,
} from "../../../src/base/index.ts";
import type { Clock } from "../../../src/base/index.ts";
import { encodeCommand } from "../../../src/state/apply/index.ts";
import { Membership } from "../../../src/state/membership/index.ts";
import { foundingRecords, openState } from "../../../src/node/index.ts";
import type { OpenedState } from "../../../src/node/index.ts";
import type { MissingRecords } from "../../../src/state/paging/index.ts";
import { takeCheckpoint } from "../../../src/node/apply/replicated-state.ts";
import { StateMachine } from "../../../src/node/apply/state-machine.ts";
import type {
  BatchOperation,
  EngineReader,
  ReadOptions,
} from "../../../src/storage/engine/engine.ts";
import { createMemoryEngine } from "../../../src/storage/index.ts";
import { DeleteRangeRequest, KeyValue, PutRequest } from "../../../src/wire/index.ts";
import { plainQuery } from "../../state/mvcc/support/cold-store.ts";
import { countReachable } from "../../support/reachable.ts";

const keys = 20;
const term = toTerm(1);
const key = utf8("key/0");
const envelope = { origin: 1n, sequence: 1, user: "", authRevision: 0 };

const query = { ...plainQuery, key, rangeEnd: new Uint8Array(0) };

/** Holds what is asked of an engine, but for the first `free` times, until it is let go. */
class HeldReader implements EngineReader {
  readonly #opened: OpenedState;
  letGo: () => void = () => {};
  readonly #gate = new Promise<void>((resolve) => {
    this.letGo = resolve;
  });
  free = 0;
  asked = 0;
  /** What becomes of a record on its way. */
  alter = (record: Uint8Array, _isExact: boolean): Uint8Array => record;

  constructor(opened: OpenedState) {
    this.#opened = opened;
  }

  async getMany(
    wanted: readonly Uint8Array[],
    { isExact = false }: ReadOptions = {},
  ): Promise<(Uint8Array | undefined)[]> {
    const isHeld = this.asked >= this.free;
    this.asked++;
    const values = await this.#opened.engine.getMany(wanted);
    if (isHeld) {
      await this.#gate;
    }
    return values.map((value) =>
      value === undefined ? undefined : this.alter(value.slice(), isExact),
    );
  }

  scan: EngineReader["scan"] = (range) => this.#opened.engine.scan(range);

  write(operations: readonly BatchOperation[]): Promise<void> {
    return this.#opened.engine.write(operations, { sync: false });
  }
}

/** A state of some keys, all with this value, of which nothing old is in memory. */
async function makeState(value: string): Promise<OpenedState> {
  const engine = createMemoryEngine();
  const membership = Membership.bootstrap(toClusterId(9n), [
    { id: toMemberId(1n), name: "", peerUrls: ["http://a"], clientUrls: [], isLearner: false },
  ]);
  const meta = { index: toLogIndex(1), term, conf: membership.confState };
  await engine.write(foundingRecords(membership, meta), { sync: true });
  const options = {
    memoryBudgetBytes: 1024 * 1024,
    progressNotifyIntervalMs: 1_000,
    rng: new SeededRng(1),
    store: {
      blockSizeBytesTarget: 300,
      pageSizeBytesMax: 400,
      redoSizeBytesMax: 0,
      stepKeysMax: 5,
    },
  };
  const { state } = await openState(engine, options);
  for (let i = 0; i < keys; i++) {
    const request = PutRequest.create({ key: utf8(`key/${i}`), value: utf8(value) });
    const data = encodeCommand("put", PutRequest.encode(request), envelope);
    state.applier.apply({ index: toLogIndex(i + 2), term, data });
  }
  const { operations } = takeCheckpoint(state, toLogIndex(keys + 1), term);
  await engine.write(operations, { sync: true });
  return openState(engine, options);
}

interface World {
  readonly machine: StateMachine;
  readonly before: HeldReader;
  readonly fatal: unknown[];
  /** How often it said that it waits for a checkpoint. */
  readonly waits: { readonly count: number };
  /** What ends each wait for compaction. */
  readonly timers: (() => void)[];
  /** Runs what was put off to the next turn of the event loop; false when nothing was. */
  turn(): boolean;
  /** The value of `key` in the state in use. */
  read(): Promise<string>;
  /** Puts the received state in place. */
  replace(): void;
}

async function makeWorld(): Promise<World> {
  const [old, received] = await Promise.all([makeState("old"), makeState("new")]);
  const before = new HeldReader(old);
  const fatal: unknown[] = [];
  const waits = { count: 0 };
  const later: (() => void)[] = [];
  const timers: (() => void)[] = [];
  const clock = {
    monotonicMs: () => 0,
    after: (_: number, work: () => void) => {
      timers.push(work);
      return { cancel: () => {} };
    },
    soon: (work: () => void) => later.push(work),
  } as Partial<Clock> as Clock;
  const machine = new StateMachine(old.state, before, old.applied, clock, {
    onApplied: () => {},
    onConfChange: () => {},
    onProgress: () => {},
    onWork: () => {},
    onCompactionWaitBegin: () => {},
    onCompactionWaitEnd: () => {},
    onFull: () => {
      waits.count++;
    },
    onFatal: (error) => fatal.push(error),
  });
  return {
    machine,
    before,
    fatal,
    waits,
    timers,
    turn: () => {
      const work = later.shift();
      work?.();
      return work !== undefined;
    },
    read: async () => {
      const { kvs } = await machine.read(({ store }) => store.range(query));
      const pair = KeyValue.decode(kvs[0]?.message ?? new Uint8Array(0));
      return Buffer.from(pair.value).toString();
    },
    replace: () => machine.replace(received.state, received.engine, received.applied),
  };
}

/** Lets everything run that waits for nothing from outside. */
const rest = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test("a state is read as it stands", async () => {
  const { machine, before, read, replace, fatal } = await makeWorld();
  before.letGo();
  for (let reads = 0; reads < 2; reads++) {
    expect(await read()).toBe("old");
    expect([before.asked, machine.recordsLoaded]).toEqual([3, 3]);
  }
  replace();
  expect(await read()).toBe("new");
  expect(fatal).toEqual([]);
});

test("no state goes while records of it are being loaded", async () => {
  const { machine, before, read, replace } = await makeWorld();
  const early = read();
  await rest();
  expect(before.asked).toBe(1);
  let isQuiet = false;
  const quiet = machine.quiesce().then(() => {
    isQuiet = true;
  });
  const late = read();
  await rest();
  expect(isQuiet).toBe(false);
  before.letGo();
  await quiet;
  await rest();
  // Neither read has gone on to ask the engine that is about to be closed.
  expect(before.asked).toBe(1);
  replace();
  expect(await Promise.all([early, late])).toEqual(["new", "new"]);
  expect(before.asked).toBe(1);
});

// A read loads the page group of its key, then the page, then the block of the value.
test.each([1, 2, 3])(
  "records of a state that went are not the new one's: load %i",
  async (load) => {
    const { before, read, replace, fatal } = await makeWorld();
    before.free = load - 1;
    const early = read();
    while (before.asked < load) {
      await rest();
    }
    replace();
    before.letGo();
    expect(await early).toBe("new");
    expect(await read()).toBe("new");
    expect(before.asked).toBe(load);
    expect(fatal).toEqual([]);
  },
);

test("a record that is not what memory says of it stops the node, after few loads", async () => {
  const { before, read, fatal } = await makeWorld();
  before.letGo();
  before.alter = (record) => {
    // The stamp of a page; groups and blocks are left alone.
    const isPage = record.length > 32 && record[0] === 1 && record[1] === 38;
    record[20] = (record[20] as number) ^ (isPage ? 0x80 : 0);
    return record;
  };
  await expect(read()).rejects.toThrow(/^page \d+ has stamp \d+, not \d+$/);
  expect(fatal).toHaveLength(1);
  expect(fatal[0]).toBeInstanceOf(CorruptionError);
  expect(before.asked).toBeLessThan(50);
});

test("a record that comes as it once was is read again, exactly", async () => {
  const { before, read, fatal } = await makeWorld();
  before.letGo();
  before.alter = (record, isExact) => {
    const isPage = record.length > 32 && record[0] === 1 && record[1] === 38;
    record[20] = (record[20] as number) ^ (isPage && !isExact ? 0x80 : 0);
    return record;
  };
  expect(await read()).toBe("old");
  expect(before.asked).toBe(4);
  expect(fatal).toEqual([]);
});

test("damage that shows only in use stops the node too", async () => {
  const { machine, fatal } = await makeWorld();
  const damage = new CorruptionError("event 7.0 is missing from history");
  const read = (): never => {
    throw damage;
  };
  expect(() => machine.read(read)).toThrow(damage);
  expect(fatal).toEqual([damage]);
});

test("background work that reads much keeps to the budget while nothing is applied", async () => {
  const { machine, before, turn, fatal } = await makeWorld();
  before.letGo();
  const { store, stores } = machine.state;
  const value = new Uint8Array(20_000);
  const last = machine.applied + 150;
  machine.enqueue(
    Array.from({ length: 150 }, (_, i) => {
      const request = PutRequest.create({ key: utf8(`key/${i}`), value });
      const data = encodeCommand("put", PutRequest.encode(request), envelope);
      return { index: toLogIndex(machine.applied + 1 + i), term, kind: "command", data } as const;
    }),
  );
  while (machine.applied < last || stores.pendingBytes > 0) {
    await rest();
    turn();
    await before.write(machine.takeCheckpoint().operations);
    stores.checkpointDone();
  }
  stores.trim();
  let revision = keys + 2;
  while (revision <= store.revision) {
    try {
      machine.step(() => store.events(toRevision(revision), toRevision(revision), 1).length > 0);
      revision++;
    } catch (error) {
      await machine.load(error as MissingRecords);
    }
    expect(store.memoryBytes).toBeLessThan(1024 * 1024);
  }
  expect(fatal).toEqual([]);
});

test("changed leases count for the size of the next checkpoint", async () => {
  const { machine } = await makeWorld();
  const before = machine.pendingBytes;
  for (let id = 1n; id <= 5_000n; id++) {
    machine.state.lessor.grant(toLeaseId(id), 60);
  }
  // From this size on a checkpoint begins at once.
  expect(machine.pendingBytes - before).toBeGreaterThan(1024 * 1024);
  machine.takeCheckpoint();
  machine.state.stores.checkpointDone();
  expect(machine.pendingBytes).toBe(0);
});

test("no more is applied than fits into memory before it is written", async () => {
  const { machine, before, turn, fatal, waits } = await makeWorld();
  before.letGo();
  const entries = Array.from({ length: 4_000 }, (_, i) => {
    // The index holds the whole key, and nothing of the value.
    const request = PutRequest.create({ key: utf8(`key/${i}${"-".repeat(1_000)}`) });
    const data = encodeCommand("put", PutRequest.encode(request), envelope);
    return { index: toLogIndex(machine.applied + 1 + i), term, kind: "command", data } as const;
  });
  const last = machine.applied + entries.length;
  const settle = async (): Promise<void> => {
    for (let idle = 0; idle < 20; idle = turn() ? 0 : idle + 1) {
      await rest();
    }
  };
  machine.enqueue(entries);
  await settle();
  let checkpoints = 0;
  while (machine.applied < last) {
    // Keys and history take 8 MiB in all.
    expect(machine.state.store.memoryBytes).toBeLessThan(4 * 1024 * 1024);
    const { applied } = machine;
    expect(waits.count).toBeGreaterThan(checkpoints);
    await before.write(machine.takeCheckpoint().operations);
    machine.state.stores.checkpointDone();
    await settle();
    expect(machine.applied).toBeGreaterThan(applied);
    checkpoints++;
  }
  expect(checkpoints).toBeGreaterThan(0);
  expect(fatal).toEqual([]);
});

test("applied entries are not kept, though others wait all the time", async () => {
  const { machine, before, turn, fatal } = await makeWorld();
  before.letGo();
  const first = machine.applied + 1;
  const body = PutRequest.encode(PutRequest.create({ key, value: new Uint8Array(100_000) }));
  const given: WeakRef<Uint8Array>[] = [];
  while (given.length < 300) {
    // Some ten are applied between two checkpoints.
    while (first + given.length < machine.applied + 30) {
      const data = encodeCommand("put", body, envelope);
      machine.enqueue([{ index: toLogIndex(first + given.length), term, kind: "command", data }]);
      given.push(new WeakRef(data));
    }
    await before.write(machine.takeCheckpoint().operations);
    machine.state.stores.checkpointDone();
    turn();
    await rest();
    expect(fatal).toEqual([]);
  }
  expect(await countReachable(given)).toBeLessThan(60);
  expect(machine.applied).toBeLessThan(first + given.length - 1);
});

test("an entry waits for compaction once, however often it misses records", async () => {
  const { machine, before, turn, timers, fatal } = await makeWorld();
  before.letGo();
  vi.spyOn(machine.state.stores, "isCompactionBehind", "get").mockReturnValue(true);
  const first = machine.applied + 1;
  machine.enqueue(
    ["key/0", "key/9"].map((name, i) => {
      const request = PutRequest.create({ key: utf8(name), prevKv: true });
      const data = encodeCommand("put", PutRequest.encode(request), envelope);
      return { index: toLogIndex(first + i), term, kind: "command", data };
    }),
  );
  const endWait = async (): Promise<void> => {
    expect(timers).toHaveLength(1);
    timers.pop()?.();
    while (turn() || machine.waitsForDisk) {
      await rest();
    }
  };
  await endWait();
  expect(before.asked).toBeGreaterThan(1);
  expect(machine.applied).toBeGreaterThanOrEqual(first);
  // The turn of the writes is over once something is applied.
  const { applied } = machine;
  const data = encodeCommand("put", PutRequest.encode(PutRequest.create({ key })), envelope);
  machine.enqueue([{ index: toLogIndex(first + 2), term, kind: "command", data }]);
  expect(machine.applied).toBe(applied);
  await endWait();
  expect(machine.applied).toBe(first + 2);
  expect(fatal).toEqual([]);
});

describe("a command that deletes all keys", () => {
  const index = toLogIndex(keys + 2);
  const range = DeleteRangeRequest.create({ key: utf8("key/"), rangeEnd: utf8("key0") });
  const data = encodeCommand("deleteRange", DeleteRangeRequest.encode(range), envelope);
  const entry = { index, term, kind: "command", data } as const;

  /** A world whose records are in memory, in which the command has begun. */
  async function begun(): Promise<World> {
    const world = await makeWorld();
    world.before.letGo();
    await world.machine.read(({ store }) => store.range({ ...query, rangeEnd: utf8("key0") }));
    world.machine.enqueue([entry]);
    return world;
  }

  test("lets others have a turn every so many keys, and keeps its state from them", async () => {
    const { machine, fatal, read, turn } = await begun();
    expect(machine.state.store.revision).toBe(keys + 1);
    const early = read();
    let turns = 0;
    while (machine.applied < index) {
      expect(machine.paused).toBeDefined();
      expect(() => machine.state.store.checkpoint()).toThrow("to itself");
      await rest();
      expect(turn()).toBe(true);
      turns++;
    }
    // A page or two at a time, and twice: what is to go is looked for first.
    expect(turns).toBeGreaterThanOrEqual(4);
    expect(machine.paused).toBeUndefined();
    expect(await early).toBe("");
    expect(machine.state.store.revision).toBe(keys + 2);
    expect(fatal).toEqual([]);
  });

  test("is done at once where all keys are gone already", async () => {
    const { machine, turn } = await begun();
    while (turn()) {}
    expect(machine.applied).toBe(index);
    machine.enqueue([{ ...entry, index: toLogIndex(index + 1) }]);
    expect(machine.paused).toBeUndefined();
    expect(machine.applied).toBe(index + 1);
    expect(machine.state.store.revision).toBe(keys + 2);
  });

  test("is applied to its end when the member stops, for those who wait", async () => {
    const { machine, read } = await begun();
    const early = read();
    machine.stop();
    expect(machine.applied).toBe(index);
    expect(await early).toBe("");
  });

  test("is forgotten with the state when another is put in place", async () => {
    const { machine, fatal, read, replace, turn } = await begun();
    const early = read();
    replace();
    expect(await early).toBe("new");
    while (turn()) {}
    expect(machine.state.store.revision).toBe(keys + 1);
    expect(fatal).toEqual([]);
  });
});
