// Unary ranges that are too large to be read at once. The store cuts the result at a size limit;
// the rest is read in chunks at the same revision, with other work in between. So memory holds the
// reply once, but not all blocks and pages that it came from. range-budget.ts limits the memory of
// all replies in progress.

import {
  type Caller,
  compareBytes,
  concatBytes,
  emptyBytes,
  grpcStatus,
  successor,
} from "../../../base/index.ts";
import { must, partialRangeMetadata, QuorateError, type Revision } from "../../../base/index.ts";
import { type CallContext, type ReplyBytes, RpcError } from "../../../net/http2/index.ts";
import type { RangeQuery, RangeResult } from "../../../node/handle.ts";
import type { ReplyMemory } from "./range-budget.ts";
import type { ApiContext } from "../call/context.ts";
import { countPairs, keyOf, messageOfPair, PairCursor } from "./pair-keys.ts";
import { chunkBytesOf } from "../kv/range-query.ts";
import { oldKeysAtOnceMax, RangeSelection, takesAll, takesLastKeys } from "./range-selection.ts";
import { rangeReply } from "../kv/replies.ts";

/**
 * An answer that grows larger is refused: it would have to be in memory as a whole.
 * @limit etcd: Size of a range reply. It is refused; read in pages or with `RangeStream`.
 */
const replyBytesMax = 512 * 1024 * 1024;
/** An answer ends after so much if its client allows that. */
const partialBytesMin = 4 * 1024 * 1024;
/** Pairs read one by one and then joined. */
const keysPerChunkMax = 1_000;
/** Of these at a time, since their sizes are not known before. */
const keysAtOnceMax = 16;

/** Values that are read before they are sorted are in memory twice in the end. */
const readAheadBytesMax = 16 * 1024 * 1024;

/** Without order and filters. */
const inKeyOrder = {
  sortTarget: "key",
  sortOrder: "none",
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
} as const satisfies Partial<RangeQuery>;

/** A range that is read in chunks, and for whom. */
export interface LargeRange {
  readonly api: ApiContext;
  readonly call: CallContext;
  readonly caller: Caller;
  readonly query: RangeQuery;
  /** The pairs are those of this revision. */
  readonly at: Revision;
  /** The current one when the range began, for the header. */
  readonly revision: Revision;
  /** Keys of the range, as far as they were counted; see RangeResult. */
  readonly count: number;
  readonly countedTo?: Uint8Array | undefined;
}

/** Whether `result` stops short of what was asked for. */
export function isUnfinished(result: RangeResult): boolean {
  return result.isCut === true || result.countedTo !== undefined;
}

/**
 * Continues where `first` stops. Throws when too many such ranges are under way, and "compacted"
 * when compaction overtakes it.
 */
export function continueRange(range: LargeRange, first: RangeResult): Promise<ReplyBytes> {
  const memory = range.api.rangeBudget.open(range.call);
  const chunks = new ReplyChunks(memory);
  // One that has to wait holds nothing meanwhile, and begins anew.
  const hasMemory = memory.tryGrow();
  if (hasMemory) {
    chunks.add(joinedFieldsOf(first));
  }
  const more = hasMemory ? first.more : !range.query.countOnly;
  return readRest(range, chunks, more).finally(() => memory.close());
}

async function readRest(
  range: LargeRange,
  chunks: ReplyChunks,
  hasMore: boolean,
): Promise<ReplyBytes> {
  const { query } = range;
  let more = hasMore;
  while (more && (query.limit === 0 || chunks.keys < query.limit) && !chunks.suffice(range)) {
    await chunks.beforeNext(range);
    const last = chunks.lastField;
    const result = await readChunk(range, {
      ...query,
      key: last === undefined ? query.key : keyBehind(last),
      limit: query.limit === 0 ? 0 : query.limit - chunks.keys,
    });
    chunks.add(joinedFieldsOf(result));
    more = result.more;
  }
  return chunks.reply(range, more, await countOf(range));
}

