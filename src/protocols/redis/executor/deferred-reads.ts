// Completes the commands of a read that were deferred as too long, in chunks on a pinned revision
// (../commands/long-reads.ts).

import type { PinnedReader, ReadSteps } from "../../../state/records/contract.ts";
import type { DataReader, Work } from "../../../state/keyspace/index.ts";
import type { DeferredRead, Execution } from "../commands/execution/execution.ts";
import type { KeyUses } from "../commands/execution/key-uses.ts";
import { exhausted, readWorkMax, tooLarge } from "../commands/limits.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";

const cancelled = new ErrorReply(
  "ERR the read was cancelled: its client has closed the connection",
);

export interface ChunkParts {
  readonly pinned: PinnedReader;
  readonly isAbandoned: (() => boolean) | undefined;
  /** Like the execution that deferred the reads, but it defers nothing. */
  executionOn(reader: DataReader): Execution;
  onUsed(uses: KeyUses): void;
}

export function deferredElementCount({ deferred = [] }: Execution): number {
  return deferred.reduce((sum, { read }) => sum + read.elementCount, 0);
}

/** `replies` are those of the commands of `execution`, with nothing yet for the deferred ones. */
export function* completeReplies<T extends Reply[] | undefined>(
  execution: Execution,
  replies: T,
  parts: ChunkParts,
): ReadSteps<T> {
  parts.onUsed(execution.uses);
  const { work } = execution;
  const workEnd = work.steps + readWorkMax;
  for (const deferred of execution.deferred ?? []) {
    (replies as Reply[])[deferred.at] =
      work.steps > workEnd ? exhausted : yield* replyOf(work, workEnd, deferred, parts);
  }
  return replies;
}

function* replyOf(
  work: Work,
  workEnd: number,
  deferred: DeferredRead,
  parts: ChunkParts,
): ReadSteps<Reply> {
  const { read, databaseIndex, touches } = deferred;
  function* chunk<T>(call: (execution: Execution) => T | ErrorReply): ReadSteps<T> {
    let last: { readonly execution: Execution; readonly result: T | ErrorReply } | undefined;
    yield (reader) => {
      const execution = parts.executionOn(reader);
      execution.uses.touches = touches;
      last = { execution, result: call(execution) };
    };
    const { execution, result } = last as NonNullable<typeof last>;
    parts.onUsed(execution.uses);
    work.spend(execution.work.steps);
    if (result instanceof ErrorReply) {
      throw result;
    }
    return result;
  }
  const steps = read.chunks({
    pinned: parts.pinned,
    work,
    run: (name, args) => chunk((execution) => execution.run(databaseIndex, name, args)),
    read: (keys, part) =>
      chunk((execution) => execution.read(databaseIndex, keys === "own" ? "none" : "read", part)),
  });
  while (parts.isAbandoned?.() !== true) {
    const next = nextOf(steps);
    if (work.steps > workEnd) {
      return tooLarge;
    }
    if (next.done === true) {
      return next.value;
    }
    yield next.value;
  }
  return cancelled;
}

/** An error that is thrown is the reply, as for any command. */
function nextOf(steps: ReadSteps<Reply>): ReturnType<ReadSteps<Reply>["next"]> {
  try {
    return steps.next();
  } catch (error) {
    if (error instanceof ErrorReply) {
      return { done: true, value: error };
    }
    throw error;
  }
}
