// Splits a large value into a small one for RESTORE, and commands that add the rest. These are
// generated lazily, since the value may have many millions of elements.

import { headerOf, type RdbValue } from "../../../protocols/redis/rdb/saved-file.ts";

export type Command = (string | Uint8Array)[];
type ValueOf<Type> = RdbValue & { readonly type: Type };

/** Far below what members take, unless --max-request-bytes is very small. */
const partBytesMax = 64 * 1024;
const elementOverheadBytes = 16;
/**
 * This many consumers and pending entries go with RESTORE, which alone keeps a consumer's times.
 */
const restoredInGroupsMax = 1_000;

export interface ValueParts {
  readonly first: RdbValue;
  /** In this order; each array is one pipeline. */
  readonly rest: Iterable<readonly Command[]>;
}

export function splitValue(key: Uint8Array, value: RdbValue): ValueParts {
  switch (value.type) {
    case "string":
      return {
        first: { ...value, text: value.text.subarray(0, 1) },
        rest: batched(ranges(key, value.text)),
      };
    case "stream":
      return splitStream(key, value);
    case "json":
      return { first: value, rest: [] };
    case "bloom":
      return splitBloomFilter(key, value);
    case "hash": {
      const first = { ...value, fields: [{ ...firstOf(value.fields), deadlineMs: 0 }] };
      return { first, rest: batched(hashCommands(key, value)) };
    }
    case "zset": {
      const rest = additions(["ZADD", key], value.members, ({ member, score }) => [
        scoreText(score),
        member,
      ]);
      return { first: { ...value, members: [firstOf(value.members)] }, rest: batched(rest) };
    }
    default: {
      const head = [value.type === "list" ? "RPUSH" : "SADD", key];
      const rest = additions(head, value.elements, (element) => [element]);
      return { first: { ...value, elements: [firstOf(value.elements)] }, rest: batched(rest) };
    }
  }
}

/** For a stream this includes the consumers and pending entries of its groups. */
export function elementCountOf(value: RdbValue): number {
  switch (value.type) {
    case "string":
    case "json":
    case "bloom":
      return 1;
    case "stream":
      return value.entries.length + countInGroups(value);
    case "hash":
      return value.fields.length;
    case "zset":
      return value.members.length;
    default:
      return value.elements.length;
  }
}

function countInGroups({ groups }: ValueOf<"stream">): number {
  return groups.reduce((sum, { pending, consumers }) => sum + pending.length + consumers.length, 0);
}

function firstOf<T>([first]: Iterable<T>): T {
  return first as T;
}

function scoreText(score: number): string {
  const text = Number.isFinite(score) ? String(score) : score > 0 ? "inf" : "-inf";
  return Object.is(score, -0) ? "-0" : text;
}

/** The last byte sets the length. Zeros are not written, so a sparse bitmap stays small. */
function* ranges(key: Uint8Array, text: Uint8Array): Generator<Command, void> {
  yield ["SETRANGE", key, String(Math.max(0, text.length - 1)), text.subarray(-1)];
  const zeros = new Uint8Array(partBytesMax);
  for (let at = 0; at < text.length; at += partBytesMax) {
    const part = text.subarray(at, at + partBytesMax);
    if (Buffer.compare(part, zeros) !== 0) {
      yield ["SETRANGE", key, String(at), part];
    }
  }
}

/** The header replaces a tiny filter, whose expiry stays. */
function splitBloomFilter(key: Uint8Array, { type, shape, bits }: ValueOf<"bloom">): ValueParts {
  function* chunks(): Generator<Command, void> {
    let cursor = 1;
    yield ["BF.LOADCHUNK", key, String(cursor), headerOf(shape)];
    for (const layer of bits) {
      for (let at = 0; at < layer.length; at += partBytesMax) {
        const part = layer.subarray(at, at + partBytesMax);
        cursor += part.length;
        yield ["BF.LOADCHUNK", key, String(cursor), part];
      }
    }
  }
  const layers = [{ ...firstOf(shape.layers), sizeBytes: 1, bitsPower: 0 }];
  return {
    first: { type, shape: { ...shape, layers }, bits: [Uint8Array.of(0)] },
    rest: batched(chunks()),
  };
}

