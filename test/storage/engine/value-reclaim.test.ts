// Clearing files of the value log, on a store in memory that others write to at every step.

import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { SeededRng, fromUtf8, utf8 } from "../../../src/base/index.ts";
import { openStored, sealPointer } from "../../../src/storage/engine/engine-records.ts";
import type { CheckedPointer } from "../../../src/storage/engine/engine-records.ts";
import type { StoredRow } from "../../../src/storage/engine/level-reader.ts";
import { reclaimValues } from "../../../src/storage/engine/value-reclaim.ts";
import type { ReclaimedStore } from "../../../src/storage/engine/value-reclaim.ts";
import { chosenSeed } from "../../support/seed.ts";
import { ReclaimPace } from "../../../src/storage/engine/reclaim-pace.ts";

const valueBytes = 1000;
const fullBytes = 50 * valueBytes;
const keyCount = 400;

class ModelStore implements ReclaimedStore {
  keptBytes = 0;
  readonly pace = new ReclaimPace();
  readonly #rng: SeededRng;
  readonly #sizes = new Map<number, number>();
  #last = 0;
  #isEnded = true;
  places = new Map<string, CheckedPointer>();
  lastHeldFile = 0;
  isPressed = false;
  writes = 0;
  copies = 0;
  peakBytes = 0;

  constructor(rng: SeededRng) {
    this.#rng = rng;
  }

