// Executes commands that only read, on the state of this member.

import type { Caller, Rng } from "../base/index.ts";
import type { KeyRange, NodeHandle } from "../node/handle.ts";
import { type LargeReplies, noRoomForReply } from "../port/index.ts";
import { type DataReader, KeySpace, KnownPlaces, notPlain } from "../types/index.ts";
import { Execution, usualSender } from "./commands/execution.ts";
import { KeyUses } from "./commands/key-uses.ts";
import { rightsOf } from "./commands/rights.ts";
import type { ScriptEngine } from "./commands/script-engine.ts";
import type { DataCommand, Lookups, OnExecuted } from "./data-access.ts";
import { ErrorReply, type Reply } from "./reply.ts";
import { sizeOfReply } from "./reply-size.ts";

/** Executes commands, all on one state. It may be called several times. */
export type Read<T> = (execution: Execution, keySpace: KeySpace, reader: DataReader) => T;

export class MemberReads {
  readonly lookups: Lookups = { hits: 0, misses: 0 };
  readonly #handle: NodeHandle;
  readonly #rng: Rng;
  readonly #scripts: ScriptEngine;
  readonly #places: KnownPlaces;
  readonly #large: LargeReplies | undefined;

  constructor(handle: NodeHandle, rng: Rng, scripts: ScriptEngine, large?: LargeReplies) {
    this.#large = large;
    this.#handle = handle;
    this.#rng = rng;
    this.#scripts = scripts;
    this.#places = new KnownPlaces((hash, exists) => {
      handle.data.noteRead(hash);
      this.lookups.hits += exists ? 1 : 0;
      this.lookups.misses += exists ? 0 : 1;
    });
  }

  /** A string, null where there is no key; undefined unless it can be told at once. */
  string(databaseIndex: number, key: Uint8Array): Uint8Array | null | undefined {
    const { data } = this.#handle;
    const reader = data.current();
    if (reader === undefined) {
      return undefined;
    }
    try {
      const keySpace = this.#places.at(reader, data.revision);
      const text = keySpace.database(databaseIndex).plainString(key);
      return text === notPlain ? undefined : (text ?? null);
    } catch {
      // `run` loads what is not in memory, and reports what is wrong.
      return undefined;
    }
  }

  /** As `run`. Replies for which there is no memory are read again when there is. */
  replies<T extends readonly Reply[] | undefined>(
    caller: Caller,
    ranges: readonly KeyRange[],
    read: Read<T>,
    isOfOneKey: boolean,
  ): T | Promise<T> {
    const large = this.#large;
    if (large === undefined) {
      return this.run(caller, ranges, read, isOfOneKey);
    }
    // Right where they are made: reads that have waited together run one after the other.
    const admitted: Read<T | number> = (execution, keySpace, reader) => {
      const replies = read(execution, keySpace, reader);
      const sizeBytes = sizeOfReply(replies);
      return reader.missingBytes !== undefined || large.admits(sizeBytes) ? replies : sizeBytes;
    };
    const result = this.run(caller, ranges, admitted, isOfOneKey);
    const finish = (value: T | number): T | Promise<T> =>
      typeof value === "number"
        ? large.inTurn(value, () => this.run(caller, ranges, read), refuse)
        : value;
    return result instanceof Promise ? result.then(finish) : finish(result);
  }

  /** `ranges` is what the caller must be permitted to read. */
  run<T>(
    caller: Caller,
    ranges: readonly KeyRange[],
    read: Read<T>,
    isOfOneKey = false,
  ): T | Promise<T> {
    const { data: handle } = this.#handle;
    const seed = this.#rng.below(0x1_0000_0000);
    let uses: KeyUses | undefined;
    const execute = (data: DataReader, nowMs: number): T => {
      // Where it has been called before, something was not in memory.
      uses = new KeyUses();
      const places = this.#places.at(data, handle.revision);
      const keySpace = new KeySpace(data, undefined, uses.add, places);
      const clockMs = Math.max(nowMs, keySpace.clockMs);
      const { auth } = this.#handle;
      const limits = {
        isWorkBounded: true,
        rights: auth.enabled ? rightsOf(auth, caller) : undefined,
      };
      const scripts = this.#scripts;
      const execution = new Execution(keySpace, clockMs, seed, scripts, usualSender, limits, uses);
      return read(execution, keySpace, data);
    };
    const result = handle.read(caller, ranges, true, execute, isOfOneKey);
    const count = (value: T): T => {
      this.note(uses);
      return value;
    };
    return result instanceof Promise ? result.then(count) : count(result);
  }

  /** Also for what the clients of this member have done in the log. */
  note(uses: KeyUses | undefined): void {
    if (uses === undefined) {
      return;
    }
    const { data } = this.#handle;
    this.lookups.hits += uses.hits;
    this.lookups.misses += uses.misses;
    for (const hash of uses.read) {
      data.noteRead(hash);
    }
    for (const hash of uses.written) {
      data.noteWrite(hash);
    }
  }
}

function refuse(): never {
  throw new ErrorReply(`ERR ${noRoomForReply}`);
}

/** One reply at least; no more once the time `isOver`. */
export function runAll(
  execution: Execution,
  commands: readonly DataCommand[],
  onExecuted: OnExecuted | undefined,
  isOver: () => boolean = () => false,
): readonly Reply[] {
  const replies: Reply[] = [];
  for (const [at, { databaseIndex, name, args, touches, inTransaction }] of commands.entries()) {
    if (at > 0 && inTransaction !== "further" && isOver()) {
      break;
    }
    execution.uses.touches = touches !== false;
    replies.push(execution.run(databaseIndex, name, args));
    onExecuted?.(at, undefined, 0, execution.calledByScripts);
  }
  return replies;
}
