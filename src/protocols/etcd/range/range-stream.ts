// KV.RangeStream (etcd 3.7): returns a range in chunks, so large ranges need little memory on
// either side.
//
// All chunks are read at the revision of the first one. If compaction passes that revision, the
// stream ends with "compacted". Chunks contain disjoint pairs in key order and aim at the size
// limit of requests. Header, `more` and `count` come with the last chunk only. The next chunk is
// read when the connection has sent the previous ones. A range that is sorted by anything but its
// keys is answered as by Range, in one chunk.
//
// Many streams at once get smaller chunks. If they were queued instead, those that are not read
// would hold up the others. A chunk that still does not fit is dropped, and read again later.

import {
  type Caller,
  emptyBytes,
  grpcStatus,
  must,
  successor,
  totalLength,
} from "../../../base/index.ts";
import {
  RpcError,
  type StreamCall,
  type StreamHandler,
  type UnaryHandler,
} from "../../../net/http2/index.ts";
import { budgets } from "../../../net/listener/index.ts";
import type { RangeQuery, RangeResult } from "../../../node/handle.ts";
import { lengthPrefix, RangeRequest } from "../../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";
import { toRpcError } from "../call/errors.ts";
import { onRequest } from "../call/one-request.ts";
import { countOf, type LargeRange } from "./large-range.ts";
import { keyOf } from "./pair-keys.ts";
import { chunkBytesOf, rangeQuery } from "../kv/range-query.ts";
import { pushRange } from "../kv/replies.ts";
import { checkRange } from "../kv/validate.ts";

const firstChunkKeys = 10;
const rangeResponseField = 1;
const chunkBytesMin = 16 * 1024;

interface Streams {
  readonly api: ApiContext;
  readonly unary: UnaryHandler;
  count: number;
}

export function rangeStreamHandler(api: ApiContext, unary: UnaryHandler): StreamHandler {
  const streams: Streams = { api, unary, count: 0 };
  return (call) =>
    onRequest(call, async (bytes) => {
      streams.count++;
      try {
        await send(streams, call, bytes);
        call.end();
      } catch (error) {
        call.end(toRpcError(error, api.logger));
      } finally {
        streams.count--;
      }
    });
}

async function send(streams: Streams, call: StreamCall, bytes: Uint8Array): Promise<void> {
  const request = RangeRequest.decode(bytes);
  checkRange(request);
  checkPlain(request);
  if (request.sortTarget !== 0) {
    // etcd accepts a target without an order, and sorts by it. That takes all pairs at once.
    const parts = [await streams.unary(bytes, call)].flat();
    call.write([lengthPrefix(rangeResponseField, totalLength(parts)), ...parts]);
    return;
  }
  const chunks = new Chunks(streams, call, request);
  while (!call.cancelled) {
    await chunks.sendNext();
    if (chunks.isDone) {
      return;
    }
    await chunks.drained;
  }
}

/** The chunks of one stream. It holds none of them while it waits. */
class Chunks {
  isDone = false;
  /** Pending while the connection is full. */
  drained: Promise<void> | undefined;
  readonly #streams: Streams;
  readonly #call: StreamCall;
  readonly #caller: Caller;
  readonly #isSerializable: boolean;
  #query: RangeQuery;
  #keysLeft: number;
  #chunkKeys = firstChunkKeys;
  /** What the first read has found. */
  #first: Pick<LargeRange, "at" | "revision" | "count" | "countedTo"> | undefined;
  /** Of the last chunk. The next is the same or about as large. */
  #chunkBytes = 0;
  #onDrain: (() => void) | undefined;

  constructor(streams: Streams, call: StreamCall, request: RangeRequest) {
    this.#streams = streams;
    this.#call = call;
    this.#caller = streams.api.callerOf(call);
    this.#isSerializable = request.serializable;
    this.#query = { ...rangeQuery(request), sortOrder: "none" };
    this.#keysLeft = this.#query.limit || Number.POSITIVE_INFINITY;
    call.onDrain(() => {
      if (this.#hasCapacity) {
        this.#onDrain?.();
      }
    });
    call.onCancel(() => this.#onDrain?.());
  }

  async sendNext(): Promise<void> {
    const { api } = this.#streams;
    const { kvs, more } = await this.#read();
    const last = kvs.at(-1);
    if (!more || kvs.length >= this.#keysLeft || last === undefined) {
      const first = must(this.#first);
      const range = { api, call: this.#call, caller: this.#caller, query: this.#query, ...first };
      const count = await countOf(range);
      this.#first = { ...first, count, countedTo: undefined };
      this.isDone = this.#write(messageOf(api.headerField(first.revision), { kvs, more, count }));
      return;
    }
    const message = messageOf(emptyBytes, { kvs, more: false, count: 0 });
    if (this.#write(message)) {
      this.#keysLeft -= kvs.length;
      this.#query = { ...this.#query, key: successor(keyOf(last.message)) };
      this.#chunkKeys = nextChunkKeys(kvs.length, this.#chunkBytes, api.admission.requestBytesMax);
    }
  }

  async #read(): Promise<RangeResult> {
    const query = this.#query;
    const linearizable = this.#first === undefined && !this.#isSerializable;
    const { bytesMax } = budgets.rangeStreams;
    const shareBytes = Math.max(chunkBytesMin, Math.floor(bytesMax / this.#streams.count));
    const chunk: RangeQuery = {
      ...query,
      limit: query.countOnly ? 0 : Math.min(this.#chunkKeys, this.#keysLeft),
      sizeBytesMax: Math.min(chunkBytesOf(query.keysOnly), shareBytes),
    };
    const { handle } = this.#streams.api;
    const { result, revision } = await handle.read(this.#caller, linearizable, ({ store }) => ({
      result: store.range(chunk),
      revision: store.revision,
    }));
    if (this.#first === undefined) {
      const at = query.revision === 0 ? revision : query.revision;
      this.#first = { at, revision, count: result.count, countedTo: result.countedTo };
      this.#query = { ...query, revision: at, uncounted: true };
    }
    return result;
  }

  get #hasCapacity(): boolean {
    return this.#call.hasCapacity?.(this.#chunkBytes) !== false;
  }

  /** False if it does not fit. */
  #write(message: readonly Uint8Array[]): boolean {
    const call = this.#call;
    this.#chunkBytes = totalLength(message);
    const fits = this.#hasCapacity;
    const mayContinue = fits && call.write(message) && this.#hasCapacity;
    if (!mayContinue && !call.cancelled) {
      this.drained = new Promise((resolve) => {
        this.#onDrain = resolve;
      });
    }
    return fits;
  }
}

/** RangeStreamResponse. */
function messageOf(header: Uint8Array, result: RangeResult): Uint8Array[] {
  const parts: Uint8Array[] = [emptyBytes, header];
  parts[0] = lengthPrefix(rangeResponseField, header.length + pushRange(parts, result));
  return parts;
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
