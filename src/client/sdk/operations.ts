// The parts of a transaction: conditions, and operations that know the type of their result.

import {
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  leaseOfTtl,
  PutRequest,
  RangeRequest,
  RequestOp,
  type ResponseOp,
} from "../../wire/index.ts";
import { leaseTtlSecondsMax, ownValue } from "../../base/index.ts";
import { type CallOptions, callOptionNames, optionCheck } from "../transport/index.ts";
import type { Awaitable } from "./codecs.ts";
import type { Entry } from "./entry.ts";
import type { KeyRange } from "./keys.ts";
import { type LeaseLike, leaseIdOf, type Scope } from "./scope.ts";

/** One operation of a transaction; made by `store.op`. */
export interface Operation<Result> {
  /** The encoded operation. Rejects with InvalidValueError. */
  request(): Awaitable<RequestOp>;
  /** Decodes the result. `revision` is that of the transaction. */
  result(response: ResponseOp | undefined, revision: number): Awaitable<Result>;
}

/** A condition of a transaction; made by `store.when`. */
export interface Condition {
  compare(): Awaitable<Compare>;
}

export interface PutOptions {
  /**
   * Deletes the key after this many seconds, rounded up to whole ones. It needs no lease, and costs
   * no more than a put without it. The next put ends it or begins it anew.
   */
  readonly ttl?: number | undefined;
  /**
   * The lease with which the key is deleted. Without this option the key is detached from its
   * lease.
   */
  readonly lease?: LeaseLike | undefined;
  /** Keeps the key attached to its lease. The key must exist. */
  readonly keepLease?: boolean | undefined;
  /** Also returns the previous entry. */
  readonly previous?: boolean | undefined;
}

/** `put` takes both kinds of options. */
const checkPutOptions = optionCheck<PutOptions & CallOptions>(
  "put",
  { ...callOptionNames, ttl: true, lease: true, keepLease: true, previous: true },
  { ttlSeconds: 'the option of a put is "ttl", in seconds' },
);

export interface PutResult<V> {
  /** The revision of this change, which is the new `modRevision` of the entry. */
  readonly revision: number;
  /** The previous entry, if it was requested and existed. */
  readonly previous: Entry<V> | undefined;
}

export interface DeleteOptions {
  /** Also returns the previous entries. */
  readonly previous?: boolean | undefined;
}

export const checkDeleteOptions = optionCheck<DeleteOptions & CallOptions>("delete", {
  ...callOptionNames,
  previous: true,
});

export interface DeleteResult<V> {
  readonly revision: number;
  /** The number of deleted keys. */
  readonly deleted: number;
  /** The deleted entries, if they were requested. */
  readonly previous: readonly Entry<V>[];
}

export interface ListOptions {
  readonly limit?: number | undefined;
}

export interface ListResult<V> {
  readonly entries: readonly Entry<V>[];
  /** The number of keys in the range, regardless of a limit. */
  readonly count: number;
}

/** Makes the operations of transactions. */
export class Operations<Out, In> {
  readonly #scope: Scope<Out, In>;

  constructor(scope: Scope<Out, In>) {
    this.#scope = scope;
  }

  get(key: string): Operation<Entry<Out> | undefined> {
    const { entries, space } = this.#scope;
    const value = RangeRequest.create({ key: space.toWire(key) });
    return {
      request: () => RequestOp.create({ request: { kind: "requestRange", value } }),
      result: (response) => entries.decodeSome(rangeOf(response)?.kvs[0]),
    };
  }

  list(range: KeyRange, options: ListOptions = {}): Operation<ListResult<Out>> {
    const { entries, space } = this.#scope;
    const { limit = 0 } = options;
    const value = RangeRequest.create({ ...space.rangeToWire(range), limit });
    return {
      request: () => RequestOp.create({ request: { kind: "requestRange", value } }),
      result: async (response) => {
        const found = rangeOf(response);
        return { entries: await entries.decodeAll(found?.kvs ?? []), count: found?.count ?? 0 };
      },
    };
  }

  /** Like `list`, without the values. */
  keys(range: KeyRange, { limit = 0 }: ListOptions = {}): Operation<readonly string[]> {
    const { space } = this.#scope;
    const value = RangeRequest.create({ ...space.rangeToWire(range), limit, keysOnly: true });
    return {
      request: () => RequestOp.create({ request: { kind: "requestRange", value } }),
      result: (response) => rangeOf(response)?.kvs.map(({ key }) => space.fromWire(key)) ?? [],
    };
  }

