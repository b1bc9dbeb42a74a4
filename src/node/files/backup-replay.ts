// Rebuilds the state of some moment from a continuous backup, in a scratch directory: a copy of a
// member's state, and the log applied to it (docs/decisions/continuous-backup.md).

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { CorruptionError, SeededRng, toLogIndex, toTerm } from "../../base/index.ts";
import { DigestCheck } from "../../state/records/index.ts";
import {
  createLevelEngine,
  createScratchFile,
  fillFromSnapshot,
  type ReadableFile,
} from "../../storage/index.ts";
import { LogPiece, readCommandSeconds } from "../../wire/index.ts";
import { type OpenedState, openState, takeCheckpoint } from "../apply/replicated-state.ts";
import { allRows } from "../backup/all-rows.ts";
import { makeBackup } from "../backup/backup.ts";
import { differencesOf, markOf } from "../backup/state-mark.ts";
import type { Operation } from "../handle.ts";
import { loading } from "../loading/loading.ts";
import { realClock } from "../real-clock.ts";
import { endWorkInProgress } from "./restore-data.ts";
import { type Contents, contentsOf } from "./state-contents.ts";

const checkpointBytes = 16 * 1024 * 1024;

export interface ReplayOptions {
  readonly directory: string;
  readonly memoryBudgetBytes: number;
  readonly operations: readonly Operation[];
}

/** Its calls throw DecodeError or StorageError for what is not the log of that state. */
export class BackupReplay implements AsyncDisposable {
  /** How often it has come to what the member had. */
  comparisonCount = 0;
  readonly #opened: OpenedState;
  readonly #directory: string;
  #applied: OpenedState["applied"];

  private constructor(opened: OpenedState, directory: string) {
    this.#opened = opened;
    this.#directory = directory;
    this.#applied = opened.applied;
  }

  /** `chunks` are those of `StateCopy`. */
  static async open(
    chunks: AsyncIterable<Uint8Array>,
    options: ReplayOptions,
  ): Promise<BackupReplay> {
    const path = join(options.directory, "state");
    await mkdir(path);
    const engine = await createLevelEngine(path);
    try {
      await fillFromSnapshot(engine, chunks);
      const settings = { ...options, progressNotifyIntervalMs: 0, rng: new SeededRng(1) };
      return new BackupReplay(await openState(engine, settings), options.directory);
    } catch (error) {
      await engine.close();
      throw error;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#opened.engine.close();
  }

  /** Applies what is new in an encoded LogPiece. Returns false at an entry of `endSeconds` or later. */
  async apply(piece: Uint8Array, endSeconds: number): Promise<boolean> {
    const { engine, state } = this.#opened;
    const { firstIndex, entries, mark } = LogPiece.decode(piece);
    if (firstIndex > this.#applied.index + 1) {
      throw new CorruptionError(`entry ${firstIndex} cannot follow ${this.#applied.index}`);
    }
    for (const { term, command: data } of entries.slice(this.#applied.index + 1 - firstIndex)) {
      const entry = { index: toLogIndex(this.#applied.index + 1), term: toTerm(term), data };
      // An entry that was begun on the member has to be finished.
      if ((readCommandSeconds(data) ?? 0) >= endSeconds && state.applier.begun === undefined) {
        return false;
      }
      if (data.length > 0) {
        await loading(engine, state.stores, () => state.applier.applyAtOnce(entry));
      }
      this.#applied = entry;
      if (state.stores.pendingBytes >= checkpointBytes || state.stores.isFullOfChanges) {
        await this.#write();
      }
      state.stores.trim();
    }
    if (mark !== undefined && firstIndex + entries.length === this.#applied.index + 1) {
      const differences = differencesOf(mark, markOf(state)).join(", ");
      if (differences !== "") {
        throw new CorruptionError(`its replay differs from the member's state in ${differences}`);
      }
      this.comparisonCount++;
    }
    return true;
  }

  async #write(): Promise<ReturnType<typeof takeCheckpoint>["meta"]> {
    const { engine, state } = this.#opened;
    const { operations, meta } = takeCheckpoint(state, this.#applied.index, this.#applied.term);
    await engine.write(operations, { sync: false });
    state.stores.checkpointDone();
    return meta;
  }

  /** What a member that is restored from it must have. Nothing may be applied afterwards. */
  async contents(): Promise<Contents> {
    const { engine, state } = this.#opened;
    const { data, stores } = state;
    if (data.recordCount > 0) {
      await loading(engine, stores, () => data.transact(endWorkInProgress));
    }
    await this.#write();
    if (data.history === undefined) {
      const check = new DigestCheck(data.records);
      for await (const rows of allRows(engine, data)) {
        await loading(engine, stores, () => check.add(rows));
      }
      check.finish();
    }
    return contentsOf(this.#opened);
  }

  /** As a snapshot without its hash, to be closed. */
  async snapshot(storageVersion: string, signal: AbortSignal): Promise<ReadableFile> {
    const meta = await this.#write();
    const input = {
      view: () => Promise.resolve({ meta, view: this.#opened.engine.view() }),
      createFile: () => createScratchFile(this.#directory),
      clock: realClock,
    };
    return makeBackup(input, storageVersion, signal);
  }
}
