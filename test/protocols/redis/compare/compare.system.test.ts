// Random commands have the same answers here and on Debian's redis-server. `npm run compare:redis`
// goes on for longer.

import { expect, it, onTestFinished } from "vitest";
import { SeededRng } from "../../../../src/base/index.ts";
import { startTestCluster } from "../../../../src/testing/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { CommandWorld } from "../support/command-world.ts";
import type { Answer } from "./answers.ts";
import { answerHere, compareSequence, describeDifference } from "./compare.ts";
import { Connection } from "./connection.ts";
import { compareDumps } from "./dumps.ts";
import { drawLuaCall, scriptOf } from "./lua-calls.ts";
import { compareOnMembers } from "./on-members.ts";
import { isRedisInstalled, RedisServer } from "./redis-server.ts";

const durationMs = 8000;
const isInstalled = isRedisInstalled();
if (!isInstalled) {
  process.stdout.write("redis-server is not installed: nothing to compare with\n");
}

it.skipIf(!isInstalled)("answers as redis-server does", async () => {
  await using server = await RedisServer.start();
  const seed = chosenSeed();
  const untilMs = performance.now() + durationMs;
  let sequences = 0;
  for (; performance.now() < untilMs; sequences++) {
    const found = await compareSequence(server, seed + sequences);
    expect(found && `seed ${seed + sequences}\n${describeDifference(found)}`).toBe(undefined);
  }
  process.stdout.write(`compared ${sequences} sequences of commands, from seed ${seed} on\n`);
  expect(sequences).toBeGreaterThan(0);
});

it.skipIf(!isInstalled)("answers so on any member, in transactions and in scripts", async () => {
  await using server = await RedisServer.start();
  await using cluster = await startTestCluster(3, { electionTimeoutMs: 3_000 });
  const members = await Promise.all(
    cluster.clientUrls.map((url) => Connection.open(Number(new URL(url).port))),
  );
  onTestFinished(() => members.forEach((member) => member[Symbol.dispose]()));
  const untilMs = performance.now() + durationMs;
  let seed = chosenSeed();
  process.stdout.write(`comparing on members from seed ${seed} on\n`);
  do {
    expect(await compareOnMembers(server, members, seed), `seed ${seed}`).toBe(undefined);
    seed++;
  } while (performance.now() < untilMs);
});

it.skipIf(!isInstalled)("has the libraries for scripts that redis-server has", async () => {
  await using server = await RedisServer.start();
  const seed = chosenSeed();
  const rng = new SeededRng(seed);
  const world = new CommandWorld();
  for (let round = 0; round < 100; round++) {
    const calls = Array.from({ length: 200 }, () => drawLuaCall(rng));
    const line = ["EVAL_RO", scriptOf(calls), "0"];
    const [expected] = (await server.run([line])).answers as [Answer];
    expect(expected).toHaveLength(calls.length);
    const named = (answer: Answer) => calls.map((call, at) => `${call}: ${String(answer[at])}`);
    expect(named(answerHere(world, line, 2)), `seed ${seed}`).toEqual(named(expected));
  }
});

it.skipIf(!isInstalled)("reads what redis-server dumps, and the other way round", async () => {
  await using server = await RedisServer.start();
  expect(await compareDumps(server)).toEqual([]);
});
