// Reads a range of any length in pages of some megabytes, all at one revision. Memory holds one
// page at a time, and later writes are not seen.
//
// The number of keys in a page is a guess from the page before. A member ends a page early that
// turns out to be large. etcd does not, so a page that fails is asked for again with fewer keys.

import { emptyBytes, grpcStatus } from "../../base/index.ts";
import { type Client, ClientError } from "../../client/transport/index.ts";
import type { KeyValue, RangeRequest, RangeResponse } from "../../wire/index.ts";
import { callFailure, CommandError, exitCodes, orFail } from "../command-line/failure.ts";

export interface KeySpan {
  readonly key: Uint8Array;
  /** Empty for one key; one zero byte for no end. */
  readonly rangeEnd: Uint8Array;
}

const firstPageKeys = 200;
const pageKeysMax = 10_000;
const pageBytesTarget = 4 * 1024 * 1024;
const shrinkFactor = 8;

/**
 * The pages of the range that `request` asks for, in key order; at least one, which may be empty. A
 * limit applies to their total.
 */
export async function* readPages(
  client: Client,
  request: Partial<RangeRequest>,
): AsyncGenerator<RangeResponse, void> {
  const { key: first = emptyBytes, limit: most = 0 } = request;
  let { revision = 0 } = request;
  let key = first;
  let left = most;
  let pageKeys = firstPageKeys;
  let targetBytes = pageBytesTarget;
  for (;;) {
    const limit = most > 0 ? Math.min(left, pageKeys) : pageKeys;
    let reply: RangeResponse;
    try {
      reply = await client.range({ ...request, key, revision, limit }, { partial: true });
    } catch (error) {
      const bytesMax = exceededBytesOf(error);
      const keysMin = bytesMax === undefined ? firstPageKeys : 1;
      if (limit <= keysMin || (bytesMax === undefined && !isLate(error))) {
        throw failureOf(error, key === first ? undefined : revision);
      }
      pageKeys = Math.ceil(limit / shrinkFactor);
      targetBytes = Math.min(targetBytes, (bytesMax ?? Number.POSITIVE_INFINITY) / 2);
      continue;
    }
    revision ||= reply.header?.revision ?? 0;
    yield reply;
    const last = reply.kvs.at(-1);
    left -= reply.kvs.length;
    if (last === undefined || !reply.more || (most > 0 && left <= 0)) {
      return;
    }
    key = keyAfter(last.key);
    pageKeys = nextPageKeys(reply.kvs, targetBytes);
  }
}

/** The limit that a reply was too large for, at the server or here. */
function exceededBytesOf(error: unknown): number | undefined {
  const text = error instanceof ClientError ? error.message : "";
  const [, bytesMax] = /message larger than max \(\d+ vs\.? (\d+)\)/.exec(text) ?? [];
  return bytesMax === undefined ? undefined : Number(bytesMax);
}

function isLate(error: unknown): boolean {
  return error instanceof ClientError && error.status === grpcStatus.deadlineExceeded;
}

/** `begunRevision` is the revision of earlier pages, if there were any. */
function failureOf(error: unknown, begunRevision: number | undefined): unknown {
  if (!(error instanceof ClientError)) {
    return error;
  }
  if (begunRevision !== undefined && error.code === "compacted") {
    return new CommandError(
      exitCodes.error,
      `revision ${begunRevision} was compacted away while it was read`,
      "run the command again; a longer --auto-compaction-retention of the members gives it time",
      { cause: error },
    );
  }
  return error.message.startsWith("Received message larger")
    ? new CommandError(exitCodes.error, error.message, "--max-recv-bytes is the limit")
    : callFailure(error);
}

/** Estimates the number of keys for a page of `targetBytes`. */
function nextPageKeys(kvs: readonly KeyValue[], targetBytes: number): number {
  const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length + 32, 0);
  const each = bytes / kvs.length;
  return Math.max(1, Math.min(pageKeysMax, Math.floor(targetBytes / each)));
}

/** The least key above `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/** How many keys `span` has now, for a progress bar. */
export async function countKeys(client: Client, span: KeySpan, revision = 0): Promise<number> {
  const reply = await orFail(client.range({ ...span, revision, countOnly: true }));
  return reply.count;
}

/** One key as a span. */
export function keySpan(key: Uint8Array): KeySpan {
  return { key, rangeEnd: emptyBytes };
}