  put(key: string, value: In, options: PutOptions = {}): Operation<PutResult<Out>> {
    const { entries } = this.#scope;
    return {
      request: async () => {
        const request = await putRequest(this.#scope, key, value, options);
        return RequestOp.create({ request: { kind: "requestPut", value: request } });
      },
      result: async (response, revision) => {
        const put =
          response?.response?.kind === "responsePut" ? response.response.value : undefined;
        return { revision, previous: await entries.decodeSome(put?.prevKv) };
      },
    };
  }

  delete(range: KeyRange, options: DeleteOptions = {}): Operation<DeleteResult<Out>> {
    const { entries, space } = this.#scope;
    checkDeleteOptions(options);
    const prevKv = options.previous ?? false;
    const value = DeleteRangeRequest.create({ ...space.deletionToWire(range), prevKv });
    return {
      request: () => RequestOp.create({ request: { kind: "requestDeleteRange", value } }),
      result: async (response, revision) => {
        const done =
          response?.response?.kind === "responseDeleteRange" ? response.response.value : undefined;
        const previous = await entries.decodeAll(done?.prevKvs ?? []);
        return { revision, deleted: done?.deleted ?? 0, previous };
      },
    };
  }
}

function rangeOf(response: ResponseOp | undefined) {
  return response?.response?.kind === "responseRange" ? response.response.value : undefined;
}

/** Throws RangeError or TypeError for a time to live that is none. */
function leaseToPut({ ttl, lease, keepLease }: PutOptions): bigint {
  if (ttl === undefined) {
    return leaseIdOf(lease);
  }
  if (lease || keepLease === true) {
    throw new TypeError("a key has either a ttl or a lease");
  }
  if (!(ttl > 0 && ttl <= leaseTtlSecondsMax)) {
    throw new RangeError(`a ttl is a number of seconds above 0, not ${String(ttl)}`);
  }
  return leaseOfTtl(Math.ceil(ttl));
}

/** Rejects with InvalidValueError. */
export async function putRequest<Out, In>(
  scope: Scope<Out, In>,
  key: string,
  value: In,
  options: PutOptions,
): Promise<PutRequest> {
  checkPutOptions(options);
  return PutRequest.create({
    key: scope.space.toWire(key),
    value: await scope.entries.encode(key, value),
    lease: leaseToPut(options),
    ignoreLease: options.keepLease ?? false,
    prevKv: options.previous ?? false,
  });
}

/** How a condition compares the stored value with the given one. */
export type Comparison = "=" | "!=" | ">" | "<";

const results = {
  "=": CompareResult.EQUAL,
  "!=": CompareResult.NOT_EQUAL,
  ">": CompareResult.GREATER,
  "<": CompareResult.LESS,
  // As JavaScript writes them.
  "==": CompareResult.EQUAL,
  "===": CompareResult.EQUAL,
  "!==": CompareResult.NOT_EQUAL,
} as const;

/** A comparison without a result would ask the store for equality. */
function resultOf(comparison: Comparison): CompareResult {
  const result = ownValue(results, comparison);
  if (result === undefined) {
    throw new TypeError(`a comparison is "=", "!=", ">" or "<", not "${comparison}"`);
  }
  return result;
}

type Counter = "version" | "createRevision" | "modRevision";

const targets = {
  version: CompareTarget.VERSION,
  createRevision: CompareTarget.CREATE,
  modRevision: CompareTarget.MOD,
} as const;

/** Conditions on a key, or on every key of a range. */
export class When<Out, In> {
  readonly #scope: Scope<Out, In>;
  readonly #range: KeyRange;

  constructor(scope: Scope<Out, In>, range: KeyRange) {
    this.#scope = scope;
    this.#range = range;
  }

  exists(): Condition {
    return this.version(">", 0);
  }

  absent(): Condition {
    return this.version("=", 0);
  }

  /** The number of changes since the key was created; 0 if it does not exist. */
  version(comparison: Comparison, version: number): Condition {
    return this.#counter("version", comparison, version);
  }

  /** The revision that created the key; 0 if it does not exist. */
  createRevision(comparison: Comparison, revision: number): Condition {
    return this.#counter("createRevision", comparison, revision);
  }

  /** The revision of the last change; 0 if the key does not exist. */
  modRevision(comparison: Comparison, revision: number): Condition {
    return this.#counter("modRevision", comparison, revision);
  }

  /** Compares the encoded bytes of values. Never true for a key that does not exist. */
  value(comparison: Comparison, value: In): Condition {
    const key = typeof this.#range === "string" ? this.#range : "";
    return {
      compare: async () =>
        Compare.create({
          ...this.#scope.space.rangeToWire(this.#range),
          result: resultOf(comparison),
          target: CompareTarget.VALUE,
          targetUnion: { kind: "value", value: await this.#scope.entries.encode(key, value) },
        }),
    };
  }

  /** The lease of the key; undefined for none. */
  lease(comparison: Comparison, lease: LeaseLike | undefined): Condition {
    return this.#condition(comparison, CompareTarget.LEASE, {
      kind: "lease",
      value: leaseIdOf(lease),
    });
  }

  #counter(kind: Counter, comparison: Comparison, value: number): Condition {
    // Plain JavaScript has it as text from a header, say, or undefined where there was no entry.
    const count = Number(value ?? 0);
    if (!Number.isSafeInteger(count)) {
      throw new TypeError(`${kind} must be a whole number, not ${String(value)}`);
    }
    return this.#condition(comparison, targets[kind], { kind, value: count });
  }

  #condition(
    comparison: Comparison,
    target: Compare["target"],
    targetUnion: Compare["targetUnion"],
  ): Condition {
    const { key, rangeEnd } = this.#scope.space.rangeToWire(this.#range);
    const result = resultOf(comparison);
    const compare = Compare.create({ key, rangeEnd, result, target, targetUnion });
    return { compare: () => compare };
  }
}
