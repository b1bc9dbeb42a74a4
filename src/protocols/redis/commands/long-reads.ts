// Commands that read so much that they do it in steps (docs/decisions/large-commands.md). They find
// their key and check their arguments as usual, and leave the rest for later. All of it sees the
// data of the moment at which they were executed.

import { copyBytes, finish, type Steps } from "../../../base/index.ts";
import type { Visit } from "../../../state/keyspace/index.ts";
import type { ReadSteps } from "../../../state/mvcc/contract.ts";
import { appendReply } from "../resp/append-reply.ts";
import { BulkStrings } from "../resp/bulk-strings.ts";
import { DoubleReply, type Reply } from "../resp/reply.ts";
import type { Command, CommandContext, Moment } from "./command.ts";

/** Keys or elements that a command names, in one step. */
const sliceArgumentsMax = 1_024;
/** Elements in memory that are worked on in one step. */
const stepElements = 4_096;
const stepBytes = 2 * 1024 * 1024;
const copiedBytesMax = 1_024;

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

/** Makes the visit, and goes on with `after` behind each step, until that returns true. */
export function* visitUntil(
  { pinned }: Moment,
  visit: Visit,
  after: () => ReadSteps<boolean> | boolean,
): ReadSteps<boolean> {
  for (const step of visit.inSteps(pinned)) {
    yield step;
    const next = after();
    if (typeof next === "boolean" ? next : yield* next) {
      return true;
    }
  }
  return false;
}

/** `take` returns how many bytes it has copied, if they may be many. */
export function* forEachInSteps(count: number, take: Take): Steps<void> {
  for (let done = 0; done < count;) {
    done = takeSome(done, Math.min(count, done + stepElements), take);
    yield;
  }
}

type Take = (index: number) => number | void;

/** Returns where it has ended. Apart from the generator, in which its loop would be slow. */
function takeSome(first: number, end: number, take: Take): number {
  let index = first;
  for (let bytes = 0; index < end && bytes < stepBytes; index++) {
    bytes += take(index) ?? 0;
  }
  return index;
}

/** The items as they are sent. To write a million arrays or doubles takes seconds. */
export function* writtenInSteps(items: readonly Reply[]): Steps<Reply> {
  const reply = new BulkStrings("array");
  yield* forEachInSteps(items.length, (index) => appendReply(reply, items[index] as Reply));
  return reply;
}

/** Gives `keep` what is found in other keys for each index below `count`, in order. */
export function* lookUpInSteps(
  moment: Moment,
  count: number,
  lookUp: (context: CommandContext, index: number) => Uint8Array | undefined,
  keep: (value: Uint8Array | undefined, index: number) => void,
): ReadSteps<void> {
  for (let first = 0; first < count; first += sliceArgumentsMax) {
    const length = Math.min(sliceArgumentsMax, count - first);
    const values = yield* moment.read("other", (context) =>
      Array.from({ length }, (_, at) => lookUp(context, first + at)),
    );
    values.forEach((value, at) => keep(value && detached(value), first + at));
  }
}

/**
 * For a command whose reply has an item for each argument behind its first `leadingCount`, or is
 * the number of such arguments that something holds for.
 */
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
        let count = 0;
        for (let at = leadingCount; at < args.length; at += sliceCount) {
          const slice = [...leading, ...args.slice(at, at + sliceCount)];
          // The key in front counts as used once.
          const reply = yield* leadingCount === 0 || at === leadingCount
            ? moment.run(name, slice)
            : moment.read("own", (pinned) => execute(pinned, slice));
          if (typeof reply === "number") {
            count += reply;
          } else {
            items.push(...(reply as readonly Reply[]).map(detached));
          }
        }
        if (items.some((item) => item instanceof DoubleReply || Array.isArray(item))) {
          return yield* writtenInSteps(items);
        }
        return items.length === 0 ? count : items;
      },
    });
  };
}

/** A short value would keep the whole block in memory of which it is a view. */
function detached<Item extends Reply>(item: Item): Item | Uint8Array {
  return item instanceof Uint8Array && item.length <= copiedBytesMax ? copyBytes(item) : item;
}
