// Lists and restores what is in the trash, and decides when it is discarded: by the leader when it
// is too old, and by any member that needs its space.

import { type Caller, isUnavailable, QuorateError, system } from "../../base/index.ts";
import type { CommandResult, TrashResult } from "../../state/apply/index.ts";
import {
  type DataReader,
  keyTrash,
  readClock,
  readRestoration,
  toUnixMs,
  trashedKeyCount,
  type TrashEntry,
} from "../../state/keyspace/index.ts";
import { MissingRecords } from "../../state/paging/index.ts";
import { readCounts, tableTrash } from "../../state/tables/index.ts";
import { TrashChange, TrashChangeAction, TrashItem } from "../../wire/index.ts";
import type { Trash } from "../handle.ts";
import type { Parts } from "../parts.ts";
import type { ProposalGate } from "../proposals/proposal-gate.ts";

/** @limit all: Flushes in the trash, and as many tables. The oldest are discarded. */
const entriesMax = 1_000;
const discardedAtOnce = 64;

const bins = { keys: keyTrash, tables: tableTrash };
/** Each has a quota of its own. */
export type BinName = keyof typeof bins;

type TrashParts = Parts<"config" | "logger" | "driver" | "machine" | "readIndex">;

/** Without the one that is being restored. */
export function discardable(data: DataReader, bin: BinName, limit = 1): TrashEntry[] {
  const oldest: readonly TrashEntry[] = bins[bin].oldest(data, limit + 1);
  const restoredId = oldest.length === 0 ? undefined : readRestoration(data)?.id;
  return oldest.filter(({ id }) => id !== restoredId).slice(0, limit);
}

export class TrashService implements Trash {
  readonly #parts: TrashParts;
  readonly #gate: Pick<ProposalGate, "propose">;
  readonly #retentionMs: number;
  readonly #givingWay = new Map<BinName, Promise<void>>();
  #isTending = false;

  constructor(parts: TrashParts, gate: Pick<ProposalGate, "propose">) {
    this.#parts = parts;
    this.#gate = gate;
    this.#retentionMs = parts.config.trashRetentionMs ?? 0;
  }

  async list(): Promise<TrashItem[]> {
    await this.#parts.readIndex.linearize();
    const items = await this.#parts.machine.read(({ data }) => this.#itemsIn(data));
    return items.sort((a, b) => a.id - b.id);
  }

  #itemsIn(data: DataReader): TrashItem[] {
    const clock = readClock(data);
    const restoredId = readRestoration(data)?.id;
    const itemOf = (entry: TrashEntry, contents: Partial<TrashItem>): TrashItem => {
      const { id, command, user, clockMs } = entry;
      const deletedMs = toUnixMs(clock, clockMs);
      const times = { deletedMs, keptUntilMs: deletedMs + this.#retentionMs };
      const isRestoring = id === restoredId;
      return TrashItem.create({ id, command, user, isRestoring, ...times, ...contents });
    };
    return [
      ...keyTrash.oldest(data, 2 * entriesMax).map((entry) => {
        const databases = [...new Set(entry.spaces.map((each) => each.databaseIndex))];
        return itemOf(entry, { databases, count: trashedKeyCount(data, entry) });
      }),
      ...tableTrash.oldest(data, 2 * entriesMax).map((entry) => {
        const { id, name } = entry.table;
        return itemOf(entry, { table: name, count: readCounts(data, id).itemCount });
      }),
    ];
  }

  restore(caller: Caller, id: number): Promise<TrashResult> {
    return this.#change(caller, TrashChangeAction.RESTORE, [id]);
  }

  async discard(caller: Caller, id: number): Promise<void> {
    await this.#change(caller, TrashChangeAction.DISCARD, [id]);
  }

  async #change(caller: Caller, action: number, ids: readonly number[]): Promise<TrashResult> {
    const change = TrashChange.encode({ action, ids });
    const result: CommandResult = await this.#gate.propose("trashChange", change, caller);
    if (result.kind === "error") {
      throw new QuorateError(result.code);
    }
    return result as TrashResult;
  }

  /** Whether `giveWay` may free space. */
  has(bin: BinName): boolean {
    try {
      return discardable(this.#parts.machine.state.data, bin).length > 0;
    } catch (error) {
      if (error instanceof MissingRecords) {
        return true;
      }
      throw error;
    }
  }

  /** Discards the oldest entry. Rejects in an outage. */
  giveWay(bin: BinName): Promise<void> {
    return this.#givingWay.getOrInsertComputed(bin, () =>
      this.#discardOldest(bin).finally(() => this.#givingWay.delete(bin)),
    );
  }

  async #discardOldest(bin: BinName): Promise<void> {
    const [entry] = await this.#parts.machine.read(({ data }) => discardable(data, bin));
    if (entry === undefined) {
      return;
    }
    try {
      await this.discard(system, entry.id);
      const { id, command } = entry;
      this.#parts.logger.warn({ id, command }, "discarded an entry of the trash to make room");
    } catch (error) {
      // Another member has discarded it, or begun to restore it.
      const { code } = error as QuorateError;
      if (code !== "notInTrash" && code !== "restoreInProgress") {
        throw error;
      }
    }
  }

  /** To be called several times a second, with the time of the data store. */
  tick(nowMs: number): void {
    if (this.#isTending || !this.#parts.driver.isLeader) {
      return;
    }
    this.#isTending = true;
    this.#tend(nowMs)
      .catch((error: unknown) => this.report(error))
      .finally(() => (this.#isTending = false));
  }

  /** For background work, which the next tick begins again. */
  report(error: unknown): void {
    if (!isUnavailable(error) && !(error instanceof QuorateError)) {
      this.#parts.logger.warn({ err: error }, "could not change the trash");
    }
  }

  async #tend(nowMs: number): Promise<void> {
    const { driver, machine } = this.#parts;
    const dueIn = (data: DataReader, bin: BinName): TrashEntry[] => {
      const surplus = bins[bin].count(data) - entriesMax;
      const isDue = ({ clockMs }: TrashEntry, at: number): boolean =>
        at < surplus || clockMs + this.#retentionMs <= nowMs;
      return discardable(data, bin).some(isDue)
        ? discardable(data, bin, discardedAtOnce).filter(isDue)
        : [];
    };
    while (driver.isLeader) {
      const { due, isRestoring } = await machine.read(({ data }) => ({
        due: [...dueIn(data, "keys"), ...dueIn(data, "tables")],
        isRestoring: readRestoration(data) !== undefined,
      }));
      if (due.length === 0 && !isRestoring) {
        return;
      }
      const { DISCARD, CONTINUE } = TrashChangeAction;
      const ids = due.map(({ id }) => id);
      await this.#change(system, ids.length > 0 ? DISCARD : CONTINUE, ids);
    }
  }
}
