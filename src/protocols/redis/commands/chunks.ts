// Helpers for a write that is too much work for one log entry, and is executed in chunks instead:
// as a series of smaller commands, between which other clients may read and write. In a transaction
// or a script such a write is refused.
//
// Others may trim the same key meanwhile. So where a command says how many elements stay, each
// chunk says so too: one that counted the excess would remove it twice.

import { utf8 } from "../../../base/index.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import { type Args, latin1 } from "./arguments/arguments.ts";
import type { Calls } from "./command.ts";
import { tooLarge } from "./limits.ts";

/** Executes a command on so many elements, and gives its reply. */
export type Chunk = (count: number) => Calls<Reply>;

/** A refusal for bytes takes long, so there should be few. */
const shrinkingFactor = 16;
/** Larger indexes mean the same, and would not be written exactly. */
const indexMax = 2 ** 52;

/** Executes a command in place of the client's. */
export function* call(name: string, ...args: readonly (Uint8Array | number)[]): Calls<Reply> {
  return yield { name, args: args.map((arg) => (typeof arg === "number" ? utf8(`${arg}`) : arg)) };
}

export class ChunkSize {
  /** Of the last chunk. */
  count: number;

  constructor(count: number) {
    this.count = count;
  }

  /** Takes fewer elements, in later chunks too, where they are so large that it is refused. */
  *fit(chunk: Chunk): Calls<Reply> {
    for (;;) {
      const reply = yield* chunk(this.count);
      if (reply !== tooLarge || this.count === 1) {
        return reply;
      }
      this.count = Math.ceil(this.count / shrinkingFactor);
    }
  }
}

/** Throws an error reply, so that the client sees it. 0 for "OK". */
export function countIn(reply: Reply): number {
  if (reply instanceof ErrorReply) {
    throw reply;
  }
  return typeof reply === "number" ? reply : 0;
}

/** The two indexes behind the key. */
export function indexesOf(args: Args): readonly [first: number, last: number] {
  const exact = (index: number): number => Math.max(-indexMax, Math.min(indexMax, index));
  return args.slice(1).map((arg) => exact(Number(latin1(arg)))) as [number, number];
}

/** Removes `count` elements. Returns the sum of the replies, as the other removals do. */
export function* removeCount(count: number, chunkMax: number, remove: Chunk): Calls<number> {
  const size = new ChunkSize(chunkMax);
  let removed = 0;
  for (let left = count; left > 0; left -= size.count) {
    removed += countIn(yield* size.fit((most) => remove(Math.min(left, most))));
  }
  return removed;
}

/** Removes all but `count` elements. `keep` is told how many a chunk leaves. */
export function* removeAllBut(
  count: number,
  chunkMax: number,
  sizeOf: () => Calls<Reply>,
  keep: Chunk,
): Calls<number> {
  const size = new ChunkSize(chunkMax);
  let removed = 0;
  for (let left = Number.POSITIVE_INFINITY; left > count; left -= size.count) {
    left = countIn(yield* sizeOf());
    removed += countIn(yield* size.fit((most) => keep(Math.max(count, left - most))));
  }
  return removed;
}

/** Removes until a chunk finds fewer elements than its limit, or `total` are gone. */
export function* removeByLimit(
  chunkMax: number,
  remove: Chunk,
  total = Number.POSITIVE_INFINITY,
): Calls<number> {
  const size = new ChunkSize(chunkMax);
  let removed = 0;
  const chunk: Chunk = (count) => remove(Math.min(count, total - removed));
  for (let count = chunkMax; count === size.count && removed < total; removed += count) {
    count = countIn(yield* size.fit(chunk));
  }
  return removed;
}
