// Completes the commands of a read that were deferred as too long, in steps on a pinned revision
// (../commands/long-reads.ts).

import type { PinnedReader, ReadSteps } from "../../../state/records/contract.ts";
import type { DataReader, KeySpace, Work } from "../../../state/keyspace/index.ts";
import type { Pages } from "../commands/command.ts";
import type { DeferredRead, Execution } from "../commands/execution/execution.ts";
import { exhausted, readLimits, tooLarge } from "../commands/limits.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";

const cancelled = new ErrorReply(
  "ERR the read was cancelled: its client has closed the connection",
);

export interface Snapshot {
  readonly pinned: PinnedReader;
  readonly isAbandoned: (() => boolean) | undefined;
  keySpaceOn(reader: DataReader): KeySpace;
}

export function deferredElementCount({ deferred = [] }: Execution): number {
  return deferred.reduce((sum, { read }) => sum + read.elementCount, 0);
}

/**
 * `replies` are those of the commands of `execution`, with nothing yet for the deferred ones. These
 * share the work of one read.
 */
export function* completeReplies<T extends Reply[] | undefined>(
  execution: Execution,
  replies: T,
  snapshot: Snapshot,
): ReadSteps<T> {
  const { work } = execution;
  const workEnd = work.steps + readLimits.steps;
  for (const deferred of execution.deferred ?? []) {
    const steps = stepsOf(deferred, work, snapshot);
    (replies as Reply[])[deferred.at] =
      work.steps > workEnd
        ? exhausted
        : yield* until(steps, () =>
            work.steps > workEnd ? tooLarge : snapshot.isAbandoned?.() ? cancelled : undefined,
          );
  }
  return replies;
}

/** Takes the steps while there is no refusal. */
function* until(steps: ReadSteps<Reply>, refusalOf: () => Reply | undefined): ReadSteps<Reply> {
  for (;;) {
    const next = steps.next();
    const refusal = refusalOf();
    if (refusal !== undefined || next.done === true) {
      return refusal ?? (next.value as Reply);
    }
    yield next.value;
  }
}

function* stepsOf(deferred: DeferredRead, work: Work, snapshot: Snapshot): ReadSteps<Reply> {
  const { read, databaseIndex } = deferred;
  for (let part = read.next; ;) {
    yield* "read" in part
      ? pageSteps(part, databaseIndex, work, snapshot)
      : part.inSteps(snapshot.pinned);
    const next = read.rest.next();
    if (next.done === true) {
      return next.value;
    }
    part = next.value;
  }
}

function* pageSteps(
  pages: Pages,
  databaseIndex: number,
  work: Work,
  snapshot: Snapshot,
): ReadSteps<void> {
  let take = (): boolean => false;
  let pageWork = 0;
  do {
    yield (reader) => {
      const keySpace = snapshot.keySpaceOn(reader);
      take = pages.read(keySpace.database(databaseIndex));
      pageWork = keySpace.work.steps;
    };
    work.spend(pageWork);
  } while (take());
}
