// Compiling a script of 100 kB can take a second, and a transaction may name thousands of them.

import { expect, it } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import { Execution } from "../../../../src/protocols/redis/commands/execution/execution.ts";
import { exhausted } from "../../../../src/protocols/redis/commands/limits.ts";
import { scriptRuntimeWith } from "../../../../src/protocols/redis/operation.ts";
import { libraryBytes } from "../../../../src/protocols/redis/rdb/libraries.ts";
import { dumpOf } from "../../../../src/protocols/redis/rdb/value.ts";
import { LuaEngine } from "../../../../src/protocols/redis/scripting/engine.ts";
import type { DataTransaction } from "../../../../src/state/apply/index.ts";
import { KeySpace } from "../../../../src/state/keyspace/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld } from "../support/command-world.ts";
import { limitSteps } from "../support/lowered-work.ts";

limitSteps(50_000_000);

/** The compiler walks a list of all jumps so far for each `or`. */
const slowCode = (id: number): string => `local a = ${id} local b = ${"a or ".repeat(15_000)} a `;
const libraryOf = (id: number, code: string): string =>
  `#!lua name=l${id}\n${code} redis.register_function('f${id}', function() return a and 1 end)`;
const largeState = "local a = {} for at = 1, 1e5 do a[at] = at end";

function commandsOf(count: number, wordsOf: (at: number) => readonly string[]) {
  return Array.from({ length: count }, (_, at) => {
    const [name = "", ...words] = wordsOf(at);
    return { databaseIndex: 0, name, args: words.map((word) => utf8(word)) };
  });
}

it.each<[string, (at: number) => string[]]>([
  ["SCRIPT LOAD", (at) => ["script", "load", slowCode(at)]],
  ["EVAL_RO", (at) => ["eval_ro", slowCode(at), "0"]],
  ["a syntax error", () => ["eval", `${slowCode(0)} (`, "0"]],
  ["FUNCTION LOAD", (at) => ["function", "load", libraryOf(at, slowCode(at))]],
  ["a library that fails", () => ["function", "load", libraryOf(0, `${slowCode(0)} a()`)]],
])("ends a transaction that compiles for long: %s", (_, wordsOf) => {
  const isEnded = (count: number): boolean =>
    apply(new CommandWorld(), { commands: commandsOf(count, wordsOf) }).replies[0] === exhausted;
  expect([isEnded(3), isEnded(6)]).toEqual([false, true]);
});

it("splits such a pipeline", () => {
  const commands = commandsOf(2, (at) => ["script", "load", slowCode(at)]);
  expect(apply(new CommandWorld(), { commands, isPipeline: true }).next).toBe(1);
});

it("counts a script once, however often it is called", () => {
  const commands = commandsOf(100, () => ["eval", slowCode(0), "0"]);
  expect(apply(new CommandWorld(), { commands }).replies).not.toContain(exhausted);
});

it("does not split a pipeline of ordinary scripts", () => {
  const unused = "if a then a = {1, 'text', f(a)} end ".repeat(1_000);
  const commands = commandsOf(5, (at) => ["eval_ro", `do return ${at} end ${unused}`, "0"]);
  expect(apply(new CommandWorld(), { commands, isPipeline: true }).next).toBeUndefined();
});

it("refuses to restore many libraries that compile slowly", () => {
  const codes = Array.from({ length: 6 }, (_, at) => utf8(libraryOf(at, slowCode(at))));
  const args = [utf8("restore"), dumpOf(libraryBytes(codes), 10)];
  const commands = [{ databaseIndex: 0, name: "function", args }];
  expect(apply(new CommandWorld(), { commands }).replies).toMatchObject([
    { message: "ERR loading the libraries takes too many steps; restore fewer at once" },
  ]);
});

it.each([
  ["one library with a large state", 1, 1_000, 3_000],
  ["more libraries than stay cached", 20, 20, 300],
])("bounds the calls of %s, alike on cold and warm members", (_, count, callsMin, callsMax) => {
  const world = new CommandWorld();
  for (let id = 0; id < count; id++) {
    world.run("FUNCTION", "LOAD", libraryOf(id, largeState));
  }
  const engine = new LuaEngine();
  const countCalls = (transaction: DataTransaction): number => {
    const execution = new Execution(
      new KeySpace(transaction, transaction),
      world.nowMs,
      1,
      scriptRuntimeWith(engine),
    );
    let calls = 0;
    for (; execution.hasTime && calls < callsMax; calls++) {
      expect(execution.run(0, "fcall", [utf8(`f${calls % count}`), utf8("0")])).toBe(1);
    }
    return calls;
  };
  const coldCalls = world.store.transact(countCalls);
  expect(coldCalls).toBeGreaterThan(callsMin);
  expect(coldCalls).toBeLessThan(callsMax);
  expect(world.store.transact(countCalls)).toBe(coldCalls);
});
