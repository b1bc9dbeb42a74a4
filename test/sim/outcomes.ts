// Records each command's reply and events, on every member and for every execution. The first to
// execute one writes it down, all others must come to the same; so states that were equal stay
// equal at every index, and one that was put in place or reopened is held to what its index has led
// to elsewhere.

import { crc32 } from "node:zlib";
import { Applier } from "../../src/state/apply/index.ts";
import type { ApplyOutcome } from "../../src/state/apply/index.ts";
import type { CommandResult, TxnOpResult } from "../../src/state/apply/command.ts";
import type { Commit, StoredKeyValue } from "../../src/state/mvcc/contract.ts";
import type { Marks } from "./marks.ts";
import { demand } from "./violation.ts";

/** A hash that depends on all of `hash` and `value`. */
export function mix(hash: number, value: number): number {
  const mixed = Math.imul(hash ^ value, 0x9e3779b1);
  return mixed ^ (mixed >>> 15);
}

type Hear = (index: number, outcome: ApplyOutcome | undefined) => void;

let hear: Hear = () => {};

// A node hands what it has applied to nobody outside, and makes appliers of its own.
const apply = Applier.prototype.apply;
Applier.prototype.apply = function (this: Applier, entry): ApplyOutcome | undefined {
  const outcome = apply.call(this, entry);
  hear(entry.index, outcome);
  return outcome;
};

/**
 * Nodes that run later in this process are not the cluster's. It would take what they execute for
 * a violation, and keep them in memory by the stack of that error.
 */
export function stopFollowing(): void {
  hear = () => {};
}

export class Outcomes {
  readonly #marks: Marks;
  /** By index. */
  readonly #results: number[] = [];
  /** Of entries that are executed in parts: all but the last ones, by index and the next part. */
  readonly #parts = new Map<string, number>();
  /**
   * By revision: who starts from a point in the middle of an expiry executes only what is left of
   * it.
   */
  readonly #commits: number[] = [];

  constructor(marks: Marks) {
    this.#marks = marks;
  }

  /** From now on everything that is executed in this process is one of this cluster's commands. */
  follow(guard: (check: () => void) => void): void {
    hear = (index, outcome) => guard(() => this.#applied(index, outcome));
  }

  #applied(index: number, outcome: ApplyOutcome | undefined): void {
    if (outcome === undefined) {
      this.#marks.hit("deletion paused");
      return;
    }
    const { name, result, commits } = outcome;
    const answer = mix(hashOf(result), name.length);
    const known = this.#known(index, result, answer);
    demand(known === answer, () => `entry ${index} (${name}) has another answer than elsewhere`);
    for (const commit of commits) {
      const events = hashOfCommit(commit);
      const right = (this.#commits[commit.revision] ??= events);
      demand(
        right === events,
        () => `revision ${commit.revision} (${name} at ${index}) has other events than elsewhere`,
      );
    }
  }

  /** What it came to for the first time. */
  #known(index: number, result: CommandResult, answer: number): number {
    const next = result.kind === "operation" ? result.next : undefined;
    if (next === undefined) {
      return (this.#results[index] ??= answer);
    }
    this.#marks.hit("entry executed in parts");
    const part = `${index}/${next}`;
    const known = this.#parts.get(part) ?? answer;
    this.#parts.set(part, known);
    return known;
  }
}

function hashOfCommit({ events }: Commit): number {
  let hash = events.length;
  for (const event of events) {
    hash = mix(crc32(event.message, hash >>> 0), event.previousRevision);
    hash = mix(hash, Number(BigInt.asIntN(32, event.lease)));
  }
  return hash;
}

function hashOfPairs(pairs: readonly StoredKeyValue[]): number {
  return pairs.reduce((hash, { message }) => mix(crc32(message, hash >>> 0), 1), pairs.length);
}

function printable(_name: string, value: unknown): unknown {
  // JSON would make a property of each byte.
  if (value instanceof Uint8Array) {
    return { length: value.length, crc32: crc32(value) };
  }
  return typeof value === "bigint" ? `${value}n` : value;
}

function hashOf(result: CommandResult | TxnOpResult): number {
  if (result.kind === "error") {
    return crc32(result.code);
  }
  const { revision } = result;
  switch (result.kind) {
    case "put":
      return mix(revision, result.previous === undefined ? 0 : hashOfPairs([result.previous]));
    case "deleteRange":
      return mix(mix(revision, result.deleted), hashOfPairs(result.previous));
    case "range": {
      const { kvs, count, more } = result.range;
      return mix(mix(revision, hashOfPairs(kvs)), 2 * count + Number(more));
    }
    case "txn":
      return result.responses.reduce(
        (hash, response) => mix(hash, hashOf(response)),
        mix(revision, Number(result.succeeded)),
      );
    case "leaseGrant":
      return mix(mix(revision, Number(BigInt.asIntN(32, result.id))), result.ttlSeconds);
    case "operation":
      return mix(revision, crc32(String(JSON.stringify(result.value, printable))));
    case "token":
      return mix(revision, crc32(result.token));
    default:
      return revision;
  }
}
