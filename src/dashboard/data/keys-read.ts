// Reads keys for one caller, restricted to the ranges that it is permitted to read.
//
// Reads are serializable, so the page also works while the cluster has no leader.

import { type Caller, compareBytes, emptyBytes, permit, successor } from "../../base/index.ts";
import type { AuthReader, NodeHandle, RangeQuery, RangeResult } from "../../node/handle.ts";
import { KeyValue } from "../../wire/index.ts";
import type { Deletion } from "./replies.ts";

/** Keys from `begin` up to but not including `end`; no `end` means every key from `begin` on. */
export type Span = ReturnType<AuthReader["permitted"]>[number];

const plain: Omit<RangeQuery, "key" | "rangeEnd"> = {
  revision: 0,
  limit: 0,
  keysOnly: true,
  countOnly: false,
  sortTarget: "key",
  sortOrder: "none",
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
};
const openEnd = new Uint8Array(1);

export class KeysRead {
  readonly #handle: NodeHandle;
  readonly #caller: Caller;
  readonly #readable: readonly Span[];

  /** Throws for an anonymous caller while authentication is on. */
  constructor(handle: NodeHandle, caller: Caller) {
    permit(handle.auth.checkLogin(caller));
    this.#handle = handle;
    this.#caller = caller;
    this.#readable = handle.auth.permitted(caller, "read");
  }

  /** The readable parts of [begin, end), in order. */
  spans(begin: Uint8Array, end: Uint8Array | undefined): Span[] {
    return this.#readable.flatMap((span) => {
      const from = compareBytes(span.begin, begin) < 0 ? begin : span.begin;
      const to = earlier(span.end, end);
      return to !== undefined && compareBytes(from, to) >= 0 ? [] : [{ begin: from, end: to }];
    });
  }

  /** Whether the whole span is readable. */
  mayRead({ begin, end }: Span): boolean {
    return this.#handle.auth.checkRead(this.#caller, begin, end ?? openEnd) === undefined;
  }

  /** How many keys [begin, end) has. */
  async count(begin: Uint8Array, end: Uint8Array | undefined): Promise<number> {
    let count = 0;
    for (const span of this.spans(begin, end)) {
      count += await this.#read(span, { countOnly: true }, (result) => result.count);
    }
    return count;
  }

  /** The first keys of a span, each as an encoded KeyValue without its value. */
  async first(
    span: Span,
    limit: number,
  ): Promise<{ readonly found: readonly Uint8Array[]; readonly more: boolean }> {
    return this.#read(span, { limit, uncounted: true }, ({ kvs, more }) => ({
      found: kvs.map(({ message }) => message),
      more,
    }));
  }

  /** A pair, unless it takes more than about `bytesMax`. */
  async small(key: Uint8Array, bytesMax: number): Promise<KeyValue | undefined> {
    const only = { key, rangeEnd: successor(key) };
    return this.#handle.read<KeyValue | undefined>(this.#caller, false, ({ store }) => {
      if (store.rangeSizeBytes(only, 1, bytesMax) > bytesMax) {
        return undefined;
      }
      const query = { ...plain, key, rangeEnd: emptyBytes, keysOnly: false };
      const [pair] = store.range(query).kvs;
      return pair === undefined ? undefined : KeyValue.decode(pair.message);
    });
  }

  async deletion(key: Uint8Array): Promise<Deletion> {
    return this.#handle.read(this.#caller, false, ({ store }) => ({
      revision: store.deletedAt(key),
    }));
  }

  async #read<T>(
    { begin, end }: Span,
    query: Partial<RangeQuery>,
    take: (result: RangeResult) => T,
  ): Promise<T> {
    const range = { ...plain, ...query, key: begin, rangeEnd: end ?? openEnd };
    return this.#handle.read<T>(this.#caller, false, ({ store }) => take(store.range(range)));
  }
}

function earlier(a: Uint8Array | undefined, b: Uint8Array | undefined): Uint8Array | undefined {
  return a === undefined || (b !== undefined && compareBytes(b, a) < 0) ? b : a;
}
