// How Redis data is displayed for inspection.

import { expect, it } from "vitest";
import { fromUtf8, nobody, utf8 } from "../../../src/base/index.ts";
import { Inspection } from "../../../src/protocols/redis/index.ts";
import { MemoryExecutor } from "./support/memory-executor.ts";

async function world(...lines: readonly string[]): Promise<Inspection> {
  const data = new MemoryExecutor();
  for (const line of lines) {
    const [name = "", ...args] = line.split(" ");
    await data.commands.run(nobody, [{ databaseIndex: 0, name, args: args.map(utf8) }]);
  }
  return new Inspection(data);
}

it("each type is shown as what it is", async () => {
  const inspection = await world(
    "set text hello",
    "hset hash name Ada plan pro",
    "rpush list a b",
    "sadd set one",
    "zadd sorted 2.5 b 1 a",
    "xadd stream 1-1 type login",
    "xadd stream 2-1 type logout user 7",
    'json.set document $ {"a":[1]}',
    "bf.insert filter nonscaling items a b",
  );
  const shown = async (key: string): Promise<unknown> => {
    const value = await inspection.value(nobody, 0, utf8(key), "");
    return (
      value && [value.type, value.size, ...value.rows.map((row) => row.map(fromUtf8).join(" "))]
    );
  };
  expect(await shown("text")).toEqual(["string", 5, "hello"]);
  expect(await shown("hash")).toEqual(["hash", 2, "name Ada", "plan pro"]);
  expect(await shown("list")).toEqual(["list", 2, "a", "b"]);
  expect(await shown("set")).toEqual(["set", 1, "one"]);
  expect(await shown("sorted")).toEqual(["zset", 2, "a 1", "b 2.5"]);
  expect(await shown("stream")).toEqual(["stream", 2, "2-1 type logout user 7", "1-1 type login"]);
  expect(await shown("document")).toEqual(["ReJSON-RL", 9, '{"a":[1]}']);
  expect(await shown("filter")).toEqual([
    "MBbloom--",
    2,
    "Capacity 100",
    "Size 216",
    "Number of filters 1",
    "Number of items inserted 2",
    "Expansion rate none",
  ]);
  expect(await shown("nothing")).toBeUndefined();
});

it("what is long comes in parts that miss and repeat nothing", async () => {
  const names = Array.from({ length: 250 }, (_, at) => `e${at}`);
  const inspection = await world(
    `rpush list ${names.join(" ")}`,
    `sadd set ${names.join(" ")}`,
    `zadd zset ${names.map((name, at) => `${at} ${name}`).join(" ")}`,
    ...names.map((name, at) => `xadd stream ${at + 1}-0 name ${name}`),
  );
  for (const key of ["list", "set", "zset", "stream"]) {
    const seen: string[] = [];
    let next: string | undefined = "";
    while (next !== undefined) {
      const value = await inspection.value(nobody, 0, utf8(key), next);
      seen.push(
        ...(value?.rows ?? []).map((row) => fromUtf8(row.at(key === "zset" ? 0 : -1) ?? utf8(""))),
      );
      next = value?.next;
    }
    expect([key, seen.length, new Set(seen).size]).toEqual([key, 250, 250]);
  }
});

it("keys are found by a pattern, with type and time", async () => {
  const inspection = await world("set a:1 x", "set b:1 x PX 60000", "hset a:2 f v");
  const { keys, next } = await inspection.keys(nobody, 0, "a:*", "");
  expect(next).toBeUndefined();
  expect(keys.map(({ name, type }) => `${fromUtf8(name)} ${type}`).sort()).toEqual([
    "a:1 string",
    "a:2 hash",
  ]);
  const [timed] = (await inspection.keys(nobody, 0, "b:*", "")).keys;
  expect(timed?.expiresInMs).toBeGreaterThan(0);
  expect((await inspection.databases(nobody)).slice(0, 2)).toEqual([3, 0]);
});
