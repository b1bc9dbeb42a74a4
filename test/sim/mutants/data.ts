// Mutants of the data of Redis clients.

import type { Mutant } from "./mutant.ts";

export const dataMutants: readonly Mutant[] = [
  {
    name: "expires-early",
    bug: "a key is gone some hundred milliseconds before its deadline",
    file: "src/state/keyspace/key-space.ts",
    find: "const expiredMs = this.clockMs - roundingMs;",
    replace: "const expiredMs = this.clockMs + 300;",
  },
  {
    name: "element-lost",
    bug: "an element that is pushed into a list that has just become large is lost",
    file: "src/state/keyspace/collections/collection.ts",
    find: "      if (this.#packed.isFull) {\n        this.#spread(this.#packed);\n      }",
    replace:
      "      if (this.#packed.isFull) {\n        this.#packed.delete(key);\n" +
      "        this.#spread(this.#packed);\n      }",
  },
  {
    name: "counts-twice",
    bug: "one of some dozen increments counts twice",
    file: "src/protocols/redis/commands/strings/strings.ts",
    find: "add(context, key as Uint8Array, 1n)),",
    replace: "add(context, key as Uint8Array, context.random() < 0.03 ? 2n : 1n)),",
  },
  {
    name: "transaction-in-parts",
    bug: "others have their turn in the middle of a transaction that stands in a pipeline",
    file: "src/protocols/redis/commands/execution/run-commands.ts",
    find: "joined?.has(at) === true",
    replace: "joined?.has(-1) === true",
  },
  {
    name: "refused-transaction-kept",
    bug: "a transaction goes on behind a refusal that Redis would not have made",
    file: "src/protocols/redis/commands/limits.ts",
    find: "throw new Abort(reply);",
    replace: "void Abort;",
  },
  {
    name: "guess-kept",
    bug: "a script that has run on a guess is sent again, but not rolled back",
    file: "src/protocols/redis/commands/execution/transaction.ts",
    find: "parts.rollBack();",
    replace: "keySpace.flush();",
  },
  {
    name: "empty-script-kept",
    bug: "a trial run that misses a script's text leaves an empty one compiled, on some members only",
    file: "src/state/keyspace/key-entry.ts",
    find: "this.#text = this.#store.reader.value(this.head, textAt > 1)?.subarray(textAt);",
    replace:
      "this.#text = this.#store.reader.value(this.head, textAt > 1)?.subarray(textAt) ?? emptyBytes;",
  },
  {
    name: "steps-see-changes",
    bug: "the steps of a long read see what was written between them",
    file: "src/state/records/snapshots.ts",
    find: "this.pinnedBelow = pin.nextId;",
    replace: "",
    flags: ["--redis"],
  },
  {
    name: "evicts-unwritten-page",
    bug: "a page of the data store is evicted before its checkpoint is written",
    file: "src/state/records/block-cache.ts",
    find: "block.stamp <= this.#writtenStamp",
    replace: "block.stamp <= this.stamp",
    flags: ["--redis"],
  },
  {
    name: "entry-skipped",
    bug: "one of some dozen reads of a consumer group skips an entry",
    file: "src/protocols/redis/commands/streams/read.ts",
    find: "budget.take(entries, group.position.lastId, limit, rowOf);",
    replace:
      "budget.take(entries, group.position.lastId, limit, rowOf)" +
      ".slice(entries.state.added % 30 === 0 ? 1 : 0);",
    flags: ["--redis"],
  },
  {
    name: "eviction-untold",
    bug: "subscribers and client-side caches do not hear of one of some evicted keys",
    file: "src/protocols/redis/executor/change-feed.ts",
    find: "...eventsOfEvicted(result.evicted)",
    replace: "...eventsOfEvicted(result.evicted.slice(0, 3))",
    flags: ["--cache"],
  },
  {
    name: "gap-untold",
    bug: "subscribers are not told that their member has skipped a part of the log",
    file: "src/protocols/redis/executor/change-feed.ts",
    find: "return unknownChanges();",
    replace: "return undefined;",
    flags: ["--cache"],
  },
  {
    name: "limit-kept",
    bug: "a member keeps its old memory limit when it gets a snapshot",
    file: "src/node/expiry/expiry-service.ts",
    find: "      this.#readSettings();\n      this.#debt.clear();",
    replace: "      this.#debt.clear();",
    flags: ["--cache", "--faults", "leaveBehind"],
  },
  {
    name: "lasting-key-evicted",
    bug: "a volatile policy evicts keys without a deadline",
    file: "src/state/keyspace/expiry/eviction.ts",
    find: '    case "allkeys-random":\n',
    replace: '    case "allkeys-random":\n    case "volatile-lru" as "allkeys-lru":\n',
    flags: ["--cache"],
  },
  {
    name: "piece-cut",
    bug: "the last byte of a long string is lost",
    file: "src/state/keyspace/strings/long-string.ts",
    find: "chunk.subarray(0, left)",
    replace: "chunk.subarray(0, left - 1)",
  },
];
