// Runs a function over the keyspace of this member as a linearizable read.

import { permissionsOf } from "../../../admission/index.ts";
import type { Caller, Rng } from "../../../base/index.ts";
import { type LargeReplies, noMemoryForReplyText } from "../../../net/listener/index.ts";
import type { DataRead, KeyRange, NodeHandle } from "../../../node/handle.ts";
import {
  type DataReader,
  type ExpiryHorizon,
  KeySpace,
  KeySpaceCache,
  notPlain,
} from "../../../state/keyspace/index.ts";
import { aclOf } from "../commands/permissions/acl.ts";
import type { ScriptRuntime } from "../commands/command.ts";
import { Execution, usualSender } from "../commands/execution/execution.ts";
import { KeyUses } from "../commands/execution/key-uses.ts";
import { exhausted } from "../commands/limits.ts";
import { everything, rangeOfKey } from "../commands/permissions/roles.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import { sizeOfReply } from "../resp/reply-size.ts";
import type { DataCommand, ExecutorOptions, OnExecuted, Requester } from "./contract.ts";
import { completeReplies, deferredElementCount } from "./deferred-reads.ts";
import type { LookupRecorder } from "./lookup-recorder.ts";

/** Executes commands, all on one state. It may be called several times. */
export type Read<T> = (execution: Execution) => T;

export type Replies = Reply[] | undefined;

/** A read that must be repeated: in chunks for `size` elements, or with memory for `size` bytes. */
class Unfinished {
  readonly needs: "chunks" | "memory";
  readonly size: number;

  constructor(needs: "chunks" | "memory", size: number) {
    this.needs = needs;
    this.size = size;
  }
}

interface Parts {
  readonly node: Pick<NodeHandle, "auth" | "dataReads" | "features">;
  readonly options: Pick<ExecutorOptions, "elementsAtOnceMax">;
  readonly rng: Rng;
  readonly scripts: ScriptRuntime;
  readonly lookups: LookupRecorder;
  readonly largeReplies?: LargeReplies | undefined;
}

export class StateReads {
  readonly #node: Parts["node"];
  readonly #options: Parts["options"];
  readonly #rng: Rng;
  readonly #scripts: ScriptRuntime;
  readonly #lookups: LookupRecorder;
  readonly #places: KeySpaceCache;
  readonly #large: LargeReplies | null;

