// Trimming, removal of consumers and delivery in a large stream, in chunks (../chunks.ts).

import { utf8 } from "../../../../base/index.ts";
import {
  type Consumer,
  formatStreamId,
  type StreamGroup,
} from "../../../../state/keyspace/index.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Args, parseCount } from "../arguments/arguments.ts";
import { call, type Chunk, ChunkSize, countIn, removeByLimit } from "../chunks.ts";
import { type Calls, type Command, defineCommands } from "../command.ts";
import { tooLarge } from "../limits.ts";
import { streamOf } from "./access.ts";
import { parseTrimming } from "./trimming.ts";

/** With DELREF and ACKED, "~" is as exact as "=", and allows a limit. */
export function* xtrimInChunks(args: Args, chunkMax: number): Calls<Reply> {
  const { bound, limit, policy } = parseTrimming(args);
  if (policy === "KEEPREF") {
    return tooLarge;
  }
  const strategy =
    bound.kind === "length" ? `MAXLEN ~ ${bound.length}` : `MINID ~ ${formatStreamId(bound.id)}`;
  const options = `${strategy} ${policy} LIMIT`.split(" ").map(utf8);
  const chunk: Chunk = (count) => call("xtrim", args[0] as Uint8Array, ...options, count);
  return yield* removeByLimit(chunkMax, chunk, limit || undefined);
}

export function* deleteConsumerInChunks(args: Args, chunkMax: number): Calls<Reply> {
  const chunk: Chunk = (count) => call("xacksome", ...args.slice(1), count);
  return (yield* removeByLimit(chunkMax, chunk)) + countIn(yield* call("xgroup", ...args));
}

export function* destroyGroupInChunks(args: Args, chunkMax: number): Calls<Reply> {
  yield* removeByLimit(chunkMax, (count) => call("xdelconsumers", ...args.slice(1), count));
  return yield* call("xgroup", ...args);
}

/**
 * A consumer that asks for more entries than one command can deliver gets the first chunk, as with
 * a lower COUNT, which is inserted at `at`: the last one holds. Refused, it would ask for the same
 * again, and never catch up. The replies of several chunks are not joined: they would take memory
 * without a bound, and a client that gave up waiting would leave the whole backlog pending.
 */
export function deliverFewer(name: string, args: Args, at: number, most: number): Calls<Reply> {
  return new ChunkSize(Math.ceil(most)).fit((count) =>
    call(name, ...args.slice(0, at), utf8("COUNT"), count, ...args.slice(at)),
  );
}

function acknowledgeSome(group: StreamGroup, { number }: Consumer, limit: number): number {
  let count = 0;
  for (const { id } of group.walkPending(0n, number)) {
    if (count >= limit) {
      break;
    }
    group.acknowledge(id);
    count++;
  }
  return count;
}

/** Each answers how much it has removed: its limit, unless it is done. */
export const groupChunkCommands: readonly Command[] = defineCommands("stream", [
  // Pending entries of one consumer. XACK by ids would also drop what others have just claimed.
  {
    name: "xacksome",
    arity: 5,
    flags: ["write"],
    traits: ["internal"],
    execute({ database }, args) {
      const [key, name, owner, limit] = args as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
      const group = streamOf(database, key).groups.get(name);
      const consumer = group?.consumer(owner);
      return group && consumer ? acknowledgeSome(group, consumer, parseCount(limit)) : 0;
    },
  },
  // Consumers of a group and their pending entries, which share the limit.
  {
    name: "xdelconsumers",
    arity: 4,
    flags: ["write"],
    traits: ["internal"],
    execute({ database }, args) {
      const [key, name, most] = args as [Uint8Array, Uint8Array, Uint8Array];
      const limit = parseCount(most);
      const group = streamOf(database, key).groups.get(name);
      if (group === undefined || limit <= 0) {
        return 0;
      }
      let count = 0;
      for (const consumer of group.consumers(limit)) {
        count += acknowledgeSome(group, consumer, limit - count);
        if (count === limit) {
          break;
        }
        group.removeConsumer(consumer);
        count++;
      }
      return count;
    },
  },
]);
