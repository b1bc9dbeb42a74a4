// Serves continuous backups: copies of the whole state, and the log that follows them
// (docs/decisions/continuous-backup.md).

import {
  type Caller,
  crc32c,
  type Entry,
  type LogIndex,
  type LogSlice,
  permit,
  release03Level,
} from "../../base/index.ts";
import { streamSnapshot } from "../../storage/index.ts";
import {
  LogPiece,
  type LogReadRequest,
  LogReadResponse,
  readCommandSeconds,
  sharedWriter,
} from "../../wire/index.ts";
import type { BackupSource, StateCopy } from "../handle.ts";
import type { FeatureAgreement } from "../members/feature-agreement.ts";
import type { Parts } from "../parts.ts";
import { markOf } from "./state-mark.ts";

/** Of one answer, unless a single entry is larger. */
const pieceBytesMax = 16 * 1024 * 1024;
/** @limit all: Pause of a continuous backup. It may have to begin with a full backup again. */
const logKeptMs = 600_000;

type SourceParts = Parts<
  "config" | "clock" | "disk" | "metrics" | "driver" | "machine" | "checkpointer" | "readIndex"
>;

export class BackupSourceService implements BackupSource {
  readonly #parts: SourceParts;
  readonly #features: Pick<FeatureAgreement, "use">;
  #keptUntilMs = Number.POSITIVE_INFINITY;

  constructor(parts: SourceParts, features: Pick<FeatureAgreement, "use">) {
    this.#parts = parts;
    this.#features = features;
  }

  async copyState(caller: Caller): Promise<StateCopy> {
    const { config, clock, machine, checkpointer } = this.#parts;
    await this.#catchUp();
    const copy = await checkpointer.atPoint({ sync: false }, (meta, engine) => ({
      index: meta.index,
      unixSeconds: Math.floor(clock.wallMs() / 1_000) + 1,
      sizeBytes: machine.state.stores.sizeInUseBytes,
      chunks: streamSnapshot(engine, { clusterId: config.clusterId, meta }),
    }));
    // Only now: authentication may have been switched on meanwhile.
    const refusal = machine.state.auth.checkRoot(caller);
    if (refusal !== undefined) {
      await copy.chunks[Symbol.asyncIterator]().return?.();
    }
    permit(refusal);
    return copy;
  }

  async readLog(caller: Caller, request: LogReadRequest): Promise<LogReadResponse> {
    const { clock, disk, metrics, driver, machine } = this.#parts;
    const askedSeconds = Math.floor(clock.wallMs() / 1_000);
    await this.#catchUp();
    permit(machine.state.auth.checkRoot(caller));
    const { applied } = machine;
    // Else the next entry may be executed in part.
    const mark = driver.raft.status().commit === applied ? markOf(machine.state) : undefined;
    const { index = applied, fingerprint = 0 } = request.after ?? {};
    const slice = index > applied ? undefined : await this.#sliceAfter(index as LogIndex, applied);
    const previous = slice?.previous && fingerprintOf(slice.previous);
    if (slice === undefined || (fingerprint !== 0 && (previous ?? fingerprint) !== fingerprint)) {
      return LogReadResponse.create({ isLost: true });
    }
    // With the entry before them, whose fingerprint the next request names.
    disk.wal.archive?.keepAfter((index - 1) as LogIndex, "backup");
    this.#keptUntilMs = clock.monotonicMs() + logKeptMs;
    if (request.restorableSeconds > 0) {
      metrics.work.backupRestorable.set(request.restorableSeconds);
    }
    const entries = slice.entries.map(({ term, kind, data }) => ({
      term,
      command: kind === "command" ? data : new Uint8Array(0),
    }));
    const last = slice.entries.at(-1);
    const more = index + entries.length < applied;
    const dated = entries.findLast(({ command }) => readCommandSeconds(command));
    const lastSeconds = dated && readCommandSeconds(dated.command);
    // Growing the buffer would cost twice as much as filling it.
    sharedWriter.expect(entries.reduce((sum, { command }) => sum + command.length + 16, 0));
    return LogReadResponse.create({
      piece: LogPiece.encode({ firstIndex: index + 1, entries, mark: more ? undefined : mark }),
      last: {
        index: index + entries.length,
        fingerprint: last === undefined ? (previous ?? fingerprint) : fingerprintOf(last),
      },
      untilSeconds: more ? Math.min(askedSeconds, lastSeconds ?? 0) : askedSeconds,
      more,
      isLeader: driver.isLeader,
    });
  }

  /** To be called several times a second. */
  tick(nowMs: number): void {
    if (nowMs > this.#keptUntilMs) {
      this.#keptUntilMs = Number.POSITIVE_INFINITY;
      this.#parts.disk.wal.archive?.keepAfter(undefined, "backup");
    }
  }

  /** Commands have times from that level on. */
  #catchUp(): Promise<void> {
    return this.#features.use(release03Level, () => this.#parts.readIndex.linearize());
  }

  /** With the entry at `index` as `previous`, if that is still there. */
  async #sliceAfter(
    index: LogIndex,
    through: LogIndex,
  ): Promise<{ readonly previous?: Entry; readonly entries: readonly Entry[] } | undefined> {
    const [previous, ...rest] = (await this.#entriesAfter((index - 1) as LogIndex, through)) ?? [];
    const entries = rest.length > 0 ? rest : await this.#entriesAfter(index, through);
    return entries && { ...(previous && { previous }), entries };
  }

  async #entriesAfter(
    index: LogIndex,
    through: LogIndex,
  ): Promise<LogSlice["entries"] | undefined> {
    const { disk, driver } = this.#parts;
    return index + 1 >= driver.raft.status().firstIndex
      ? driver.raft.entries((index + 1) as LogIndex, pieceBytesMax, through)
      : (await disk.wal.archive?.readAfter(index, through))?.entries;
  }
}

/** A command has the random number of its proposer's start. Never 0. */
function fingerprintOf({ term, data }: Entry): number {
  return crc32c(data, term) || 1;
}