  constructor({ node, options, rng, scripts, lookups, largeReplies }: Parts) {
    this.#node = node;
    this.#options = options;
    this.#rng = rng;
    this.#scripts = scripts;
    this.#lookups = lookups;
    this.#large = largeReplies ?? null;
    this.#places = new KeySpaceCache((hash, exists, key, databaseIndex) =>
      lookups.recordKey(hash, exists, key, databaseIndex),
    );
  }

  /** The fast path of GET: null for a missing key; undefined if it cannot be answered at once. */
  string(caller: Caller, databaseIndex: number, key: Uint8Array): Uint8Array | null | undefined {
    const { auth, dataReads } = this.#node;
    const range = auth.enabled ? rangeOfKey(databaseIndex, key) : everything;
    const reader = dataReads.current(caller, range);
    if (reader === undefined) {
      return undefined;
    }
    try {
      const keySpace = this.#places.at(reader, dataReads.revision).within(dataReads.horizon);
      const text = keySpace.database(databaseIndex).plainString(key);
      return text === notPlain ? undefined : (text ?? null);
    } catch {
      // `run` loads what is not in memory, waits for the clock, and reports what is wrong.
      return undefined;
    }
  }

  /**
   * As `run`, but long reads go in chunks, and a reply for which there is no memory is read again
   * when there is.
   */
  replies<T extends Replies>(
    caller: Caller,
    ranges: readonly KeyRange[],
    read: Read<T>,
    isOfOneKey: boolean,
    requester: Requester | undefined,
    large: LargeReplies | null = this.#large,
  ): T | Promise<T> {
    const attempt: Read<T | Unfinished> = (execution) => {
      const replies = read(execution);
      if (execution.deferred !== undefined) {
        return new Unfinished("chunks", deferredElementCount(execution));
      }
      // Admitted as soon as they exist: reads that have waited together run one after the other.
      return execution.keySpace.reader.missingBytes === undefined
        ? admitted(replies, large)
        : replies;
    };
    const finish = (value: T | Unfinished): T | Promise<T> => {
      if (!(value instanceof Unfinished)) {
        return value;
      }
      if (value.needs === "chunks") {
        const replies = this.#inChunks(caller, ranges, read, value.size, requester);
        return replies.then((each) => finish(admitted(each, large)));
      }
      const again = (): T | Promise<T> =>
        this.replies(caller, ranges, read, false, requester, null);
      return (large as LargeReplies).retryWhenFree(value.size, again, refuse);
    };
    const result = this.run(caller, ranges, attempt, isOfOneKey);
    return result instanceof Promise ? result.then(finish) : finish(result);
  }

  /** `ranges` is what the caller must be permitted to read. */
  run<T>(
    caller: Caller,
    ranges: readonly KeyRange[],
    read: Read<T>,
    isOfOneKey = false,
  ): T | Promise<T> {
    const seed = this.#rng.below(0x1_0000_0000);
    let uses: KeyUses | undefined;
    const execute: DataRead<T> = (data, nowMs, horizon) => {
      const execution = this.#execution(caller, data, nowMs, horizon, seed);
      // It is called again if something was not in memory.
      uses = execution.uses;
      return read(execution);
    };
    const result = this.#node.dataReads.read(caller, ranges, true, execute, isOfOneKey);
    const count = (value: T): T => {
      this.#lookups.record(value instanceof Unfinished ? undefined : uses);
      return value;
    };
    return result instanceof Promise ? result.then(count) : count(result);
  }

  #inChunks<T extends Replies>(
    caller: Caller,
    ranges: readonly KeyRange[],
    read: Read<T>,
    elementCount: number,
    requester: Requester | undefined,
  ): Promise<T> {
    const isAbandoned = requester?.watchAbandonment();
    const seed = this.#rng.below(0x1_0000_0000);
    return this.#node.dataReads.readInChunks(
      caller,
      ranges,
      elementCount,
      (data, nowMs, horizon) => {
        const execution = this.#execution(caller, data, nowMs, horizon, seed);
        const replies = read(execution);
        const keySpaceOn = (reader: DataReader) => new KeySpace(reader).within(horizon);
        return (pinned) => {
          this.#lookups.record(execution.uses);
          return completeReplies(execution, replies, { pinned, isAbandoned, keySpaceOn });
        };
      },
    );
  }

  #execution(
    caller: Caller,
    data: DataReader,
    nowMs: number,
    horizon: ExpiryHorizon | undefined,
    seed: number,
  ): Execution {
    const { auth, dataReads, features } = this.#node;
    const uses = new KeyUses();
    const places = this.#places.at(data, dataReads.revision);
    const keySpace = new KeySpace(data, undefined, uses.add, places).within(horizon);
    const clockMs = Math.max(nowMs, keySpace.clockMs);
    const limits = {
      clusterLevel: features.level,
      permissions: auth.enabled ? permissionsOf(auth, caller) : undefined,
      acl: aclOf(auth, caller.user),
      elementsAtOnceMax: this.#options.elementsAtOnceMax,
    };
    return new Execution(keySpace, clockMs, seed, this.#scripts, usualSender, limits, uses);
  }
}

function admitted<T extends Replies>(replies: T, large: LargeReplies | null): T | Unfinished {
  const sizeBytes = large === null ? 0 : sizeOfReply(replies);
  return large === null || large.admits(sizeBytes) ? replies : new Unfinished("memory", sizeBytes);
}

function refuse(): never {
  throw new ErrorReply(`ERR ${noMemoryForReplyText}`);
}

/** Executes at least one command, and stops once `isOver`. */
export function runAll(
  execution: Execution,
  commands: readonly DataCommand[],
  onExecuted: OnExecuted | undefined,
  isOver: () => boolean = () => false,
): Reply[] {
  const replies: Reply[] = [];
  for (const [at, { databaseIndex, name, args, touches, inTransaction }] of commands.entries()) {
    if (at > 0 && inTransaction !== "further" && isOver()) {
      break;
    }
    execution.uses.touches = touches !== false;
    replies.push(execution.hasTime ? execution.run(databaseIndex, name, args) : exhausted);
    execution.calledByScripts?.endCommand(at);
    onExecuted?.(at, undefined, at, execution.calledByScripts);
  }
  return replies;
}
