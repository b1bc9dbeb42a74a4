// Executes Memcached commands: admits them, then reads this member's state or proposes a batch of
// writes.

import { type Caller, type Clock, QuorateError, system } from "../../base/index.ts";
import type { DataRead, NodeHandle } from "../../node/handle.ts";
import type { LargeReplies } from "../../net/listener/index.ts";
import {
  WriteBatcher,
  OperationAdmission,
  type Refusals,
  ReauthorizedWrites,
} from "../../admission/index.ts";
import { commonDatabase, hashOf, KeySpace, KeySpaceCache } from "../../state/keyspace/index.ts";
import { MemcachedCommand, MemcachedCommandAction } from "../../wire/index.ts";
import { admissionRules } from "./admission-rules.ts";
import { makeCasSeparation } from "./cas-separation.ts";
import { isRead, needsWrite, read } from "./commands/execution.ts";
import { type ClientCommand, deletionFor } from "./commands/outdated.ts";
import { type Answer, Item, Refusal, type Result } from "./commands/result.ts";
import { everything, rangeOf } from "./commands/permissions.ts";
import { memcachedTransaction } from "./commands/transaction.ts";
import { noMemoryForReply, outOfMemory, refusalOf, tooLarge } from "./refusals.ts";

export interface StoredItem {
  readonly key: Uint8Array;
  readonly item: Item;
}

type Answers = readonly Answer[] | Promise<readonly Answer[]>;

export class MemcachedExecutor {
  readonly #handle: NodeHandle;
  readonly #writes: WriteBatcher<MemcachedCommand, Answer>;
  readonly #renewed: ReauthorizedWrites;
  readonly #places = new KeySpaceCache();
  readonly #large: LargeReplies | undefined;
  readonly #admission: OperationAdmission<MemcachedCommand, Refusal>;

  /** `requestBytesMax`: larger commands are refused. Without `large` no read waits. */
  constructor(
    handle: NodeHandle,
    clock: Pick<Clock, "soon">,
    requestBytesMax: number = Number.POSITIVE_INFINITY,
    large?: LargeReplies,
  ) {
    this.#large = large;
    const rules = admissionRules(requestBytesMax);
    this.#admission = new OperationAdmission(handle, handle.dataQuota, rules);
    this.#handle = handle;
    this.#renewed = new ReauthorizedWrites(handle);
    this.#writes = new WriteBatcher(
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

  /** Keys that exist. */
  count(): number | Promise<number> {
    return this.#handle.dataReads.read(
      system,
      [],
      false,
      (data) => new KeySpace(data).database(commonDatabase).keyCount,
    );
  }

  /**
   * About `limit` keys from a cursor on, 0 for the first, with the cursor of those after them, 0
   * when there are none. Rejects with QuorateError.
   */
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

  /**
   * Executes commands in order and gives an answer for each. They may be many (a pipeline): with a
   * write among them they become one entry of the log, or a few. At once when all are reads of what
   * is in memory.
   */
  run(caller: Caller, commands: readonly ClientCommand[]): Answers {
    const verdict = this.#admission.check(caller, commands);
    if (verdict instanceof Promise) {
      return verdict.then(
        () => this.run(caller, commands),
        (error: unknown) => refuseAll(commands, error),
      );
    }
    if (verdict !== undefined) {
      return this.#runPermitted(caller, commands, verdict);
    }
    return commands.every(isRead)
      ? this.#read(caller, commands, this.#large)
      : this.#writes.add(caller, commands);
  }

  /** What is refused has its error, and the rest is executed. Outdated values are deleted. */
  async #runPermitted(
    caller: Caller,
    commands: readonly ClientCommand[],
    refusals: Refusals<Refusal>,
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
  #read(caller: Caller, commands: readonly MemcachedCommand[], large?: LargeReplies): Answers {
    const { auth, dataReads, keyUsage } = this.#handle;
    const ranges = auth.enabled ? commands.map(rangeOf) : [];
    const refuse = (error: unknown): readonly Answer[] => refuseAll(commands, error);
    const finish = (found: readonly Result[] | number): Answers =>
      typeof found === "number"
        ? (large as LargeReplies).retryWhenFree(
            found,
            () => this.#read(caller, commands),
            () => commands.map(() => noMemoryForReply),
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
  ): Answers {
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
        return refuseAll(commands, new QuorateError(done.code));
      }
      const { value: results, revision } = done;
      for (const result of results) {
        if (result instanceof Item && result.cas === 0) {
          result.cas = this.#handle.dataReads.casOffset + revision;
        }
      }
      // What is read between writes must not be evicted either.
      for (const { action, key } of commands) {
        if (action === MemcachedCommandAction.GET) {
          this.#handle.keyUsage.noteRead(hashOf(key));
        }
      }
      return results;
    } catch (error) {
      return refuseAll(commands, error);
    }
  }
}

function refuseAll(commands: readonly MemcachedCommand[], error: unknown): readonly Answer[] {
  const refusal = refusalOf(error);
  return commands.map(() => refusal);
}

function sizeOfValues(results: readonly Result[]): number {
  return results.reduce((sum, each) => sum + (each instanceof Item ? each.value.length : 0), 0);
}
