import { expect, it } from "vitest";
import { fromUtf8 } from "../../../../src/base/index.ts";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { retryInChunks, type Run } from "../../../../src/protocols/redis/executor/chunked/calls.ts";
import type { Reply } from "../../../../src/protocols/redis/resp/reply.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";

const members = Array.from({ length: 20 }, (_, at) => `${String(at).padStart(2, "0")}`);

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
): Promise<Reply> {
  const run: Run = async (name, args) => {
    beforeStep?.(name);
    return world.execute(0, name, args);
  };
  return retryInChunks(run, commandOf(line), 5);
}

it.each([
  ["ZREMRANGEBYSCORE k 3 (17", 14],
  ["ZREMRANGEBYSCORE k -inf +inf", 20],
  ["ZREMRANGEBYSCORE same 1 1", 20],
  ["ZREMRANGEBYLEX same [03 (17", 14],
  ["ZREMRANGEBYRANK k 0 -4", 17],
  ["ZREMRANGEBYRANK k 9 -1", 11],
  ["ZREMRANGEBYRANK k 1 15", tooLarge.message],
  ["LTRIM l 3 16", "OK"],
  ["LTRIM l -8 100", "OK"],
  ["LTRIM l -8 -1", "OK"],
  ["LTRIM l 12 -1", "OK"],
  ["LTRIM l 1 0", "OK"],
  ["LTRIM l -8 15", tooLarge.message],
])("does %s in small chunks as in one", async (line, expected) => {
  const [stepped, whole] = [filled(), filled()];
  let steps = 0;
  const reply = await inSteps(stepped, line, () => steps++);
  expect(plain(reply)).toEqual(expected);
  if (reply !== tooLarge) {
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
    expect(await inSteps(stepped, line, noteSize)).toBe(whole.run(line));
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
    const done = replies.filter((reply) => reply !== tooLarge).map(plain);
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

it("returns the error of a chunk", async () => {
  const world = filled();
  const reply = await inSteps(
    world,
    "LTRIM l 12 -1",
    (name) => name === "ltrim" && world.run("SET l text"),
  );
  expect(String(plain(reply))).toMatch(/^WRONGTYPE/);
});

/** Every `period`th element is "x". */
function listOf(length: number, period: number): CommandWorld {
  const world = new CommandWorld();
  world.run("RPUSH", "l", ...Array.from({ length }, (_, at) => (at % period === 0 ? "x" : at)));
  return world;
}

it.each([0, 1, -1, 5, 7, -7, 1_000, -1_000])("does LREM l %i x as in one entry", async (count) => {
  for (const length of [100, 200, 201]) {
    for (const period of [1, 3, 39, 40, 41, 199]) {
      const [stepped, whole] = [listOf(length, period), listOf(length, period)];
      const line = `LREM l ${count} x`;
      const reply = await inSteps(stepped, line);
      expect([reply, contentOf(stepped)]).toEqual([whole.run(line), contentOf(whole)]);
    }
  }
});

it.each([
  [0, "LPOP l 30"],
  [-100, "RPOP l 30"],
])("passes over nothing in LREM l %i x while others %s", async (count, popping) => {
  const world = listOf(400, 9);
  let steps = 0;
  await inSteps(world, `LREM l ${count} x`, () => steps++ > 0 && world.run(popping));
  expect(steps).toBeGreaterThan(9);
  expect([world.run("LPOS l x"), world.run("EXISTS l")]).toEqual([null, 1]);
});

/** Of 30 entries, 1 to 17 are pending for "c" and 18 for "d"; the others are acknowledged. */
function stream(): CommandWorld {
  const world = new CommandWorld();
  for (let id = 1; id <= 30; id++) {
    world.run(`XADD x ${id} f v`);
  }
  world.run("XGROUP CREATE x g 0");
  for (const reader of ["c COUNT 17", "d COUNT 1", "d NOACK"]) {
    world.run(`XREADGROUP GROUP g ${reader} STREAMS x >`);
  }
  return world;
}

it.each([
  ["XGROUP DELCONSUMER x g c", 17],
  ["XGROUP DESTROY x g", 1],
  ["XTRIM x MAXLEN 14 DELREF", 16],
  ["XTRIM x DELREF MINID = 16", 15],
  ["XTRIM x MAXLEN ~ 0 LIMIT 12 DELREF", 12],
  ["XTRIM x MAXLEN ~ 0 LIMIT 15 DELREF", 15],
  ["XTRIM x MAXLEN ~ 0 LIMIT 0 DELREF", 30],
  ["XTRIM x MAXLEN 0 ACKED", 12],
])("does %s on a stream as in one entry", async (line, count) => {
  const [stepped, whole] = [stream(), stream()];
  let steps = 0;
  expect([await inSteps(stepped, line, () => steps++), whole.run(line)]).toEqual([count, count]);
  expect(steps).toBeGreaterThan(2);
  const all = "XINFO STREAM x FULL COUNT 0";
  expect(stepped.run(all)).toEqual(whole.run(all));
});

it("removes the consumers of a group, and of no other, before it destroys the group", async () => {
  const world = stream();
  world.run("XGROUP CREATE x other 0");
  world.run("XREADGROUP GROUP other c STREAMS x >");
  members.slice(0, 7).forEach((name) => world.run(`XGROUP CREATECONSUMER x g ${name}`));
  const left: unknown[] = [];
  const sizeOf = (line: string): number => (world.run(line) as unknown[]).length;
  const note = () => left.push(sizeOf("XINFO CONSUMERS x g") + sizeOf("XPENDING x g - + 99"));
  expect(await inSteps(world, "XGROUP DESTROY x g", note)).toBe(1);
  expect(left).toEqual([27, 22, 17, 12, 7, 2, 0]);
  expect(sizeOf("XPENDING x other - + 99 c")).toBe(30);
});

it("leaves pending what is claimed while its consumer is removed", async () => {
  const world = stream();
  let steps = 0;
  const claim = () => ++steps === 2 && world.run("XCLAIM x g d 0 6");
  expect(await inSteps(world, "XGROUP DELCONSUMER x g c", claim)).toBe(16);
  expect(world.run("XPENDING x g")).toEqual([2, "6-0", "18-0", [["d", "2"]]]);
});

it.each(["XGROUP SETID x g 0", "XTRIM x MAXLEN 1"])("sends nothing for %s", async (line) => {
  expect(await inSteps(stream(), line, () => expect.unreachable())).toBe(tooLarge);
});

it("goes on with smaller chunks after one was refused", async () => {
  const world = stream();
  const limits: unknown[] = [];
  const run: Run = async (name, args) => {
    const limit = Number(fromUtf8(args.at(-1) as Uint8Array));
    limits.push(limit);

    return limit > 10 ? tooLarge : world.execute(0, name, args);
  };
  expect(await retryInChunks(run, commandOf("XTRIM x MAXLEN 5 DELREF"), 160)).toBe(25);
  expect(limits).toEqual([160, 10, 10, 10]);
});

it.each([
  "LTRIM l 12 -1",
  "LTRIM l 0 3",
  "ZREMRANGEBYRANK k 0 11",
  "ZREMRANGEBYRANK k 0 -4",
  "ZREMRANGEBYLEX same [03 (17",
])("finishes %s where its elements become too large for a chunk", async (line) => {
  const [stepped, whole] = [filled(), filled()];
  let writes = 0;
  const run: Run = async (name, args) => {
    const isRefused = name === commandOf(line).name && ++writes === 2;
    return isRefused ? tooLarge : stepped.execute(0, name, args);
  };
  expect(await retryInChunks(run, commandOf(line), 5)).toBe(whole.run(line));
  expect(contentOf(stepped)).toEqual(contentOf(whole));
  expect(writes).toBeGreaterThan(8);
});
