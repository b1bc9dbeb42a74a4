// Commands that read so much that they do it in steps (docs/decisions/long-reads.md). They find
// their key and check their arguments as usual, and leave the rest for later. All of it sees the
// data of the moment at which they were executed.

import { copyBytes, finish, type Steps } from "../../base/index.ts";
import type { PinnedReader, ReadSteps } from "../../mvcc/contract.ts";
import type { Visit } from "../../types/index.ts";
import type { Reply } from "../reply.ts";
import type { Command, CommandContext } from "./command.ts";

/** Keys or elements that a command names, in one step. */
const sliceArgumentsMax = 1_024;
const copiedBytesMax = 1_024;

/** The data as it was when a command was executed. */
export interface Moment {
  readonly pinned: PinnedReader;
  /** Executes another command in one step. Throws its error. */
  run(name: string, args: readonly Uint8Array[]): ReadSteps<Reply>;
}

export interface LongRead {
  readonly elementCount: number;
  steps(moment: Moment): ReadSteps<Reply>;
}

export interface Deferring {
  /** A command that looks at no more is executed in one step. */
  readonly elementsAtOnceMax: number;
  /** Returns a placeholder. The command returns it, and the result of `read` replaces it. */
  defer(read: LongRead): Reply;
}

/**
 * Makes the visits, at once if they are short and else in steps. `reply` is what they fill, or a
 * function that makes the reply of what they have found.
 */
export function filledBy(
  { deferring }: CommandContext,
  visits: readonly Visit[],
  reply: Reply | (() => Steps<Reply>),
): Reply {
  const elementCount =
    deferring === undefined ? 0 : visits.reduce((sum, visit) => sum + visit.elementCount, 0);
  if (deferring === undefined || elementCount <= deferring.elementsAtOnceMax) {
    visits.forEach((visit) => visit.run());
    return typeof reply === "function" ? finish(reply()) : reply;
  }
  return deferring.defer({
    elementCount,
    *steps({ pinned }) {
      for (const visit of visits) {
        yield* visit.inSteps(pinned);
      }
      return typeof reply === "function" ? yield* reply() : reply;
    },
  });
}

/** For a command whose reply has an item for each argument behind its first `leadingCount`. */
export function inSlices(
  name: string,
  leadingCount: number,
  execute: Command["execute"],
): Command["execute"] {
  return (context, args) => {
    const { deferring } = context;
    const elementCount = args.length - leadingCount;
    if (deferring === undefined || elementCount <= deferring.elementsAtOnceMax) {
      return execute(context, args);
    }
    const leading = args.slice(0, leadingCount);
    const sliceCount = Math.min(sliceArgumentsMax, deferring.elementsAtOnceMax);
    return deferring.defer({
      elementCount,
      *steps(moment) {
        const items: Reply[] = [];
        for (let at = leadingCount; at < args.length; at += sliceCount) {
          const slice = [...leading, ...args.slice(at, at + sliceCount)];
          const reply = yield* moment.run(name, slice);
          items.push(...(reply as readonly Reply[]).map(detached));
        }
        return items;
      },
    });
  };
}

/** A short value would keep the whole block in memory of which it is a view. */
function detached(item: Reply): Reply {
  return item instanceof Uint8Array && item.length <= copiedBytesMax ? copyBytes(item) : item;
}