/** All keys of the range: those that were not counted yet are counted in chunks, too. */
export async function countOf(range: LargeRange): Promise<number> {
  let { count, countedTo } = range;
  while (countedTo !== undefined) {
    await yieldUnlessCancelled(range);
    const rest = await readChunk(range, { ...range.query, key: countedTo, countOnly: true });
    count += rest.count;
    countedTo = rest.countedTo;
  }
  return count;
}

/**
 * The same for a range that is sorted or filtered: looks at all its pairs, without their values
 * where it can, keeps those of the answer, and reads these.
 */
export async function readSelected(range: LargeRange): Promise<ReplyBytes> {
  const memory = range.api.rangeBudget.open(range.call);
  try {
    const chunks = new ReplyChunks(memory);
    const { selection, keysOnly } = await select(range, chunks, takesAll(range.query));
    const fields = selection.finish();
    const isWhole = keysOnly === range.query.keysOnly;
    while (chunks.keys < fields.length && !chunks.suffice(range)) {
      const some = fields.slice(chunks.keys, chunks.keys + chunks.keysPerChunk);
      await chunks.beforeNext(range);
      chunks.add(isWhole ? some : await readPairs(range, some));
    }
    const more = selection.more || chunks.keys < fields.length;
    return chunks.reply(range, more, await countOf(range));
  } finally {
    memory.close();
  }
}

/**
 * `readsAhead`: with the values of the answer while they are few, which saves a search for each.
 */
async function select(
  range: LargeRange,
  chunks: ReplyChunks,
  readsAhead: boolean,
): Promise<{ readonly selection: RangeSelection; readonly keysOnly: boolean }> {
  const { query } = range;
  const selection = new RangeSelection(query);
  const needsValues = query.sortTarget === "value";
  const keysOnly = !needsValues && (query.keysOnly || !readsAhead);
  const sizeBytesMax = chunkBytesOf(keysOnly);
  const everything: RangeQuery = { ...query, ...inKeyOrder, limit: 0, keysOnly, sizeBytesMax };
  let key = takesLastKeys(query) ? await startOfLast(range) : query.key;
  let more = true;
  while (more && !selection.isFull) {
    if (!keysOnly && !needsValues && selection.sizeBytes > readAheadBytesMax) {
      return select(range, chunks, false);
    }
    await chunks.beforeNext(range);
    const result = await readChunk(range, { ...everything, key });
    // A copy, since the store gives views of cached blocks.
    const pair = new PairCursor(concatBytes(joinedFieldsOf(result)));
    while (pair.next()) {
      selection.add(pair);
    }
    chunks.besides(selection.sizeBytes);
    more = result.more && pair.field.length > 0;
    key = more ? keyBehind(pair.field) : key;
  }
  return { selection, keysOnly };
}

/** Of the keys that it wants, and one before them that tells whether there are more. */
async function startOfLast(range: LargeRange): Promise<Uint8Array> {
  const { query } = range;
  const stepKeys = range.at < range.revision ? oldKeysAtOnceMax : Number.POSITIVE_INFINITY;
  let { rangeEnd } = query;
  for (let left = query.limit + 1; left > 0; left -= stepKeys) {
    const limit = Math.min(left, stepKeys);
    const { kvs } = await readChunk(range, { ...query, rangeEnd, keysOnly: true, limit });
    const lowest = kvs[limit - 1];
    if (lowest === undefined) {
      return query.key;
    }
    rangeEnd = keyOf(lowest.message);
    if (compareBytes(rangeEnd, query.key) === 0) {
      break;
    }
  }
  return rangeEnd;
}

/** The pairs whose keys are those of `fields`, as the range wants them, until they fill a chunk. */
async function readPairs(range: LargeRange, fields: readonly Uint8Array[]): Promise<Uint8Array[]> {
  const one: RangeQuery = { ...range.query, ...inKeyOrder, rangeEnd: emptyBytes };
  const pairs: Uint8Array[] = [];
  for (let sizeBytes = 0; pairs.length < fields.length && sizeBytes < chunkBytesOf(false);) {
    const results = await Promise.all(
      fields
        .slice(pairs.length, pairs.length + keysAtOnceMax)
        .map((field) => readChunk(range, { ...one, key: keyOf(messageOfPair(field)) })),
    );
    for (const { kvs } of results) {
      const { field } = must(kvs[0], "the key was found at this revision");
      pairs.push(field);
      sizeBytes += field.length;
    }
  }
  return pairs;
}

