// LTRIM, LREM and LINSERT of a large list, in chunks (../chunks.ts).

import { emptyBytes } from "../../../../base/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, parseCount } from "../arguments/arguments.ts";
import {
  call,
  type Chunk,
  ChunkSize,
  countIn,
  indexesOf,
  removeAllBut,
  removeCount,
} from "../chunks.ts";
import type { Calls } from "../command.ts";
import { tooLarge } from "../limits.ts";

/** Comparing so many elements takes less than removing one. */
export const searchedPerRemoved = 8;

export function* ltrimInChunks(args: Args, chunkMax: number): Calls<Reply> {
  const key = args[0] as Uint8Array;
  const sizeOf = () => call("llen", key);
  const trim = (start: number, stop: number) => call("ltrim", key, start, stop);
  const size = countIn(yield* sizeOf());
  const [first, last] = indexesOf(args);
  if (first < 0 && last >= 0 && last < size - 1) {
    // Each index is counted from the end that the other one cuts.
    return tooLarge;
  }
  // An index that is counted from the other end comes first, while that is still whole.
  if (first < 0) {
    yield* removeAllBut(-first, chunkMax, sizeOf, (count) => trim(-count, -1));
  } else if (last >= 0) {
    yield* removeAllBut(last + 1, chunkMax, sizeOf, (count) => trim(0, count - 1));
  }
  yield* removeCount(Math.min(first, size), chunkMax, (count) => trim(count, -1));
  yield* removeCount(Math.min(-1 - last, size), chunkMax, (count) => trim(0, -1 - count));
  return "OK";
}

/** The cursor is a position, which does not move when others push and pop. */
export function* lremInChunks(args: Args, chunkMax: number): Calls<Reply> {
  const [key, limit, value] = args as [Uint8Array, Uint8Array, Uint8Array];
  const wanted = parseCount(limit) || Number.POSITIVE_INFINITY;
  const size = new ChunkSize(chunkMax);
  let removed = 0;
  let cursor: Uint8Array | null = emptyBytes;
  const chunk: Chunk = (count) => {
    const matches = Math.sign(wanted) * Math.min(count, Math.abs(wanted) - removed);
    return call("lremsome", key, matches, value, cursor as Uint8Array, count * searchedPerRemoved);
  };
  while (cursor !== null && removed < Math.abs(wanted)) {
    const reply = yield* size.fit(chunk);
    if (reply instanceof ErrorReply) {
      return reply;
    }
    const [count, next] = reply as readonly [number, Uint8Array | null];
    removed += count;
    cursor = next;
  }
  return removed;
}

export function* linsertInChunks(args: Args, chunkMax: number): Calls<Reply> {
  const size = new ChunkSize(chunkMax * searchedPerRemoved);
  let reply: Reply = emptyBytes;
  while (reply instanceof Uint8Array) {
    const cursor: Uint8Array = reply;
    reply = yield* size.fit((count) => call("linsertnear", ...args, cursor, count));
  }
  return reply;
}
