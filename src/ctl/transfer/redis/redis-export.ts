// export --redis: fetches the keys of Redis clients as of one moment, in a file that Redis and
// import --redis read. The member writes it (src/protocols/redis/export).

import { addAbortListener } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { sizeText } from "../../output/go-text.ts";
import type { Progress } from "../../output/progress.ts";
import type { RedisConnection } from "./redis-connection.ts";
import { RedisRefusal, type RedisReply } from "./redis-replies.ts";

const turnWaitMs = 1_000;

export interface RedisExport {
  readonly keys: number;
  readonly libraries: number;
}

export interface ExportTarget {
  readonly progress: Progress;
  readonly interruption: AbortSignal;
  write(bytes: Uint8Array): Promise<void>;
}

/**
 * Keys that begin with `prefix`. Libraries of functions come along if it is empty. Undefined, and
 * nothing is written, if the server is no member of version 0.3.0 or later.
 */
export async function exportRedis(
  source: RedisConnection,
  prefix: Uint8Array,
  target: ExportTarget,
): Promise<RedisExport | undefined> {
  const { progress, interruption } = target;
  using _ = addAbortListener(interruption, () => source.interrupt());
  let reply = await source.run(["EXPORT", "BEGIN", prefix]);
  while (isRefusal(reply, "TRYAGAIN")) {
    progress.note("waits for other exports of this member");
    // An interrupt fails the next command.
    await sleep(turnWaitMs, undefined, { signal: interruption }).catch(() => undefined);
    reply = await source.run(["EXPORT", "BEGIN", prefix]);
  }
  if (isRefusal(reply, "ERR unknown command")) {
    return undefined;
  }
  for (let writtenBytes = 0; ;) {
    const [piece, isLast, keys, libraries, scanned, total] = pieceOf(reply);
    // Prefetches the next chunk while this one is written. An error surfaces when it is awaited.
    const next = isLast === 1 ? undefined : source.run(["EXPORT", "NEXT"]);
    next?.catch(() => undefined);
    await target.write(piece);
    writtenBytes += piece.length;
    // The size moves also within a large key.
    progress.count(scanned, `keys, ${sizeText(writtenBytes)}`, total);
    if (next === undefined) {
      return { keys, libraries };
    }
    reply = await next;
  }
}

function isRefusal(reply: RedisReply, beginning: string): boolean {
  return reply instanceof RedisRefusal && reply.text.startsWith(beginning);
}

type Piece = readonly [Uint8Array, number, number, number, number, number];

function pieceOf(reply: RedisReply): Piece {
  if (!Array.isArray(reply) || !(reply[0] instanceof Uint8Array)) {
    const text = reply instanceof RedisRefusal ? reply.text : "an answer is no piece of an export";
    throw new CommandError(exitCodes.error, `the cluster: ${text}`);
  }
  return reply as unknown as Piece;
}
