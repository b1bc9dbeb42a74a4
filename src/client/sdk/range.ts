// Reads the entries of a range page by page, all at the same revision.

import { concatBytes } from "../../base/index.ts";
import { type CallOptions, callOptionNames, optionCheck } from "../transport/index.ts";
import {
  type KeyValue,
  RangeRequestSortOrder,
  RangeRequestSortTarget,
  type RangeResponse,
} from "../../wire/index.ts";
import type { Entry } from "./entry.ts";
import type { KeyRange, WireRange } from "./keys.ts";
import { callOptionsOf, type Scope } from "./scope.ts";

export interface ReadOptions extends CallOptions {
  /**
   * Reads the entries as they were at this revision. Fails with CompactedError if it is compacted.
   */
  readonly revision?: number | undefined;
  /** Reads from one member without asking the others. This is faster, but may be out of date. */
  readonly serializable?: boolean | undefined;
}

export interface RangeOptions extends ReadOptions {
  /** Entries per call at most; 1,000 by default. */
  readonly pageSize?: number | undefined;
  /** The largest number of entries in all. */
  readonly limit?: number | undefined;
  /** From the last key to the first. */
  readonly reverse?: boolean | undefined;
}

const readOptionNames = { ...callOptionNames, revision: true, serializable: true } as const;
export const checkReadOptions = optionCheck<ReadOptions>("get", readOptionNames);
const checkRangeOptions = optionCheck<RangeOptions>("range", {
  ...readOptionNames,
  pageSize: true,
  limit: true,
  reverse: true,
});

/** Entries at one revision. */
export interface Listing<V> {
  readonly entries: readonly Entry<V>[];
  /** The revision of the entries. A watch from `revision + 1` continues without a gap. */
  readonly revision: number;
}

interface PageKind {
  readonly keysOnly: boolean;
  /** As in `RangeCallOptions`. */
  readonly partial: boolean;
}

const pageSizeDefault = 1_000;
const zeroByte = new Uint8Array([0]);

/**
 * Entries in the order of their keys, compared as bytes. Nothing is read before the iteration
 * begins, and each iteration reads again at its own revision. Rejects with ClientError,
 * InvalidValueError, or CompactedError if that revision is compacted meanwhile.
 */
export class EntryRange<Out, In = Out> implements AsyncIterable<Entry<Out>> {
  readonly #scope: Scope<Out, In>;
  readonly #range: WireRange;
  readonly #options: RangeOptions;

  /** Made by `Quorate.range`. */
  constructor(scope: Scope<Out, In>, range: KeyRange, options: RangeOptions) {
    checkRangeOptions(options);
    for (const count of [options.pageSize ?? 1, (options.limit ?? 0) + 1]) {
      if (!(count >= 1)) {
        throw new RangeError(
          `no number of entries: ${options.pageSize} a page, ${options.limit} in all`,
        );
      }
    }
    this.#scope = scope;
    this.#range = scope.space.rangeToWire(range);
    this.#options = options;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Entry<Out>, undefined> {
    for await (const { entries } of this.batches()) {
      yield* entries;
    }
  }

  /** The entries in pages of `pageSize`, all at the same revision. */
  pages(): AsyncGenerator<Listing<Out>, undefined> {
    return this.#listings(false);
  }

  /** Like `pages`, but one ends early after some megabytes. */
  batches(): AsyncGenerator<Listing<Out>, undefined> {
    return this.#listings(true);
  }

  async *#listings(partial: boolean): AsyncGenerator<Listing<Out>, undefined> {
    for await (const { kvs, revision } of this.#wirePages({ keysOnly: false, partial })) {
      yield { entries: await this.#scope.entries.decodeAll(kvs), revision };
    }
  }

  /** Only the keys. Values are not read. */
  async *keys(): AsyncGenerator<string, undefined> {
    for await (const { kvs } of this.#wirePages({ keysOnly: true, partial: true })) {
      for (const { key } of kvs) {
        yield this.#scope.space.fromWire(key);
      }
    }
  }

  /** All entries. */
  async list(): Promise<Listing<Out>> {
    const all: Entry<Out>[] = [];
    let at = 0;
    for await (const { entries, revision } of this.batches()) {
      at = revision;
      for (const entry of entries) {
        all.push(entry);
      }
    }
    return { entries: all, revision: at };
  }

  /** The first entry, in the requested order. */
  async first(): Promise<Entry<Out> | undefined> {
    const { kvs } = await this.#page(this.#range, {
      count: 1,
      revision: this.#options.revision ?? 0,
      keysOnly: false,
      partial: false,
    });
    return await this.#scope.entries.decodeSome(kvs[0]);
  }

  async *#wirePages(
    kind: PageKind,
  ): AsyncGenerator<{ readonly kvs: readonly KeyValue[]; readonly revision: number }, undefined> {
    const { limit = Number.POSITIVE_INFINITY, pageSize = pageSizeDefault } = this.#options;
    let { revision = 0 } = this.#options;
    let range: WireRange | undefined = this.#range;
    let left = limit;
    while (range !== undefined && left > 0) {
      const count = Math.min(left, pageSize);
      const page: RangeResponse = await this.#page(range, { count, revision, ...kind });
      revision ||= page.header?.revision ?? 0;
      yield { kvs: page.kvs, revision };
      left -= page.kvs.length;
      range = page.more ? this.#rest(range, page.kvs.at(-1)) : undefined;
    }
  }

  #page(
    range: WireRange,
    page: PageKind & { readonly count: number; readonly revision: number },
  ): Promise<RangeResponse> {
    const { serializable = false, reverse = false } = this.#options;
    return this.#scope.client.range(
      {
        ...range,
        limit: page.count,
        revision: page.revision,
        keysOnly: page.keysOnly,
        serializable,
        sortTarget: RangeRequestSortTarget.KEY,
        sortOrder: reverse ? RangeRequestSortOrder.DESCEND : RangeRequestSortOrder.NONE,
      },
      { partial: page.partial, ...callOptionsOf(this.#options) },
    );
  }

  /** The part of `range` after `last`. */
  #rest(range: WireRange, last: KeyValue | undefined): WireRange | undefined {
    if (last === undefined) {
      return undefined;
    }
    return this.#options.reverse === true
      ? { key: range.key, rangeEnd: last.key }
      : { key: concatBytes([last.key, zeroByte]), rangeEnd: range.rangeEnd };
  }
}
