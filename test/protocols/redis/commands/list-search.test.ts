// Searches in a large list load little, and answer and count the same whatever is in memory.

import { expect, it } from "vitest";
import { Replica } from "../replicas/replica.ts";
import { SeededRng } from "../../../../src/base/index.ts";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { textOf } from "../support/reply-text.ts";
import { inScript } from "../replicas/workload.ts";

const elements = (length: number): string[] => Array.from({ length }, (_, at) => `job:${at}`);

const tiny = { pageBytesMax: 512 };

function filled(size: number, replica = new Replica()): Replica {
  replica.apply(["RPUSH", "l", ...elements(size)]);
  return replica;
}

function restart({ disk }: Replica): void {
  disk.checkpoint();
  disk.reopen();
}

it("loads little for an early match, and a whole list in few rounds", () => {
  const replica = filled(20_000);
  restart(replica);
  const loadsOf = (element: string) =>
    replica.disk.loadsOf(() => replica.apply(["LPOS", "l", element]));
  expect(loadsOf("job:3").blocks).toBeLessThan(6);
  const whole = loadsOf("none");
  expect(whole.blocks).toBeGreaterThan(80);
  expect(whole.rounds).toBeLessThan(25);
});

it("finds an element again whose replacement was searched, and then rolled back", () => {
  const replica = filled(5_000);
  const search = ["LPOS", "l", "job:3000"];
  const script = inScript([["LSET", "l", "3000", "other"], search, search]);
  expect(replica.apply(script, { records: 6_000 }).reply).toBe(textOf(tooLarge));
  expect(replica.apply(search).reply).toBe(textOf(3_000));
});

it.each(["records", "steps"] as const)("refuses a search beyond the bound on %s", (unit) => {
  const replica = filled(5_000);
  const search = ["LPOS", "l", "job:4000"];
  const enough = replica.apply(search)[unit];
  for (const bound of [enough >> 1, enough - 1]) {
    expect(replica.apply(search, { [unit]: bound }).reply).toBe(textOf(tooLarge));
  }
  expect(replica.apply(search, { [unit]: enough }).reply).toBe(textOf(4_000));
});

it("answers and counts as a member that has nothing in memory", () => {
  const rng = new SeededRng(chosenSeed());
  const [warm, cold] = [tiny, {}].map((config) => filled(600, new Replica(config))) as [
    Replica,
    Replica,
  ];
  const any = (...choices: (string | number)[]): string => `${choices[rng.below(choices.length)]}`;
  for (let round = 0; round < 400; round++) {
    const element = any(`job:${rng.below(600)}`, `new:${rng.below(6)}`, "");
    const options = `RANK ${any(1, -1, 2, -3)} COUNT ${rng.below(3)} MAXLEN ${rng.below(900)}`;
    const line = any(
      `LPOS l ${element} ${options}`,
      `LREM l ${any(0, 1, -1, 2)} ${element}`,
      `LINSERT l ${any("BEFORE", "AFTER")} job:${rng.below(600)} ${element}`,
      `LSET l ${rng.below(400)} ${element}`,
      `LMOVE l l ${any("LEFT RIGHT", "RIGHT LEFT")}`,
    ).split(" ");
    restart(cold);
    cold.isLoadingAtOnce = rng.below(2) === 0;
    const applied = warm.apply(line);
    expect(cold.apply(line), line.join(" ")).toEqual(applied);
  }
  expect(cold.hash).toEqual(warm.hash);
}, 60_000);
