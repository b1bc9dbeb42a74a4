// The data of Memcached clients in the replicated state of a member.

import { type Caller, type Clock, system } from "../../base/index.ts";
import type { DataRead, NodeHandle } from "../../node/handle.ts";
import type { LargeReplies } from "../../net/listener/index.ts";
import { GatheredWrites, RenewedWrites } from "../../admission/index.ts";
import { commonDatabase, hashOf, KeySpace, KnownPlaces } from "../../state/keyspace/index.ts";
import { MemcachedCommand, MemcachedCommandAction } from "../../wire/index.ts";
import { makeCasSeparation } from "./cas-separation.ts";
import { isRead, itemOverheadBytes, needsWrite, read } from "./commands/execution.ts";
import { type ClientCommand, deletionFor } from "./commands/outdated.ts";
import { type Answer, Item, Refusal, type Result } from "./commands/result.ts";
import { everything, rangeOf, refusalOf as missingRight } from "./commands/rights.ts";
import { memcachedTransaction } from "./commands/transaction.ts";
import type { DataAccess, StoredItem } from "./data-access.ts";
import {
  noRoom,
  notPermitted,
  outOfMemory,
  refusalOf,
  refusalOfCode,
  tooLarge,
} from "./refusals.ts";

const { GET, SET, ADD, REPLACE, APPEND, PREPEND } = MemcachedCommandAction;
const storing: ReadonlySet<number> = new Set([SET, ADD, REPLACE, APPEND, PREPEND]);

export class MemberData implements DataAccess {
  readonly #handle: NodeHandle;
  readonly #writes: GatheredWrites<MemcachedCommand, Answer>;
  readonly #renewed: RenewedWrites;
  readonly #places = new KnownPlaces();
  readonly #large: LargeReplies | undefined;
  readonly #requestBytesMax: number;

