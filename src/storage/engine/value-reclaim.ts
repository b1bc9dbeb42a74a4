// Garbage collection of the value log. The value log can only delete whole
// files. So the remaining values of a mostly dead file are written again, sorted by key, in small
// portions with pauses that leave the disk to others.
//
// One file after the other is cleared and deleted, the deadest first. So without views a pass needs
// the space of one file, and writes as little as possible for what it frees. It leaves a share of
// dead bytes: to free the last of them it would have to write nearly everything again, and files
// that are left alone for a while die by themselves.
//
// Files with nothing alive go first, and together. Each step is serialized with checkpoints, and
// one of those may write more than a file has.
//
// Reading all rows takes a busy member seconds, in which garbage piles up. So the scan that counts
// also lists the keys of files that may be chosen. A second one is needed only where a list is
// missing.
//
// New values go to new files, so the files examined here only become emptier. Values that have been
// replaced in the meantime are skipped. A file is deleted only after every row that referred to it
// is durable in its new form.

import { assert, concatBytes, greatestOf } from "../../base/index.ts";
import { openStored, storedPointerBytes } from "./engine-records.ts";
import { keyOf, nameOf } from "./key-names.ts";
import { restSince } from "./level-reclaim.ts";
import { isPointer } from "./level-reader.ts";
import type { StoredRow } from "./level-reader.ts";
import type { ReclaimPace } from "./reclaim-pace.ts";

/** Of all files together, what may stay dead. */
const deadShareMax = 1 / 8;
/** Smaller files than this share of a full one are cleared when there are too many of them. */
const smallShare = 1 / 4;
const smallFilesMax = 16;
/** Values copied between two pauses, bytes. */
const stepBytes = 4 * 1024 * 1024;
/** Keys that one scan remembers: some ten MiB. What is behind them is counted again. */
const listedKeysMax = 250_000;
/**
 * Copying from a file that a view holds frees nothing until the view ends. But views may follow
 * each other without a gap, so it is copied all the same if no more than this share is alive.
 */
const heldAliveShareMax = 1 / 4;

export interface ReclaimedStore {
  /** The files of the value log, and what a full one has. */
  files(): readonly { readonly number: number; readonly sizeBytes: number }[];
  fileBytes(): number;
  /** Ends the file that is being written, so that none of those that are there gets any more. */
  endFile(): Promise<void>;
  /** All rows, as they are stored. */
  rows(): AsyncIterable<readonly StoredRow[]>;
  /** Scans follow, and `rewrite` for rows that they find. */
  beginScans(): Promise<void>;
  /** Writes the values of these rows anew, unless their keys have got others. */
  rewrite(rows: readonly StoredRow[]): Promise<void>;
  /** Removes files that no row names any more, after all that was written is durable. */
  forget(files: readonly number[]): Promise<void>;
  /** Whether a view may read the file, which then stays on the disk when it is removed. */
  isHeld(file: number): boolean;
  isStopped(): boolean;
  /** Whether more is dead than should be: then the pass does not pause. */
  isPressing(): boolean;
  readonly pace: ReclaimPace;
  /** What may stay dead beyond the usual share. */
  readonly keptBytes: number;
}

interface CountedFile {
  readonly number: number;
  readonly sizeBytes: number;
  aliveBytes: number;
  aliveValues: number;
  /** Of its values, as `listed` gives them, sorted; undefined where they were not kept. */
  keys: string[] | undefined;
}

export interface Reclaimed {
  /** Of all rows, without the values that are in the value log. */
  readonly rowBytes: number;
  /** Of the files that were removed, without what had to be copied. */
  readonly wonBytes: number;
}

export async function reclaimValues(
  store: ReclaimedStore,
  keysMax: number = listedKeysMax,
): Promise<Reclaimed> {
  let wonBytes = 0;
  for (;;) {
    await store.beginScans();
    const { files, rowBytes } = await countFiles(store, keysMax);
    const clearable = files.filter((file) => mayClear(store, file));
    const wasteful = wastefulFiles(clearable, store);
    const chosen = firstOf(wasteful, keysMax);
    if (chosen.length > 0 && !store.isStopped()) {
      await store.endFile();
      wonBytes += await clearFiles(store, chosen);
      // What was copied is older than what comes, and will be dead earlier.
      await store.endFile();
    }
    if (chosen.length === wasteful.length || store.isStopped()) {
      return { rowBytes, wonBytes };
    }
  }
}

function mayClear(store: ReclaimedStore, { number, sizeBytes, aliveBytes }: CountedFile): boolean {
  return aliveBytes <= sizeBytes * heldAliveShareMax || !store.isHeld(number);
}

async function countFiles(
  store: ReclaimedStore,
  keysMax: number,
): Promise<{ files: readonly CountedFile[]; rowBytes: number }> {
  const files = new Map<number, CountedFile>();
  const last = greatestOf(store.files().map(({ number }) => number));
  for (const { number, sizeBytes } of store.files()) {
    // The last one may get values that the scan does not see.
    const keys = number === last ? undefined : [];
    files.set(number, { number, sizeBytes, aliveBytes: 0, aliveValues: 0, keys });
  }
  let rowBytes = 0;
  let keptKeys = 0;
  for await (const rows of pacedRows(store)) {
    for (const [key, stored] of rows) {
      rowBytes += key.length + stored.length;
      const found = openStored(key, stored);
      const file = isPointer(found) ? files.get(found.file) : undefined;
      if (file !== undefined && isPointer(found)) {
        file.aliveBytes += found.length;
        file.aliveValues++;
        keptKeys += keepKey(file, [key, stored], keptKeys < keysMax);
      }
    }
  }
  return { files: [...files.values()], rowBytes };
}

