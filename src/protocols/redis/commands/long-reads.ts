// Helpers for commands that read large collections in chunks (docs/decisions/large-commands.md).
// They find their key and check their arguments as usual, and defer the rest, which reads a
// snapshot of the time of their execution.

import { copyBytes, finish, type Steps } from "../../../base/index.ts";
import type { Visit } from "../../../state/keyspace/index.ts";
import type { ReadSteps } from "../../../state/records/contract.ts";
import { appendReply } from "../resp/append-reply.ts";
import { BulkStrings } from "../resp/bulk-strings.ts";
import { DoubleReply, type Reply } from "../resp/reply.ts";
import type { Command, CommandContext, ReadSnapshot } from "./command.ts";

/** Arguments that one chunk takes. */
const chunkArgumentsMax = 1_024;
/** Elements in memory that one chunk works on. */
const chunkElements = 4_096;
const chunkBytes = 2 * 1024 * 1024;
const copiedBytesMax = 1_024;

/**
 * Runs the visits, at once if they are short and else in chunks. `reply` is what they fill, or a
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
    *chunks({ pinned }) {
      for (const visit of visits) {
        yield* visit.inSteps(pinned);
      }
      return typeof reply === "function" ? yield* reply() : reply;
    },
  });
}

/** Runs the visit, and calls `after` behind each chunk, until that returns true. */
export function* visitUntil(
  { pinned }: ReadSnapshot,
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
export function* forEachInChunks(count: number, take: Take): Steps<void> {
  for (let done = 0; done < count;) {
    done = takeSome(done, Math.min(count, done + chunkElements), take);
    yield;
  }
}

type Take = (index: number) => number | void;

/** Returns where it has ended. Apart from the generator, in which its loop would be slow. */
function takeSome(first: number, end: number, take: Take): number {
  let index = first;
  for (let bytes = 0; index < end && bytes < chunkBytes; index++) {
    bytes += take(index) ?? 0;
  }
  return index;
}

/** Encodes the items in chunks. To write a million arrays or doubles takes seconds. */
export function* encodeInChunks(items: readonly Reply[]): Steps<Reply> {
  const reply = new BulkStrings("array");
  yield* forEachInChunks(items.length, (index) => appendReply(reply, items[index] as Reply));
  return reply;
}

/** Gives `keep` what is found in other keys for each index below `count`, in order. */
export function* lookUpInChunks(
  snapshot: ReadSnapshot,
  count: number,
  lookUp: (context: CommandContext, index: number) => Uint8Array | undefined,
  keep: (value: Uint8Array | undefined, index: number) => void,
): ReadSteps<void> {
  for (let first = 0; first < count; first += chunkArgumentsMax) {
    const length = Math.min(chunkArgumentsMax, count - first);
    const values = yield* snapshot.read("other", (context) =>
      Array.from({ length }, (_, at) => lookUp(context, first + at)),
    );
    values.forEach((value, at) => keep(value && detached(value), first + at));
  }
}

/**
 * Splits the arguments of a read into chunks. For a command whose reply has an item for each
 * argument behind its first `leadingCount`, or counts such arguments.
 */
export function inArgumentChunks(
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
    const sliceCount = Math.min(chunkArgumentsMax, deferring.elementsAtOnceMax);
    return deferring.defer({
      elementCount,
      *chunks(snapshot) {
        const items: Reply[] = [];
        let count = 0;
        for (let at = leadingCount; at < args.length; at += sliceCount) {
          const slice = [...leading, ...args.slice(at, at + sliceCount)];
          // The key in front counts as used once.
          const reply = yield* leadingCount === 0 || at === leadingCount
            ? snapshot.run(name, slice)
            : snapshot.read("own", (pinned) => execute(pinned, slice));
          if (typeof reply === "number") {
            count += reply;
          } else {
            items.push(...(reply as readonly Reply[]).map(detached));
          }
        }
        if (items.some((item) => item instanceof DoubleReply || Array.isArray(item))) {
          return yield* encodeInChunks(items);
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
