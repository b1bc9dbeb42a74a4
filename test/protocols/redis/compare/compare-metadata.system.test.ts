// Key specifications, flags, categories and tips in COMMAND. Clients route and cache by them.

import { beforeAll, expect, it } from "vitest";
import { FrontEndWorld } from "../support/front-end-world.ts";
import type { Answer } from "./answers.ts";
import { Connection } from "./connection.ts";
import { isRedis70, isRedisInstalled, RedisServer } from "./redis-server.ts";

interface Metadata {
  readonly hasKeys: boolean;
  readonly isRefusedWhenFull: boolean;
  readonly categories: readonly string[];
  readonly isUncacheable: boolean;
  readonly specifications: readonly Answer[];
}

type Row = readonly (readonly Answer[])[];

/** By the names of commands and subcommands. */
async function metadataOf(port: number): Promise<Map<string, Metadata>> {
  using connection = await Connection.open(port);
  const [rows] = (await connection.run([["COMMAND"]])).answers as [Row[]];
  return new Map(
    rows
      .flatMap((row) => (row[9]?.length === 0 ? [row] : (row[9] as Row[])))
      .map(
        ([name, , flags = [], firstKey, , , categories = [], tips = [], specifications = []]) => [
          String(name).slice(1),
          {
            hasKeys: String(firstKey) !== ":0" || flags.includes("+movablekeys"),
            // FUNCTION looks at the quota by itself.
            isRefusedWhenFull: flags.includes("+denyoom") && !String(name).startsWith("$function"),
            categories: categories.map(String).sort(),
            isUncacheable: tips.includes("$nondeterministic_output"),
            // Without the notes that Redis has for some.
            specifications: specifications.map((each) => each.slice(-6)),
          },
        ],
      ),
  );
}

let here: Map<string, Metadata>;

beforeAll(async () => {
  await using world = await FrontEndWorld.open();
  here = await metadataOf(world.port);
  // It is refused, whatever its keys.
  here.delete("migrate");
});

it("has specifications for exactly the commands with keys", () => {
  for (const [name, { hasKeys, specifications }] of here) {
    expect(specifications.length > 0, name).toBe(hasKeys);
  }
});

it("has an empty set for no subcommands in RESP3, as Redis does", async () => {
  await using world = await FrontEndWorld.open();
  using connection = await Connection.open(world.port);
  const lines = ["HELLO 3", "COMMAND INFO get object|encoding"].map((line) => line.split(" "));
  const [, rows] = (await connection.run(lines)).answers as [Answer, Row[]];
  expect(rows.map((row) => row[9])).toEqual([["~"], ["~"]]);
});

it("has categories for every command, so that none slips through a rule such as -@admin", () => {
  const isCategorized = ({ categories }: Metadata) =>
    categories.includes("+@fast") !== categories.includes("+@slow");
  expect([...here].filter(([, each]) => !isCategorized(each)).map(([name]) => name)).toEqual([]);
});

it("reports for each subcommand its own flags", async () => {
  await using world = await FrontEndWorld.open();
  using connection = await Connection.open(world.port);
  const names = ["acl|setuser", "acl|whoami", "function|load", "function|list"];
  const [rows] = (await connection.run([["COMMAND", "INFO", ...names]])).answers as [Row[]];
  const shown = rows.map(([, , flags = []]) =>
    flags.filter((flag) => flag === "+admin" || flag === "+write"),
  );
  expect(shown).toEqual([["+admin"], [], ["+write"], []]);
});

it("keeps clients from caching the time that a key or field has left", () => {
  const names = ["get", "ttl", "pttl", "httl", "hpttl"];
  expect(names.filter((name) => here.get(name)?.isUncacheable === false)).toEqual(["get"]);
});

it.skipIf(!isRedisInstalled())("tells what redis-server tells", async () => {
  await using server = await RedisServer.start();
  const there = await metadataOf(server.port);
  // PFCOUNT only reads here. Redis 7.0 has other flags for SINTERSTORE and WAIT; 7.4 lets HTTL be
  // cached.
  const differing = isRedis70 ? ["pfcount", "sinterstore", "wait"] : ["pfcount", "httl", "hpttl"];
  const names = [...here.keys()].filter((name) => there.has(name) && !differing.includes(name));
  expect(names.length).toBeGreaterThan(300);
  for (const name of names) {
    expect.soft(here.get(name), name).toEqual(there.get(name));
  }
});
