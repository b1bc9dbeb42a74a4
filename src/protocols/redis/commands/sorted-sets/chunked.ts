// Removal of a large range of a sorted set, in chunks (../chunks.ts).

import { utf8 } from "../../../../base/index.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Args, latin1, latin1Bytes } from "../arguments/arguments.ts";
import {
  call,
  ChunkSize,
  countIn,
  indexesOf,
  removeAllBut,
  removeByLimit,
  removeCount,
} from "../chunks.ts";
import type { Calls } from "../command.ts";
import { tooLarge } from "../limits.ts";

/** Unlike a bound, a limit also divides members of equal scores. */
export function removeScoresInChunks(args: Args, chunkMax: number): Calls<Reply> {
  return removeByLimit(chunkMax, (count) => call("zremsomebyscore", ...args, count));
}

/** Each chunk ends before the name that follows the first members of the range. */
export function* removeNamesInChunks(args: Args, chunkMax: number): Calls<Reply> {
  const [key, first, last] = args as [Uint8Array, Uint8Array, Uint8Array];
  const remove = (min: Uint8Array, max: Uint8Array) => call("zremrangebylex", key, min, max);
  const size = new ChunkSize(chunkMax);
  let next = "";
  function* chunk(count: number): Calls<Reply> {
    const reply = yield* call("zrangebylex", ...args, utf8("LIMIT"), count, 1);
    const [name] = Array.isArray(reply) ? (reply as readonly Reply[]) : [];
    next = name instanceof Uint8Array ? latin1(name) : "";
    return yield* remove(first, next === "" ? last : latin1Bytes(`(${next}`));
  }
  for (let removed = 0; ;) {
    const count = countIn(yield* size.fit(chunk));
    removed += count;
    if (next === "") {
      return removed;
    }
    if (count === 0) {
      // Names are out of order where scores differ. Removing this one makes progress all the same.
      const only = latin1Bytes(`[${next}`);
      removed += countIn(yield* remove(only, only));
    }
  }
}

export function* removeRanksInChunks(args: Args, chunkMax: number): Calls<Reply> {
  const [key, start, stop] = args as [Uint8Array, Uint8Array, Uint8Array];
  const sizeOf = () => call("zcard", key);
  const remove = (...ranks: (Uint8Array | number)[]) => call("zremrangebyrank", key, ...ranks);
  const size = countIn(yield* sizeOf());
  const [first, last] = indexesOf(args);
  const from = Math.max(0, first < 0 ? size + first : first);
  const to = Math.max(from, Math.min(size, (last < 0 ? size + last : last) + 1));
  if (from === 0) {
    return yield* last < 0
      ? removeAllBut(-1 - last, chunkMax, sizeOf, (count) => remove(start, -1 - count))
      : removeCount(to, chunkMax, (count) => remove(0, count - 1));
  }
  if (to < size) {
    // Ranks in the middle move with each chunk.
    return tooLarge;
  }
  return yield* first < 0
    ? removeCount(to - from, chunkMax, (count) => remove(-count, -1))
    : removeAllBut(first, chunkMax, sizeOf, (count) => remove(count, stop));
}