  get sizeBytes(): number {
    return [...this.#sizes.values()].reduce((sum, size) => sum + size, 0);
  }

  put(key: string): void {
    if (this.#isEnded || (this.#sizes.get(this.#last) ?? 0) >= fullBytes) {
      this.#sizes.set(++this.#last, 0);
      this.#isEnded = false;
    }
    const offset = this.#sizes.get(this.#last) ?? 0;
    this.#sizes.set(this.#last, offset + valueBytes);
    this.places.set(key, { file: this.#last, offset, length: valueBytes, sum: 0 });
  }

  /** What others do between two steps of a pass. */
  step(): void {
    for (let n = this.#rng.below(3); n > 0; n--) {
      this.put(`key ${this.#rng.below(keyCount)}`);
      this.writes++;
    }
    this.peakBytes = Math.max(this.peakBytes, this.sizeBytes);
  }

  files(): ReturnType<ReclaimedStore["files"]> {
    return [...this.#sizes].map(([number, sizeBytes]) => ({ number, sizeBytes }));
  }

  fileBytes(): number {
    return fullBytes;
  }

  async endFile(): Promise<void> {
    this.step();
    this.#isEnded = true;
  }

  async *rows(): AsyncGenerator<readonly StoredRow[]> {
    const rows = [...this.places].map(([key, place]): StoredRow => {
      return [utf8(key), sealPointer(utf8(key), place)];
    });
    for (let from = 0; from < rows.length; from += 100) {
      this.step();
      yield rows.slice(from, from + 100);
    }
  }

  async beginScans(): Promise<void> {}

  async rewrite(rows: readonly StoredRow[]): Promise<void> {
    this.step();
    for (const [name, stored] of rows) {
      const key = fromUtf8(name);
      if (this.places.get(key)?.file === (openStored(name, stored) as CheckedPointer).file) {
        this.put(key);
        this.copies++;
      }
    }
    this.step();
  }

  async forget(files: readonly number[]): Promise<void> {
    files.forEach((file) => this.#remove(file));
    this.step();
  }

  #remove(file: number): void {
    // Whatever comes next, a crash included, each row must find its value.
    const lost = [...this.places].filter(([, place]) => place.file === file);
    expect(lost, `rows in file ${file}`).toEqual([]);
    this.#sizes.delete(file);
  }

  isHeld(file: number): boolean {
    return file <= this.lastHeldFile;
  }

  isStopped(): boolean {
    return false;
  }

  isPressing(): boolean {
    return this.isPressed;
  }
}

/** A store with many values, of which some have been replaced. */
function makeStore(seed: number): ModelStore {
  const rng = new SeededRng(seed);
  const store = new ModelStore(rng);
  for (let n = 0; n < keyCount; n++) {
    store.put(`key ${n}`);
  }
  for (let n = 0; n < keyCount; n++) {
    store.put(`key ${rng.below(keyCount)}`);
  }
  return store;
}

test("a pass takes the space of one file, and removes none that somebody has written to", async () => {
  const seed = chosenSeed();
  const store = makeStore(seed);
  const before = store.sizeBytes;
  await reclaimValues(store);
  const written = store.writes * valueBytes;
  expect(store.peakBytes, `seed ${seed}`).toBeLessThanOrEqual(before + written + fullBytes);
  const needed = keyCount * valueBytes;
  expect(store.sizeBytes, `seed ${seed}`).toBeLessThan(1.25 * needed + written);
  // The dead half was in some files more than in others.
  expect(store.copies, `seed ${seed}`).toBeLessThan(0.7 * keyCount);
});

test("a pass gains on writes that fill more than a file between two of its steps", async () => {
  const store = new ModelStore(new SeededRng(1));
  store.isPressed = true;
  store.step = () => Array.from({ length: 100 }, (_, n) => store.put(`key ${n % 10}`));
  const sizes: number[] = [];
  for (let pass = 0; pass < 4; pass++) {
    store.step();
    await reclaimValues(store);
    sizes.push(store.sizeBytes);
  }
  expect(Math.max(...sizes)).toBeLessThan(20 * fullBytes);
});

test.each([
  [true, 3],
  [false, 0],
])("when it is pressing (%s), a large write waits for %i steps", async (isPressed, stepsMin) => {
  const store = makeStore(1);
  store.isPressed = isPressed;
  const rewrite = store.rewrite.bind(store);
  const rewriting = vi.spyOn(store, "rewrite");
  let waited: Promise<number> | undefined;
  rewriting.mockImplementationOnce((rows) => {
    const paid = store.pace.before(2 * fullBytes);
    waited = paid?.then(() => rewriting.mock.calls.length) ?? Promise.resolve(0);
    return rewrite(rows);
  });
  await reclaimValues(store);
  expect(await waited).toBeOneOf([stepsMin, Math.ceil(1.3 * stepsMin)]);
  expect(rewriting.mock.calls.length).toBeGreaterThan(5);
  expect(store.pace.before(fullBytes)).toBeUndefined();
});

test("a write waits no longer than the pass lasts", async () => {
  const store = makeStore(1);
  store.isPressed = true;
  let paid: Promise<void> | undefined;
  vi.spyOn(store, "rewrite").mockImplementationOnce(async () => {
    paid = store.pace.before(Number.MAX_SAFE_INTEGER);
    throw new Error("the disk has failed");
  });
  await expect(reclaimValues(store)).rejects.toThrow("the disk has failed");
  await expect(paid).resolves.toBeUndefined();
});

/** The file that is being written is the deadest. Its one key is the last of all rows. */
function storeWithDeadEnd(): ModelStore {
  const store = makeStore(1);
  store.step = () => undefined;
  for (let n = 0; n < 40; n++) {
    store.put("last key");
  }
  return store;
}

test("a pass reads the rows once", async () => {
  const store = makeStore(1);
  store.put("in a new file");
  const [before, rows] = [store.sizeBytes, vi.spyOn(store, "rows")];
  await reclaimValues(store);
  expect(store.sizeBytes).toBeLessThan(0.75 * before);
  expect(rows).toHaveBeenCalledOnce();
});

test("a pass keeps what came to the last file after the count", async () => {
  const store = storeWithDeadEnd();
  const last = store.files().length;
  const endFile = store.endFile.bind(store);
  vi.spyOn(store, "endFile").mockImplementationOnce(() => {
    store.put("late key");
    return endFile();
  });
  await reclaimValues(store);
  expect(store.places.get("late key")?.file).toBeGreaterThan(last);
});

test("a pass clears files with more keys than it remembers at a time", async () => {
  const seed = chosenSeed();
  const store = makeStore(seed);
  const rows = vi.spyOn(store, "rows");
  await reclaimValues(store, 60);
  expect(rows.mock.calls.length, `seed ${seed}`).toBeGreaterThan(1);
  expect(store.sizeBytes, `seed ${seed}`).toBeLessThan(
    (1.25 * keyCount + store.writes) * valueBytes,
  );
});

test.each([1, 2])("a pass that is stopped in scan %i takes no file for dead", async (scan) => {
  const store = storeWithDeadEnd();
  const rows = vi.spyOn(store, "rows");
  const forget = vi.spyOn(store, "forget");
  store.isStopped = () => rows.mock.calls.length >= scan;
  await reclaimValues(store);
  expect(forget).not.toHaveBeenCalled();
});

test.each(["before", "during"])(
  "of files held from %s a pass, it clears the nearly dead",
  async (when) => {
    const store = new ModelStore(new SeededRng(1));
    store.step = () => undefined;
    for (const [file, aliveValues] of [25, 5, 20].entries()) {
      for (let n = 0; n < fullBytes / valueBytes; n++) {
        store.put(`key ${file} ${n % aliveValues}`);
      }
    }
    store.lastHeldFile = when === "before" ? 2 : 0;
    store.endFile = async () => {
      store.lastHeldFile = 2;
    };
    await reclaimValues(store);
    expect(store.files().map(({ number }) => number)).toEqual([1, 4]);
  },
);

test("a pass does not rest while garbage comes too fast for that", async () => {
  const seed = chosenSeed();
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const store = makeStore(seed);
  store.isPressed = true;
  const before = store.sizeBytes;
  const { wonBytes } = await reclaimValues(store);
  expect(vi.getTimerCount(), `seed ${seed}`).toBe(0);
  const freed = before + store.writes * valueBytes - store.sizeBytes;
  expect(wonBytes, `seed ${seed}`).toBeGreaterThan(0.5 * freed);
  expect(wonBytes, `seed ${seed}`).toBeLessThanOrEqual(freed);
});

test("a pass that is not pressed rests after each portion that it reads or copies", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const store = storeWithDeadEnd();
  const [rows, rewrite] = [store.rows.bind(store), store.rewrite.bind(store)];
  const timesMs: number[] = [];
  store.rows = async function* () {
    for await (const portion of rows()) {
      timesMs.push(performance.now());
      yield portion;
    }
  };
  store.rewrite = (listed) => {
    timesMs.push(performance.now());
    return rewrite(listed);
  };
  let isDone = false;
  const pass = reclaimValues(store).finally(() => {
    isDone = true;
  });
  while (!isDone) {
    await setImmediate();
    await vi.runOnlyPendingTimersAsync();
  }
  await pass;
  // Two scans of five portions, and some copies. Only rests move this clock.
  expect(timesMs.length).toBeGreaterThan(10);
  expect(new Set(timesMs).size).toBe(timesMs.length);
});