/** Each portion takes the main thread for milliseconds. Ends early if the store is stopped. */
async function* pacedRows(store: ReclaimedStore): AsyncGenerator<readonly StoredRow[]> {
  let startedMs = performance.now();
  for await (const rows of store.rows()) {
    yield rows;
    if (!store.isPressing()) {
      await restSince(startedMs);
    }
    if (store.isStopped()) {
      return;
    }
    startedMs = performance.now();
  }
}

/** Adds to the list of a file, or gives the list up. Returns how many more keys are kept now. */
function keepKey(file: CountedFile, row: StoredRow, hasCapacity: boolean): number {
  const { keys } = file;
  if (keys === undefined) {
    return 0;
  }
  if (hasCapacity && deadBytesOf(file) > file.sizeBytes * deadShareMax) {
    keys.push(listed(row));
    return 1;
  }
  file.keys = undefined;
  return -keys.length;
}

/** A row with a pointer as a string, which takes a fraction of the memory. */
function listed([key, stored]: StoredRow): string {
  return nameOf(concatBytes([stored, key]));
}

function rowOf(text: string): StoredRow {
  const bytes = keyOf(text);
  return [bytes.subarray(storedPointerBytes), bytes.subarray(0, storedPointerBytes)];
}

/** What is to be cleared, the deadest file first. */
function wastefulFiles(
  files: readonly CountedFile[],
  store: ReclaimedStore,
): readonly CountedFile[] {
  const fullBytes = store.fileBytes();
  const small = files.filter(({ sizeBytes }) => sizeBytes < fullBytes * smallShare);
  const joined = new Set(small.length > smallFilesMax ? small : []);
  let sizeBytes = files.reduce((sum, file) => sum + file.sizeBytes, 0);
  let deadBytes = files.reduce((sum, file) => sum + deadBytesOf(file), 0);
  return [...files]
    .sort((a, b) => deadBytesOf(b) / b.sizeBytes - deadBytesOf(a) / a.sizeBytes)
    .filter((file) => {
      const isWasteful =
        file.aliveValues === 0 || deadBytes > sizeBytes * deadShareMax + store.keptBytes;
      if (isWasteful) {
        sizeBytes -= deadBytesOf(file);
        deadBytes -= deadBytesOf(file);
      }
      return isWasteful || joined.has(file);
    });
}

function deadBytesOf({ sizeBytes, aliveBytes }: CountedFile): number {
  return Math.max(0, sizeBytes - aliveBytes);
}

/** As many files as have their keys remembered at a time, at least one. */
function firstOf(files: readonly CountedFile[], keysMax: number): readonly CountedFile[] {
  let keys = 0;
  const end = files.findIndex(({ aliveValues }, i) => {
    keys += aliveValues;
    return i > 0 && keys > keysMax;
  });
  return end < 0 ? files : files.slice(0, end);
}

/** Resolves with what it has won, bytes. */
async function clearFiles(store: ReclaimedStore, files: readonly CountedFile[]): Promise<number> {
  await listMissingKeys(store, files);
  // The lists may be incomplete then.
  if (store.isStopped()) {
    return 0;
  }
  const isDead = ({ keys }: CountedFile): boolean => keys?.length === 0;
  using _ = store.pace.begin(() => store.isPressing());
  let wonBytes = await forget(store, files.filter(isDead));
  store.pace.noteCleared(wonBytes);
  for (const file of files.filter((each) => !isDead(each))) {
    // A view may have been opened since the files were chosen.
    if (!mayClear(store, file)) {
      continue;
    }
    await copyValues(store, file);
    if (store.isStopped()) {
      break;
    }
    wonBytes += await forget(store, [file]);
  }
  return wonBytes;
}

async function copyValues(store: ReclaimedStore, file: CountedFile): Promise<void> {
  const { keys } = file;
  assert(keys !== undefined, "the keys of a file are listed before it is cleared");
  const valueBytes = Math.max(1, file.aliveBytes / Math.max(1, file.aliveValues));
  const step = Math.ceil(stepBytes / valueBytes);
  for (let from = 0; from < keys.length && !store.isStopped(); from += step) {
    const startedMs = performance.now();
    const some = keys.slice(from, from + step).map(rowOf);
    await store.rewrite(some);
    store.pace.noteCleared((deadBytesOf(file) * some.length) / keys.length);
    if (!store.isPressing()) {
      await restSince(startedMs);
    }
  }
}

/** Resolves with what it has won, bytes. */
async function forget(store: ReclaimedStore, files: readonly CountedFile[]): Promise<number> {
  if (files.length > 0) {
    await store.forget(files.map(({ number }) => number));
  }
  return files.reduce((sum, file) => sum + deadBytesOf(file), 0);
}

/** The files must have been ended. */
async function listMissingKeys(
  store: ReclaimedStore,
  files: readonly CountedFile[],
): Promise<void> {
  const lists = new Map<number, string[]>();
  for (const file of files.filter(({ keys }) => keys === undefined)) {
    file.keys = [];
    lists.set(file.number, file.keys);
  }
  if (lists.size === 0) {
    return;
  }
  for await (const rows of pacedRows(store)) {
    for (const [key, stored] of rows) {
      const found = openStored(key, stored);
      if (isPointer(found)) {
        lists.get(found.file)?.push(listed([key, stored]));
      }
    }
  }
}
