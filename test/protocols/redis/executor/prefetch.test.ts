// The keys of a pipeline are searched for together, ahead of their commands.

import { expect, it, onTestFinished, vi } from "vitest";
import { fromUtf8 } from "../../../../src/base/index.ts";
import { UpcomingKeys } from "../../../../src/state/mvcc/transaction/upcoming-keys.ts";
import { prefetchedCommands } from "../../../../src/protocols/redis/commands/prefetch.ts";
import { nameOfHead } from "../../../../src/state/keyspace/records.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";

/** Returns what tells the records that were prefetched, for each time. */
function watchPrefetches(): () => (readonly Uint8Array[])[] {
  const spy = vi.spyOn(UpcomingKeys.prototype, "prefetch");
  onTestFinished(() => spy.mockRestore());
  return () => spy.mock.calls.map(([keys]) => keys);
}

it("prefetches the records that the commands use, also in a database that was flushed", () => {
  const world = new CommandWorld();
  world.run("SET old 1");
  world.run("FLUSHDB");
  const prefetches = watchPrefetches();
  const names = Array.from({ length: 2 * prefetchedCommands + 1 }, (_, at) => `key${at}`);
  apply(world, { commands: names.map((name) => commandOf(`INCR ${name}`)), isPipeline: true });
  expect(prefetches().map(({ length }) => length)).toEqual([
    prefetchedCommands,
    prefetchedCommands,
  ]);
  const heads = prefetches().flat();
  expect(heads.map((head) => fromUtf8(nameOfHead(head)))).toEqual(names.slice(1));
  expect(heads.filter((head) => world.store.value(head) === undefined)).toEqual([]);
});

it("leaves out long keys, those of other databases and what is no key", () => {
  const prefetches = watchPrefetches();
  const lines = ["INCR a", "INCR b", "DBSIZE", `INCR ${"x".repeat(300)}`, "PUBLISH channel 1"];
  const commands = [
    ...lines.map(commandOf),
    { ...commandOf("INCR elsewhere"), databaseIndex: 1 },
    ...["INCR a", "INCR c", "INCR d"].map(commandOf),
  ];
  apply(new CommandWorld(), { commands, isPipeline: true });
  const names = prefetches().map((heads) => heads.map((head) => fromUtf8(nameOfHead(head))));
  expect(names).toEqual([["b", "a", "c", "d"]]);
});

it("gives each command the state that those before it have left", () => {
  const lines = ["INCR a", "INCR a", "FLUSHDB", "INCR a", "INCR b", "SWAPDB 0 1", "INCR a"];
  const commands = lines.map(commandOf);
  const prefetches = watchPrefetches();
  const { replies } = apply(new CommandWorld(), { commands, isPipeline: true });
  expect(prefetches()).toHaveLength(1);
  expect(replies.map(plain)).toEqual([1, 2, "OK", 1, 1, "OK", 1]);
});
