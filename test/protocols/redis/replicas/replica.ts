// The data store of one member, which applies commands as they come from the log and tells how much
// work it has counted for them.

import { expect, vi } from "vitest";
import { newestFeatureLevel } from "../../../../src/base/index.ts";
import { redisTransactionWith } from "../../../../src/protocols/redis/commands/execution/transaction.ts";
import { scriptRuntimeWith } from "../../../../src/protocols/redis/operation.ts";
import type { Reply } from "../../../../src/protocols/redis/resp/reply.ts";
import { LuaEngine } from "../../../../src/protocols/redis/scripting/engine.ts";
import { maintainData } from "../../../../src/state/apply/data-maintenance.ts";
import { transactInParts, tryOnData } from "../../../../src/state/apply/data-operation.ts";
import { recordsMaxAt } from "../../../../src/protocols/redis/commands/limits.ts";
import type { DataTransaction } from "../../../../src/state/apply/operation.ts";
import {
  RecordingTransaction,
  tryOut,
} from "../../../../src/state/apply/dry-run/recording-transaction.ts";
import { Work } from "../../../../src/state/keyspace/index.ts";
import { DataMaintenance, RedisTransaction } from "../../../../src/wire/index.ts";
import type { CommandLine } from "../compare/connection.ts";
import { textOf } from "../support/reply-text.ts";
import type { RecordStoreConfig } from "../../../../src/state/records/index.ts";
import { ColdData } from "../../../state/apply/cold-data.ts";

export interface Cost {
  readonly steps: number;
  readonly records: number;
}

export interface Applied extends Cost {
  /** In RESP3. */
  readonly reply: string;
}

const sink = { fault: (error: unknown) => expect.unreachable((error as Error).stack) };

export class Replica {
  readonly disk: ColdData;
  /** Loads what a command misses while it runs. Else the command is taken back and repeated. */
  isLoadingAtOnce = false;
  level: number = newestFeatureLevel;
  readonly #operation = redisTransactionWith(scriptRuntimeWith(new LuaEngine()));
  #clockMs = 1_700_000_000_000;

  /** `storeLevel` is as in `ColdData`. */
  constructor(config: Partial<RecordStoreConfig> = {}, storeLevel?: number) {
    this.disk = new ColdData(config, storeLevel);
    this.pass(0);
  }

  /** What members compare. */
  get hash(): number {
    const { store } = this.disk;
    return store.records.digestAt(store.revision) as number;
  }

  /** `bound` stands in for the usual ones, as if a script had used up the rest. */
  apply(line: CommandLine, bound: Partial<Cost> = {}): Applied {
    const request = requestOf(line);
    const operation = this.#operation;
    const usualMax = recordsMaxAt(this.level);
    const recordsMax = bound.records ?? usualMax;
    let [steps, records] = [0, 0];
    const allow = Reflect.get(Work.prototype, "allow");
    using _ = vi.spyOn(Work.prototype, "allow").mockImplementation(function (this: Work, usual) {
      steps = this.steps;
      const isBounded = Number.isFinite(usual.steps);
      allow.call(this, isBounded ? { ...usual, steps: bound.steps ?? usual.steps } : usual);
    });
    const { value } = this.#loading(() =>
      transactInParts(
        this.disk.store,
        recordsMaxAt(this.level),
        (transaction, parts) => {
          const [begin, extend] = [parts.begin.bind(parts), parts.extend.bind(parts)];
          const end = parts.end.bind(parts);
          parts.begin = () => {
            const failure = begin();
            transaction.expendReads?.(usualMax - recordsMax);
            return failure;
          };
          parts.extend = () => {
            records = recordsMax - recordsLeft(transaction);
            return extend();
          };
          parts.end = () => {
            records = recordsMax - recordsLeft(transaction);
            end();
          };
          return operation.execute(transaction, request, parts, {
            featureLevel: this.level,
            clockAgeMs: 0,
          });
        },
        (failure) => operation.failed(request, failure, 0),
        sink,
      ),
    );
    return { reply: textOf(value.replies?.[0] as Reply), steps, records };
  }

  /** As a member does to learn what it should load. */
  tryOut(line: CommandLine): void {
    const { store } = this.disk;
    const trial = new RecordingTransaction(store);
    tryOut(() => tryOnData(this.#operation, trial, requestOf(line)));
  }

  /** Moves the clock, removes some of what has expired or was dropped. */
  pass(milliseconds: number): void {
    this.#clockMs += milliseconds;
    const work = { term: 1, clockMs: this.#clockMs, expiredMax: 3, sweptMax: 200, compact: true };
    const parts = { data: this.disk.store, features: { value: this.level } };
    this.#loading(() =>
      maintainData(parts as never, DataMaintenance.create(work), sink as never, work as never),
    );
  }

  #loading<T>(run: () => T): T {
    const { store, source } = this.disk;
    return this.isLoadingAtOnce ? store.withSource(source, run) : this.disk.attempt(run);
  }
}

function requestOf([name = "", ...words]: CommandLine): RedisTransaction {
  const args = words.map((word) => new Uint8Array(Buffer.from(word, "latin1")));
  return RedisTransaction.create({
    commands: [{ databaseIndex: 0, name: name.toLowerCase(), args }],
    streamNodeBytes: 1_024,
  });
}

/** The most that the transaction does not refuse. */
function recordsLeft(transaction: DataTransaction): number {
  let [low, high] = [0, recordsMaxAt(newestFeatureLevel)];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    try {
      transaction.expect?.(middle, 0);
      low = middle;
    } catch {
      high = middle - 1;
    }
  }
  return low;
}
