import { expect, it } from "vitest";
import { utf8 } from "../../src/base/index.ts";
import { removeInSteps, type Run } from "../../src/redis/removals-in-steps.ts";
import { ErrorReply, type Reply } from "../../src/redis/reply.ts";
import { CommandWorld, plain } from "./command-world.ts";
import { commandOf } from "./redis-cluster.ts";

const members = Array.from({ length: 20 }, (_, at) => `${String(at).padStart(2, "0")}`);
const refusal = new ErrorReply("ERR refused");

function filled(): CommandWorld {
  const world = new CommandWorld();
  world.run("ZADD", "k", ...members.flatMap((member) => [Number(member), member]));
  world.run("ZADD", "same", ...members.flatMap((member) => [1, member]));
  world.run("RPUSH", "l", ...members);
  return world;
}

function contentOf(world: CommandWorld): unknown {
  return ["ZRANGE k 0 -1", "ZRANGE same 0 -1", "LRANGE l 0 -1"].map((line) => world.run(line));
}

/** `beforeStep` is told of each command. */
function inSteps(
  world: CommandWorld,
  line: string,
  beforeStep?: (name: string) => void,
  mayLimit = false,
): Promise<Reply> {
  const run: Run = async (name, ...args) => {
    beforeStep?.(name);
    const bytes = args.map((arg) => (typeof arg === "number" ? utf8(String(arg)) : arg));
    return world.execute(0, name, bytes);
  };
  return removeInSteps(run, commandOf(line), refusal, 5, mayLimit);
}

it.each([
  ["ZREMRANGEBYSCORE k 3 (17", 14],
  ["ZREMRANGEBYSCORE k -inf +inf", 20],
  ["ZREMRANGEBYSCORE same 1 1", 20],
  ["ZREMRANGEBYLEX same [03 (17", 14],
  ["ZREMRANGEBYRANK k 0 -4", 17],
  ["ZREMRANGEBYRANK k 9 -1", 11],
  ["ZREMRANGEBYRANK k 1 15", "ERR refused"],
  ["LTRIM l 3 16", "OK"],
  ["LTRIM l -8 100", "OK"],
  ["LTRIM l -8 -1", "OK"],
  ["LTRIM l 12 -1", "OK"],
  ["LTRIM l 1 0", "OK"],
  ["LTRIM l -8 15", "ERR refused"],
])("does %s in small steps as in one", async (line, expected) => {
  const [stepped, whole] = [filled(), filled()];
  let steps = 0;
  const reply = await inSteps(stepped, line, () => steps++);
  expect(plain(reply)).toEqual(expected);
  if (reply !== refusal) {
    expect(whole.run(line)).toEqual(expected);
    expect(steps).toBeGreaterThan(2);
  }
  expect(contentOf(stepped)).toEqual(contentOf(whole));
});

it.each(["same 1 1", "same -inf (2", "k (2 17", "k 3 16"])(
  "limits the steps for %s",
  async (range) => {
    const [stepped, whole] = [filled(), filled()];
    const line = `ZREMRANGEBYSCORE ${range}`;
    const sizes: unknown[] = [];
    const noteSize = () => sizes.push(stepped.run(`ZCARD ${range.split(" ")[0]}`));
    expect(await inSteps(stepped, line, noteSize, true)).toBe(whole.run(line));
    expect(sizes.slice(0, 3)).toEqual([20, 15, 10]);
    expect(contentOf(stepped)).toEqual(contentOf(whole));
  },
);

const bounds = [0, 1, 3, 16, 19, 100, -1, -2, -4, -17, -20, -100];
const lines = [
  ...bounds.flatMap((start) =>
    bounds.flatMap((stop) => [`LTRIM l ${start} ${stop}`, `ZREMRANGEBYRANK k ${start} ${stop}`]),
  ),
  ...["ZREMRANGEBYSCORE k 3 (17", "ZREMRANGEBYLEX same [03 (17"],
];

it.each([1, 2])("leaves what %i clients at once would leave one after the other", async (count) => {
  let refused = 0;
  for (const line of lines) {
    const [stepped, whole] = [filled(), filled()];
    const replies = await Promise.all(Array.from({ length: count }, () => inSteps(stepped, line)));
    const done = replies.filter((reply) => reply !== refusal).map(plain);
    refused += count - done.length;
    const expected = done.map(() => whole.run(line));
    const sumOf = (all: readonly unknown[]) =>
      all.reduce((sum, each) => (typeof each === "number" ? Number(sum) + each : each), 0);
    expect([sumOf(done), contentOf(stepped)], line).toEqual([sumOf(expected), contentOf(whole)]);
  }
  expect(refused / count).toBeLessThan(lines.length / 2);
});

it("keeps what LTRIM is to keep while others take elements", async () => {
  const world = filled();
  await inSteps(world, "LTRIM l 0 3", (name) => name === "ltrim" && world.run("RPOP l"));
  expect(world.run("LRANGE l 0 -1")).toEqual(members.slice(0, 4));
});

it("tells the error of a step", async () => {
  const world = filled();
  const reply = await inSteps(
    world,
    "LTRIM l 12 -1",
    (name) => name === "ltrim" && world.run("SET l text"),
  );
  expect(String(plain(reply))).toMatch(/^WRONGTYPE/);
});
