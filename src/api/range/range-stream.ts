// KV.RangeStream (etcd 3.7): returns a range in chunks, so large ranges need little memory on
// either side.
//
// All chunks are read at the revision of the first one. If compaction passes that revision, the
// stream ends with "compacted". Chunks contain disjoint pairs in key order and aim at the size
// limit of requests. Header, `more` and `count` come with the last chunk only. The next chunk is
// read when the connection has sent the previous ones. A range that is sorted by anything but its
// keys is answered as by Range, in one chunk.

import {
  type Caller,
  emptyBytes,
  grpcStatus,
  type Revision,
  successor,
  totalLength,
} from "../../base/index.ts";
import { RpcError, type StreamCall, type UnaryHandler } from "../../grpc/index.ts";
import type { RangeQuery, RangeResult } from "../../node/handle.ts";
import { lengthPrefix, RangeRequest } from "../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";
import { toRpcError } from "../call/errors.ts";
import { onRequest } from "../call/one-request.ts";
import { countOf } from "./large-range.ts";
import { keyOf } from "./pair-keys.ts";
import { rangeQuery } from "../kv/range-query.ts";
import { pushRange } from "../kv/replies.ts";
import { checkRange } from "../kv/validate.ts";

const firstChunkKeys = 10;
const rangeResponseField = 1;

export function rangeStream(api: ApiContext, call: StreamCall, unary: UnaryHandler): Promise<void> {
  return onRequest(call, (bytes) =>
    send(api, call, bytes, unary).then(
      () => call.end(),
      (error: unknown) => call.end(toRpcError(error, api.logger)),
    ),
  );
}

interface Chunk {
  readonly result: RangeResult;
  readonly current: Revision;
}

async function send(
  api: ApiContext,
  call: StreamCall,
  bytes: Uint8Array,
  unary: UnaryHandler,
): Promise<void> {
  const request = RangeRequest.decode(bytes);
  checkRange(request);
  checkPlain(request);
  if (request.sortTarget !== 0) {
    // etcd accepts a target without an order, and sorts by it. That takes all pairs at once.
    const parts = [await unary(bytes, call)].flat();
    call.write([lengthPrefix(rangeResponseField, totalLength(parts)), ...parts]);
    return;
  }
  let query: RangeQuery = { ...rangeQuery(request), sortOrder: "none" };
  const limit = query.limit === 0 ? Number.POSITIVE_INFINITY : query.limit;
  const caller = api.callerOf(call);
  let chunkKeys = firstChunkKeys;
  let sent = 0;
  let pinned: Chunk | undefined;
  for (;;) {
    query = { ...query, limit: query.countOnly ? 0 : Math.min(chunkKeys, limit - sent) };
    const linearizable = pinned === undefined && !request.serializable;
    const chunk = await readChunk(api, linearizable, query, caller);
    if (pinned === undefined) {
      pinned = chunk;
      const revision = query.revision === 0 ? chunk.current : query.revision;
      query = { ...query, revision, uncounted: true };
    }
    const { kvs, more } = chunk.result;
    sent += kvs.length;
    const last = kvs.at(-1);
    if (!more || sent >= limit || last === undefined) {
      const { current: revision, result } = pinned;
      const at = query.revision === 0 ? revision : query.revision;
      const { countedTo } = result;
      const range = { api, call, caller, query, at, revision, count: result.count, countedTo };
      const count = await countOf(range);
      await write(call, [api.headerField(revision)], { kvs, more, count });
      return;
    }
    const length = await write(call, [], { kvs, more: false, count: 0 });
    if (call.cancelled) {
      return;
    }
    query = { ...query, key: successor(keyOf(last.message)) };
    chunkKeys = nextChunkKeys(chunkKeys, length, api.requests.requestBytesMax);
  }
}

async function readChunk(
  api: ApiContext,
  linearizable: boolean,
  query: RangeQuery,
  caller: Caller,
): Promise<Chunk> {
  return await api.handle.read<Chunk>(caller, linearizable, ({ store }) => ({
    result: store.range(query),
    current: store.revision,
  }));
}

/** Writes one RangeStreamResponse and waits while the connection is full; returns its bytes. */
async function write(call: StreamCall, head: Uint8Array[], result: RangeResult): Promise<number> {
  const parts: Uint8Array[] = [emptyBytes, ...head];
  const length = (head[0]?.length ?? 0) + pushRange(parts, result);
  parts[0] = lengthPrefix(rangeResponseField, length);
  if (!call.write(parts)) {
    await new Promise<void>((resolve) => {
      call.onDrain(resolve);
      call.onCancel(resolve);
    });
  }
  return length;
}

function checkPlain(request: RangeRequest): void {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const inKeyOrder = request.sortOrder === 1 && request.sortTarget === 0;
  if (request.sortOrder !== 0 && !inKeyOrder) {
    throw new RpcError(grpcStatus.unimplemented, "RangeStream does not support custom sort orders");
  }
  const modRevisions = minModRevision !== 0 || maxModRevision !== 0;
  if (modRevisions || minCreateRevision !== 0 || maxCreateRevision !== 0) {
    throw new RpcError(grpcStatus.unimplemented, "RangeStream does not support revision filters");
  }
}

/** Doubles or halves outside half to twice the target, so that it does not waver near it. */
function nextChunkKeys(keys: number, chunkBytes: number, targetBytes: number): number {
  if (chunkBytes < targetBytes / 2) {
    return keys * 2;
  }
  return chunkBytes > targetBytes * 2 ? Math.max(1, Math.floor(keys / 2)) : keys;
}