  /** `requestBytesMax`: larger commands are refused. Without `large` no read waits. */
  constructor(
    handle: NodeHandle,
    clock: Pick<Clock, "soon">,
    requestBytesMax: number = Number.POSITIVE_INFINITY,
    large?: LargeReplies,
  ) {
    this.#large = large;
    this.#requestBytesMax = requestBytesMax;
    this.#handle = handle;
    this.#renewed = new RenewedWrites(handle);
    this.#writes = new GatheredWrites(
      {
        execute: (caller, commands) => this.#write(caller, commands),
        bytesOf: ({ key, value }) => key.length + value.length,
        makeSeparation: makeCasSeparation,
        isInOrder: () => handle.status().isLeader,
      },
      (callback) => {
        clock.soon(callback);
        handle.operations.expectCommands();
      },
      requestBytesMax,
    );
  }

  get sizeInUseBytes(): number {
    return this.#handle.dataQuota.sizeInUseBytes;
  }

  count(): number | Promise<number> {
    return this.#handle.dataReads.read(
      system,
      [],
      false,
      (data) => new KeySpace(data).database(commonDatabase).keyCount,
    );
  }

  async items(
    caller: Caller,
    cursor: number,
    limit: number,
  ): Promise<{ readonly cursor: number; readonly items: readonly StoredItem[] }> {
    return this.#handle.dataReads.read(caller, [everything], true, (data, nowMs, horizon) => {
      const keySpace = new KeySpace(data).within(horizon);
      const scanned = keySpace.database(commonDatabase).scan(cursor, limit);
      const items = scanned.keys.flatMap((key) => {
        const command = MemcachedCommand.create({ key, returnsCas: true });
        const item = read(keySpace, command, nowMs, this.#handle.dataReads.casOffset);
        return item instanceof Item ? [{ key, item }] : [];
      });
      return { cursor: scanned.cursor, items };
    });
  }

  run(
    caller: Caller,
    commands: readonly ClientCommand[],
  ): readonly Answer[] | Promise<readonly Answer[]> {
    const refusals = commands.map((command) => this.#refusalOf(caller, command));
    const wait = this.#waitFor(commands, refusals);
    if (wait !== undefined) {
      return wait.then(
        () => this.run(caller, commands),
        (error: unknown) => refuseAll(commands, error),
      );
    }
    if (refusals.some((refusal) => refusal !== undefined)) {
      return this.#runPermitted(caller, commands, refusals);
    }
    return commands.every(isRead)
      ? this.#read(caller, commands, this.#large)
      : this.#writes.add(caller, commands);
  }

  /** Resolves when they should be tried again: there may be a higher level then, or room. */
  #waitFor(
    commands: readonly MemcachedCommand[],
    refusals: readonly (Refusal | undefined)[],
  ): Promise<void> | undefined {
    const { dataQuota } = this.#handle;
    if (!refusals.includes(outOfMemory)) {
      return undefined;
    }
    const refused = commands.filter((_, at) => refusals[at] === outOfMemory);
    return dataQuota.waitForSpace(refused.map(({ key, value }) => key.length + value.length));
  }

  /** What is refused has its error, and the rest is executed. Outdated values are deleted. */
  async #runPermitted(
    caller: Caller,
    commands: readonly ClientCommand[],
    refusals: readonly (Refusal | undefined)[],
  ): Promise<readonly Answer[]> {
    const executed = commands.map((command, at) => {
      const refusal = refusals[at];
      if (refusal === outOfMemory || refusal === tooLarge) {
        return deletionFor(command);
      }
      return refusal === undefined ? command : undefined;
    });
    const permitted = executed.filter((command) => command !== undefined);
    const answers = permitted.length === 0 ? [] : [...(await this.run(caller, permitted))];
    return refusals.map((refusal, at) => {
      const answer = executed[at] && answers.shift();
      // A client must know if the old value may still be there.
      return answer instanceof Refusal ? answer : ((refusal ?? answer) as Answer);
    });
  }

  /** Values for which `large` has no memory are read again when it has. */
  #read(
    caller: Caller,
    commands: readonly MemcachedCommand[],
    large?: LargeReplies,
  ): readonly Answer[] | Promise<readonly Answer[]> {
    const { auth, dataReads, keyUsage } = this.#handle;
    const ranges = auth.enabled ? commands.map(rangeOf) : [];
    const refuse = (error: unknown): readonly Answer[] => refuseAll(commands, error);
    const finish = (found: readonly Result[] | number): ReturnType<DataAccess["run"]> =>
      typeof found === "number"
        ? (large as LargeReplies).inTurn(
            found,
            () => this.#read(caller, commands),
            () => commands.map(() => noRoom),
          )
        : this.#finishReads(caller, commands, found);
    const readAll: DataRead<readonly Result[] | number> = (data, nowMs, horizon) => {
      const places = this.#places.at(data, dataReads.revision);
      const keySpace = new KeySpace(data, undefined, keyUsage.noteRead, places).within(horizon);
      const laterMs = Math.max(nowMs, keySpace.clockMs);
      const found = commands.map((command) =>
        read(keySpace, command, laterMs, dataReads.casOffset),
      );
      const sizeBytes = data.missingBytes === undefined ? sizeOfValues(found) : 0;
      return large?.admits(sizeBytes) === false ? sizeBytes : found;
    };
    try {
      const results = dataReads.read(caller, ranges, true, readAll, commands.length === 1);
      return results instanceof Promise ? results.then(finish, refuse) : finish(results);
    } catch (error) {
      return refuse(error);
    }
  }

  /** One that turns out to change something is executed again in the log, as are all behind it. */
  #finishReads(
    caller: Caller,
    commands: readonly MemcachedCommand[],
    results: readonly Result[],
  ): readonly Answer[] | Promise<readonly Answer[]> {
    const first = commands.findIndex((command, at) => needsWrite(command, results[at] as Result));
    return first < 0
      ? results
      : this.#writes
          .add(caller, commands.slice(first))
          .then((written) => [...results.slice(0, first), ...written]);
  }

  async #write(caller: Caller, commands: readonly MemcachedCommand[]): Promise<readonly Answer[]> {
    try {
      const done = await this.#renewed.run(caller, (current) =>
        this.#handle.operations.execute(memcachedTransaction, { commands }, current),
      );
      if (done.kind === "error") {
        const refusal = refusalOfCode(done.code);
        return commands.map(() => refusal);
      }
      const { value: results, revision } = done;
      for (const result of results) {
        if (result instanceof Item && result.cas === 0) {
          result.cas = this.#handle.dataReads.casOffset + revision;
        }
      }
      // What is read between writes must not be evicted either.
      for (const { action, key } of commands) {
        if (action === GET) {
          this.#handle.keyUsage.noteRead(hashOf(key));
        }
      }
      return results;
    } catch (error) {
      return refuseAll(commands, error);
    }
  }

  #refusalOf(caller: Caller, command: MemcachedCommand): Refusal | undefined {
    const { auth, dataQuota } = this.#handle;
    if (auth.enabled) {
      const renewed = auth.renewed(caller);
      const rights = {
        read: (key: Uint8Array, end: Uint8Array) => auth.checkRead(renewed, key, end),
        write: (key: Uint8Array, end: Uint8Array) => auth.checkWrite(renewed, key, end),
      };
      if (missingRight(rights, command) !== undefined) {
        return notPermitted;
      }
    }
    const { action, key, value, creates } = command;
    if (!storing.has(action) && !creates) {
      return undefined;
    }
    const sizeBytes = key.length + value.length;
    if (sizeBytes + itemOverheadBytes > this.#requestBytesMax) {
      return tooLarge;
    }
    return dataQuota.hasSpaceFor(sizeBytes) ? undefined : outOfMemory;
  }
}

function refuseAll(commands: readonly MemcachedCommand[], error: unknown): readonly Answer[] {
  const refusal = refusalOf(error);
  return commands.map(() => refusal);
}

function sizeOfValues(results: readonly Result[]): number {
  return results.reduce((sum, each) => sum + (each instanceof Item ? each.value.length : 0), 0);
}
