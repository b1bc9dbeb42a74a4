// Strings beyond 64 MiB, which are used part by part: mostly bitmaps.

import { expect, it, onTestFinished, vi } from "vitest";
import { nobody, SeededRng } from "../../../../src/base/index.ts";
import type { QuorateNode } from "../../../../src/node/index.ts";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { Collection } from "../../../../src/state/keyspace/collections/collection.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, type Plain, plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const lastBit = 2 ** 32 - 1;

function logged(world: CommandWorld, ...lines: readonly string[]): Plain {
  return plain(apply(world, { commands: lines.map(commandOf) }).replies);
}

it.each([
  `SETBIT k ${lastBit} 1`,
  `BITFIELD k SET u8 ${lastBit - 7} 1`,
  `SETRANGE k ${2 ** 29 - 1} x`,
])("%s makes one of 512 MiB", (line) => {
  const world = new CommandWorld();
  logged(world, line);
  expect(world.run("STRLEN k")).toBe(2 ** 29);
  expect(world.run("APPEND k x")).toMatch(/^ERR string exceeds/);
});

it("refuses what would use one as a whole, and keeps it", () => {
  const world = new CommandWorld();
  world.run(`SETBIT k ${lastBit} 1`);
  const reads = ["GET k", "MGET k", "GETRANGE k 0 -1", "DUMP k", "PFCOUNT k", "LCS k k"];
  reads.forEach((line) => expect(world.reply(line), line).toBe(tooLarge));
  for (const line of [...reads, "GETDEL k", "SET k v GET", "INCR k", "BITOP NOT k k"]) {
    expect(logged(world, line), line).toEqual([tooLarge.message]);
  }
  const kept = logged(world, "EXPIRE k 99", "RENAME k a", "COPY a b", "GETRANGE b -1 -1", "TTL b");
  expect(kept).toEqual([1, "OK", 1, "\x01", 99]);
});

it("does not read a dense one for a command that it would refuse", () => {
  const world = new CommandWorld();
  world.run("SETRANGE", "k", 1, new Uint8Array(2 ** 26).fill(1));
  world.run("SETBIT few 15 1");
  const rows = vi.spyOn(Collection.prototype, "rows");
  onTestFinished(() => rows.mockRestore());
  for (const line of ["COPY k c", "BITOP OR c few k", "BITCOUNT k"]) {
    expect(logged(world, line), line).toEqual([tooLarge.message]);
  }
  expect(rows).not.toHaveBeenCalled();
  expect(logged(world, "BITPOS k 1", "BITOP AND c k few", "BITCOUNT c")).toEqual([
    15,
    2 ** 26 + 1,
    1,
  ]);
});

it.each([
  ["DIFF", [1, 0, 0]],
  ["DIFF1", [0, 0, 1]],
  ["ANDOR", [0, 1, 0]],
  ["ONE", [1, 0, 1]],
])("combines sparse bitmaps by %s", (operator, expected) => {
  const world = new CommandWorld();
  const bits = [5, 2 ** 30, lastBit];
  bits.slice(0, 2).forEach((bit) => world.run(`SETBIT a ${bit} 1`));
  bits.slice(1).forEach((bit) => world.run(`SETBIT b ${bit} 1`));
  const reads = bits.map((bit) => `GETBIT a ${bit}`);
  expect(logged(world, `BITOP ${operator} a a b`, ...reads)).toEqual([2 ** 29, ...expected]);
});

it("counts the names of the sources of BITOP for each piece", () => {
  const world = new CommandWorld();
  world.run("SETRANGE", "k", 2 ** 27, new Uint8Array(1_000_000));
  expect(logged(world, `BITOP OR k k ${"x".repeat(1_000_000)}`)).toEqual([tooLarge.message]);
});

it("counts, searches, copies and combines sparse bitmaps", () => {
  const rng = new SeededRng(chosenSeed());
  const pick = <T>(all: readonly T[]): T => all[rng.below(all.length)] as T;
  const world = new CommandWorld();
  const edges = [0, 2 ** 14, 2 ** 24, 2 ** 29, 2 ** 31, lastBit];
  const near = (): number => Math.max(0, Math.min(lastBit, pick(edges) + rng.below(41) - 20));
  const model = { a: [lastBit], b: [2 ** 30], short: [6] };
  logged(world, `SETBIT a ${lastBit} 1`, `SETBIT b ${2 ** 30} 1`, "SETBIT short 6 1");
  const holderCounts = { AND: [2], OR: [1, 2], XOR: [1] };
  for (let round = 0; round < 300; round++) {
    const [key, other] = rng.below(2) === 0 ? (["a", "b"] as const) : (["b", "a"] as const);
    const bit = near();
    const changes = [`SETBIT ${other} ${bit} 1`];
    model[other] = [...new Set([...model[other], bit])];
    const operator = pick(["OR", "XOR", "OR", "XOR", "AND", "COPY"] as const);
    if (operator === "COPY") {
      changes.push(`COPY ${other} ${key} REPLACE`);
      model[key] = model[other];
    } else {
      const first = pick([key, key, key, "short"] as const);
      changes.push(`BITOP ${operator} ${key} ${first} ${other}`);
      const all = [...model[first], ...model[other]];
      model[key] = [...new Set(all)].filter((one) =>
        holderCounts[operator].includes(all.filter((each) => each === one).length),
      );
    }
    const [from, to] = [near(), near()].sort((a, b) => a - b) as [number, number];
    const within = model[key].filter((one) => one >= from && one <= to).sort((a, b) => a - b);
    const reads = [
      `BITCOUNT ${key}`,
      `BITCOUNT ${key} ${from} ${to} BIT`,
      `BITPOS ${key} 1 ${from} ${to} BIT`,
    ];
    const expected = [model[key].length, within.length, within[0] ?? -1];
    expect((logged(world, ...changes, ...reads) as Plain[]).slice(2)).toEqual(expected);
    expect(reads.map((line) => world.run(line))).toEqual(expected);
  }
});

it.each([
  ["BITCOUNT ones 5 -7 BIT", 40_000_000 - 11],
  ["BITPOS ones 0", 40_000_000],
  ["BITPOS ones 0 0 -1", -1],
  ["BITPOS zeros 1", lastBit],
])("answers %s in chunks", async (line, expected) => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const fill = (key: string, byte: number): string =>
    `EVAL redis.call('append','${key}',string.char(${byte}):rep(1e3):rep(5e3)) 0`;
  await redis.run(leader, line.includes("ones") ? fill("ones", 255) : fill("zeros", 0));
  await redis.run(leader, `SETBIT zeros ${lastBit} 1`);
  const inSteps = vi.spyOn((leader.node as QuorateNode).dataReads, "readInChunks");
  const replies = await redis.on(leader, (data) => {
    data.options.elementsAtOnceMax = 100;
    return data.commands.run(nobody, [commandOf(line)]);
  });
  expect(replies).toEqual([expected]);
  expect(inSteps).toHaveBeenCalledOnce();
});
