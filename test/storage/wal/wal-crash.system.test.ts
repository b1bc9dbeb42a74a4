// Random histories of a log, each ended by a power cut in its last write: any of the sectors of
// that write may be missing. What was acknowledged is there; of the last write, a prefix.

import { copyFile, mkdir, readFile, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { SeededRng, bytesToHex, must } from "../../../src/base/index.ts";
import type { Entry, HardState, LogIndex, SnapshotMeta } from "../../../src/base/index.ts";
import type { Wal, WalBatch, WalRecovered } from "../../../src/storage/index.ts";
import { openWal } from "../../../src/storage/index.ts";
import { readLog } from "../../../src/storage/wal/wal-reader.ts";
import { segmentPath } from "../../../src/storage/wal/wal-segments.ts";
import { chosenSeed } from "../../support/seed.ts";
import {
  entry,
  hardState,
  meta,
  newWal,
  newWalOfVersion2,
  temporaryDirectory,
} from "./wal-fixtures.ts";

const segmentSizeBytesMax = 4096;
const sectorBytes = 512;
const rounds = 40;

/** What a log should hold, kept in the plainest way. */
interface Model {
  readonly hardState: HardState;
  readonly snapshot: SnapshotMeta | undefined;
  readonly entries: readonly Entry[];
}

const empty: Model = { hardState: hardState(0, 0n, 0), snapshot: undefined, entries: [] };

function lastIndex(model: Model): number {
  return model.entries.at(-1)?.index ?? model.snapshot?.index ?? 0;
}

function withSnapshot(model: Model, snapshot: SnapshotMeta): Model {
  const at = model.entries.findIndex((e) => e.index === snapshot.index);
  const matches = model.entries[at]?.term === snapshot.term;
  return { ...model, snapshot, entries: matches ? model.entries.slice(at + 1) : [] };
}

function withEntry(model: Model, added: Entry): Model {
  return { ...model, entries: [...model.entries.filter((e) => e.index < added.index), added] };
}

/** The states after nothing, the first record, the first two ... of `batch`. */
function prefixes(model: Model, batch: WalBatch): Model[] {
  const states = [model];
  const last = (): Model => states.at(-1) as Model;
  if (batch.snapshot !== undefined) {
    states.push(withSnapshot(last(), batch.snapshot));
  }
  for (const added of batch.entries) {
    states.push(withEntry(last(), added));
  }
  if (batch.hardState !== undefined) {
    states.push({ ...last(), hardState: batch.hardState });
  }
  return states;
}

/** Comparable text; term and commit as recovery mends them. */
function textOf(model: Model | WalRecovered): string {
  const { snapshot, entries } = model;
  const first = snapshot?.index ?? 0;
  const term = Math.max(model.hardState.term, entries.at(-1)?.term ?? 0, snapshot?.term ?? 0);
  const vote = term > model.hardState.term ? 0n : model.hardState.vote;
  const commit = Math.max(first, model.hardState.commit);
  const list = entries.map((e) => `${e.index}.${e.term}.${e.kind}.${bytesToHex(e.data)}`);
  return `${term} ${vote} ${commit} | ${first}.${snapshot?.term} | ${list.join(" ")}`;
}

function randomBatch(model: Model, rng: SeededRng): WalBatch {
  const term = Math.max(1, model.hardState.term + (rng.below(3) === 0 ? 1 : 0));
  const first = model.snapshot?.index ?? 0;
  const last = lastIndex(model);
  if (rng.below(10) === 0) {
    const index = last + rng.below(5);
    const received = index > first ? meta(index, term) : undefined;
    return { hardState: hardState(term, 7n, index), entries: [], snapshot: received };
  }
  const overwrites = rng.below(5) === 0 && last > model.hardState.commit;
  const from = overwrites ? Math.max(model.hardState.commit, first) + 1 : last + 1;
  const entries = Array.from({ length: 1 + rng.below(12) }, (_, i) =>
    entry(from + i, term, "d".repeat(rng.below(200)), rng.below(6) === 0 ? "noop" : "command"),
  );
  const newest = from + entries.length - 1;
  const commit = Math.min(newest, model.hardState.commit + rng.below(8));
  const state = hardState(term, 7n, Math.max(commit, model.hardState.commit));
  const keepsState = term === model.hardState.term && rng.below(2) === 0;
  return { hardState: keepsState ? undefined : state, entries, snapshot: undefined };
}

/** Copies the segments that have their names; one more may be in the making. */
async function copyLog(from: string, to: string): Promise<void> {
  await mkdir(to);
  for (const name of await readdir(from)) {
    if (name.endsWith(".wal")) {
      await copyFile(join(from, name), join(to, name));
    }
  }
}

/** Takes random sectors of whatever changed between two copies back to what they were. */
async function loseSectors(before: string, after: string, rng: SeededRng): Promise<void> {
  for (const name of await readdir(after)) {
    const now = await readFile(join(after, name));
    const old = await readFile(join(before, name)).catch(() => Buffer.alloc(now.length));
    for (let at = 0; at < now.length; at += sectorBytes) {
      if (rng.below(3) === 0) {
        now.fill(0, at, at + sectorBytes);
        old.copy(now, at, at, at + sectorBytes);
      }
    }
    await writeFile(join(after, name), now);
  }
}

/** Fills several segments with records. The model is of a log without entries. */
async function fillSegments(wal: Wal): Promise<Model> {
  const count = 60;
  for (let index = 1; index <= count; index++) {
    const entries = [entry(index, 1, "s".repeat(300))];
    await wal.append({ hardState: hardState(1, 7n, index), entries, snapshot: undefined });
  }
  await wal.markSnapshot(meta(count, 1), 0 as LogIndex);
  return { hardState: hardState(1, 7n, count), snapshot: meta(count, 1), entries: [] };
}

/** Makes the next segment as 0.2.0 did, of an old file. The log must be closed. */
async function addReusedFile(path: string, stale: Buffer): Promise<void> {
  const { segments } = await readLog(path);
  await writeFile(segmentPath(path, must(segments.at(-1)).sequence + 1), stale);
}

async function runRound(seed: number, round: number, isReusing: boolean): Promise<number> {
  const rng = new SeededRng(seed, round);
  const directory = await temporaryDirectory();
  const path = await (isReusing ? newWalOfVersion2 : newWal)(directory, segmentSizeBytesMax);
  let { wal } = await openWal(path, { segmentSizeBytesMax });
  let model = isReusing ? await fillSegments(wal) : empty;
  const stale = (await readFile(segmentPath(path, 1))).fill(0, 0, sectorBytes);
  for (let step = rng.below(25); step > 0; step--) {
    const action = rng.below(12);
    if (action === 0 || isReusing) {
      await wal.close();
      if (isReusing) {
        await addReusedFile(path, stale);
      }
      const opened = await openWal(path, { segmentSizeBytesMax });
      expect(textOf(opened.recovered), `seed ${seed}, round ${round}`).toBe(textOf(model));
      wal = opened.wal;
    }
    if (action === 1 && model.entries.length > 2) {
      const marked = model.entries[rng.below(model.entries.length)] as Entry;
      const keep = Math.max(0, marked.index - rng.below(10)) as LogIndex;
      await wal.markSnapshot(meta(marked.index, marked.term), keep);
      model = withSnapshot(model, meta(marked.index, marked.term));
    } else {
      const batch = randomBatch(model, rng);
      await wal.append(batch);
      model = prefixes(model, batch).at(-1) as Model;
    }
  }
  const [before, after] = [join(directory, "before"), join(directory, "after")];
  await copyLog(path, before);
  const batch = randomBatch(model, rng);
  await wal.append(batch);
  await copyLog(path, after);
  await wal.close();
  await loseSectors(before, after, rng);

  const { wal: survivor, recovered } = await openWal(after, { segmentSizeBytesMax });
  const allowed = prefixes(model, batch).map(textOf);
  const kept = allowed.indexOf(textOf(recovered));
  const context = `seed ${seed}, round ${round}: ${textOf(recovered)}`;
  expect(kept, `${context}\nis none of\n${allowed.join("\n")}`).toBeGreaterThanOrEqual(0);
  const next = entry(lastIndex(recovered) + 1, 1000, "after the power came back");
  await survivor.append({ hardState: undefined, entries: [next], snapshot: undefined });
  await survivor.close();
  const again = await openWal(after, { segmentSizeBytesMax });
  await again.wal.close();
  expect(again.recovered.entries.at(-1), context).toEqual(next);
  expect(again.recovered.entries.length, context).toBe(recovered.entries.length + 1);
  await rm(directory, { recursive: true });
  return kept === allowed.length - 1 ? 0 : 1;
}

test.for(["new", "reused"])(
  "a power cut in the last write to a %s file loses nothing else",
  { timeout: 120_000 },
  async (kind) => {
    const seed = chosenSeed();
    let torn = 0;
    for (let round = 0; round < rounds; round++) {
      torn += await runRound(seed, round, kind === "reused");
    }
    expect(torn, `seed ${seed}`).toBeGreaterThan(rounds / 8);
  },
);

test("a commit index is not kept without the entries it speaks of", async () => {
  const directory = await temporaryDirectory();
  const path = await newWal(directory, 64 * 1024);
  const { wal } = await openWal(path, {});
  const stale = Array.from({ length: 10 }, (_, i) => entry(1 + i, 1, "stale"));
  await wal.append({ hardState: hardState(1, 7n, 5), entries: stale, snapshot: undefined });
  const before = join(directory, "before");
  await copyLog(path, before);
  const fresh = Array.from({ length: 8 }, (_, i) => entry(6 + i, 2, "f".repeat(200)));
  await wal.append({ hardState: hardState(2, 0n, 11), entries: fresh, snapshot: undefined });
  await wal.close();

  const [name] = (await readdir(before)).filter((each) => each.endsWith(".wal"));
  const from = await readFile(join(before, name ?? ""));
  const to = await readFile(join(path, name ?? ""));
  const start = to.findIndex((byte, at) => byte !== from[at]);
  const found = new Set<string>();
  for (let cut = start; cut < start + 8 * 256; cut += 32) {
    const torn = Buffer.from(from);
    to.copy(torn, start, start, cut);
    await writeFile(join(before, name ?? ""), torn);
    const { wal: survivor, recovered } = await openWal(before, {});
    await survivor.close();
    const { commit } = recovered.hardState;
    found.add(`${recovered.entries.length} ${commit}`);
    for (const { index, term } of recovered.entries) {
      expect(index > commit || term === (index > 5 ? 2 : 1), `cut ${cut}: ${index}`).toBe(true);
    }
  }
  expect(found.size).toBeGreaterThan(8);
});