/** Deadlines come last, or the key could expire with its first fields. */
function* hashCommands(key: Uint8Array, { fields }: ValueOf<"hash">): Generator<Command, void> {
  yield* additions(["HSET", key], fields, ({ field, value }) => [field, value]);
  for (const { field, deadlineMs } of fields) {
    if (deadlineMs !== 0) {
      yield ["HPEXPIREAT", key, String(deadlineMs), "FIELDS", "1", field];
    }
  }
}

function splitStream(key: Uint8Array, stream: ValueOf<"stream">): ValueParts {
  const isClaimed = countInGroups(stream) > restoredInGroupsMax;
  const groups = stream.groups.map((group) =>
    isClaimed ? { ...group, pending: [], consumers: [] } : group,
  );
  // In a dump no group has read more than was added. XSETID puts the count right in the end.
  const state = { lastId: 0n, maxDeletedId: 0n, added: stream.state.added };
  return {
    first: { ...stream, entries: [], state, groups },
    rest: batched(streamCommands(key, isClaimed ? stream : { ...stream, groups: [] })),
  };
}

/**
 * An entry may be pending although it was deleted or trimmed. XCLAIM needs an existing entry, so a
 * placeholder is added for that time.
 */
function* streamCommands(
  key: Uint8Array,
  { entries, groups, state }: ValueOf<"stream">,
): Generator<Command, void> {
  // The lowest is the last.
  const pending = groups
    .flatMap((group) => group.pending.map(({ id }) => id))
    .sort((a, b) => Number(b - a))
    .filter((id, at, all) => id !== all[at - 1]);
  const gone: bigint[] = [];
  function* standInsBelow(end: bigint): Generator<Command, void> {
    for (let id = pending.at(-1); id !== undefined && id <= end; id = pending.at(-1)) {
      pending.pop();
      if (id < end) {
        gone.push(id);
        yield ["XADD", key, idText(id), "", ""];
      }
    }
  }
  let firstId: bigint | undefined;
  for (const { id, fields } of entries) {
    firstId ??= id;
    yield* standInsBelow(id);
    yield ["XADD", key, idText(id), ...fields];
  }
  yield* standInsBelow(state.lastId + 1n);
  for (const group of groups) {
    yield* claims(key, group);
  }
  for (const id of gone) {
    if (firstId !== undefined && id > firstId) {
      yield ["XDEL", key, idText(id)];
    }
  }
  // Unlike XDEL it leaves the highest deleted id, which XSETID cannot set back to 0.
  yield ["XTRIM", key, "MAXLEN", String(entries.length)];
  const counters = [
    "ENTRIESADDED",
    String(state.added),
    "MAXDELETEDID",
    idText(state.maxDeletedId),
  ];
  yield ["XSETID", key, idText(state.lastId), ...counters];
}

function* claims(
  key: Uint8Array,
  { name, pending, consumers }: ValueOf<"stream">["groups"][number],
): Generator<Command, void> {
  const owners = new Map<string, Uint8Array>();
  for (const consumer of consumers) {
    yield ["XGROUP", "CREATECONSUMER", key, name, consumer.name];
    consumer.pending.forEach((id) => owners.set(idText(id), consumer.name));
  }
  for (const { id, deliveredMs, deliveries } of pending) {
    const text = idText(id);
    const options = [
      "TIME",
      String(deliveredMs),
      "RETRYCOUNT",
      String(deliveries),
      "FORCE",
      "JUSTID",
    ];
    yield ["XCLAIM", key, name, owners.get(text) as Uint8Array, "0", text, ...options];
  }
}

function idText(id: bigint): string {
  return `${id >> 64n}-${BigInt.asUintN(64, id)}`;
}

/** Groups lists of words into batches that fit into a part. */
function* batched(lists: Iterable<Command>): Generator<Command[], void> {
  let some: Command[] = [];
  let bytes = 0;
  for (const words of lists) {
    const size = words.reduce((sum, word) => sum + word.length + elementOverheadBytes, 0);
    if (some.length > 0 && bytes + size > partBytesMax) {
      yield some;
      some = [];
      bytes = 0;
    }
    some.push(words);
    bytes += size;
  }
  if (some.length > 0) {
    yield some;
  }
}

/** Commands that add all elements but the first one. */
function* additions<T>(
  head: Command,
  elements: Iterable<T>,
  wordsOf: (element: T) => Command,
): Generator<Command, void> {
  function* others(): Generator<Command, void> {
    let count = 0;
    for (const element of elements) {
      if (count++ > 0) {
        yield wordsOf(element);
      }
    }
  }
  for (const some of batched(others())) {
    yield head.concat(...some);
  }
}