/** Reads at the revision of the range; nothing is counted. */
async function readChunk(range: LargeRange, query: RangeQuery): Promise<RangeResult> {
  const chunk: RangeQuery = { ...query, revision: range.at, uncounted: true };
  const { api, caller } = range;
  return await api.handle.read<RangeResult>(caller, false, ({ store }) => store.range(chunk));
}

/**
 * Whether `continueRange` failed for a compaction, so that a retry at a newer revision may succeed.
 */
export function isOvertaken(error: unknown): boolean {
  return error instanceof QuorateError && error.code === "compacted";
}

/** An answer as it grows. */
class ReplyChunks {
  readonly #memory: ReplyMemory;
  readonly #chunks: Uint8Array[] = [];
  #bytes = 0;
  #besidesBytes = 0;
  keys = 0;
  /** That of the last pair; undefined while there is none. */
  lastField: Uint8Array | undefined;

  constructor(memory: ReplyMemory) {
    this.#memory = memory;
  }

  /** Copies the fields of some pairs, joined or not: what they are views of is not kept. */
  add(fields: readonly Uint8Array[]): void {
    const chunk = concatBytes(fields);
    if (chunk.length > 0) {
      const { count, last } = countPairs(chunk);
      this.lastField = chunk.subarray(last);
      this.keys += count;
    }
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    this.#held();
  }

  /** So many bytes are held besides the chunks. */
  besides(sizeBytes: number): void {
    this.#besidesBytes = sizeBytes;
    this.#held();
  }

  /** Whether the client is content with these, and asks for the rest itself. */
  suffice({ call }: LargeRange): boolean {
    return this.#bytes >= partialBytesMin && call.metadata(partialRangeMetadata) === "true";
  }

  /** How many more pairs make a chunk, by those that there are. */
  get keysPerChunk(): number {
    const goalBytes = chunkBytesOf(false);
    const averageBytes = this.keys === 0 ? goalBytes / 16 : this.#bytes / this.keys;
    return Math.max(1, Math.min(keysPerChunkMax, Math.floor(goalBytes / averageBytes)));
  }

  #held(): void {
    const sizeBytes = this.#bytes + this.#besidesBytes;
    this.#memory.holds(sizeBytes);
    if (sizeBytes > replyBytesMax) {
      throw new RpcError(
        grpcStatus.resourceExhausted,
        `grpc: trying to send message larger than max (${sizeBytes} vs. ${replyBytesMax}); ` +
          "ask for fewer keys at a time or use RangeStream",
      );
    }
  }

  /** Waits for memory, and lets other work run. */
  async beforeNext(range: LargeRange): Promise<void> {
    await this.#memory.grow();
    await yieldUnlessCancelled(range);
  }

  reply({ api, revision }: LargeRange, more: boolean, count: number): ReplyBytes {
    const whole = { kvs: [], fields: this.#chunks, more, count };
    return rangeReply(api.headerField(revision), whole);
  }
}

/** One field for each pair. */
function fieldsOf({ kvs }: RangeResult): Uint8Array[] {
  return kvs.map(({ field }) => field);
}

/** The same bytes in fewer buffers, where the store has them so. */
function joinedFieldsOf(result: RangeResult): readonly Uint8Array[] {
  return result.fields ?? fieldsOf(result);
}

/** The least key behind that of a pair. */
function keyBehind(field: Uint8Array): Uint8Array {
  return successor(keyOf(messageOfPair(field)));
}

/** Lets other work run. Throws when nobody waits for the answer any more. */
export async function yieldUnlessCancelled({
  api,
  call,
}: Pick<LargeRange, "api" | "call">): Promise<void> {
  await api.nextTimeSlice();
  if (call.cancelled) {
    throw new RpcError(grpcStatus.cancelled, "context canceled");
  }
}
