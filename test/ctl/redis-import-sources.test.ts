// import --redis from what operators have at hand: a user that only reads, a replica, the folder of
// an append-only file.

import { join } from "node:path";
import { describe, expect, it } from "vitest";
import type { Answer } from "../redis/compare/answers.ts";
import { isRedisInstalled, RedisServer } from "../redis/compare/redis-server.ts";
import { control, type Outcome } from "../support/control.ts";
import { freePorts } from "../support/ports.ts";

const reader = "ACL SETUSER reader on >secret +@read +@connection";

function tryImport(...args: string[]): Promise<Outcome> {
  return control(["import", "--redis", "--dry-run", ...args]);
}

function urlOf({ port }: RedisServer, login = ""): string {
  return `redis://${login}127.0.0.1:${port}`;
}

/** The last answer. */
async function run(server: RedisServer, ...lines: string[]): Promise<Answer> {
  const { answers } = await server.run(lines.map((line) => line.split(" ")));
  return answers.at(-1) as Answer;
}

function startClusterNode(busPort: number | undefined): Promise<RedisServer> {
  const flags = `--cluster-enabled yes --cluster-port ${busPort} --repl-diskless-sync-delay 0`;
  return RedisServer.start(...flags.split(" "));
}

describe.skipIf(!isRedisInstalled())("import --redis", () => {
  it("needs no right to INFO, TIME or FUNCTION", async () => {
    await using server = await RedisServer.start();
    await run(server, `${reader} ~*`, "SET a 1 EX 1000", "SELECT 15", "SET b 2");
    expect(await tryImport(urlOf(server, "reader:secret@"))).toEqual({
      exit: 0,
      out: "2 keys would be imported\n",
      err: expect.stringMatching(/^Warning: libraries of functions are left out: NOPERM .*\n$/),
    });
  });

  it("fails if it cannot tell which databases there are", async () => {
    await using server = await RedisServer.start();
    await run(server, `${reader} -select ~*`, "SET a 1");
    const { exit, err } = await tryImport(urlOf(server, "reader:secret@"));
    expect(exit).toBe(1);
    expect(err).toMatch(/^Error: .* NOPERM .*'select'/m);
  });

  it("reads only what has the prefix", async () => {
    await using server = await RedisServer.start();
    await run(server, `${reader} ~mine:*`, "SET mine:a 1", "SET other 2");
    const url = urlOf(server, "reader:secret@").replace("redis:", "valkey:");
    expect(await tryImport("--prefix=mine:", url)).toEqual({
      exit: 0,
      out: "1 keys would be imported\n",
      err: "",
    });
  });

  it("takes the libraries with an empty prefix, which chooses all keys", async () => {
    await using server = await RedisServer.start();
    const library = "#!lua name=l\nredis.register_function('f', function() end)";
    await server.run([["FUNCTION", "LOAD", library]]);
    expect((await tryImport("--prefix=", urlOf(server))).out).toContain("and 1 library");
  });

  it("reads a replica in a Redis Cluster", async () => {
    const busPorts = await freePorts(2);
    await using master = await startClusterNode(busPorts[0]);
    await using replica = await startClusterNode(busPorts[1]);
    const id = String(await run(master, "CLUSTER ADDSLOTSRANGE 0 16383", "CLUSTER MYID")).slice(1);
    await run(replica, `${reader} ~*`, `CLUSTER MEET 127.0.0.1 ${master.port} ${busPorts[0]}`);
    await expect.poll(() => run(replica, `CLUSTER REPLICATE ${id}`)).toBe("+OK");
    await expect.poll(() => run(master, "SET a 1")).toBe("+OK");
    await expect.poll(() => run(replica, "READONLY", "GET a")).toBe("$1");
    for (const login of ["", "reader:secret@"]) {
      expect(await tryImport(urlOf(replica, login))).toEqual({
        exit: 0,
        out: "1 keys would be imported\n",
        err: expect.stringContaining("is one node of a Redis Cluster"),
      });
    }
  });

  it("warns of a replica that has lost its master", async () => {
    const [port] = await freePorts(1);
    await using replica = await RedisServer.start("--replicaof", "127.0.0.1", String(port));
    expect((await tryImport(urlOf(replica))).err).toContain("has no link to its master");
  });

  it("warns of the base of an append-only file, and not of a saved one", async () => {
    await using server = await RedisServer.start("--appendonly", "yes");
    const directory = String((await run(server, "SET a 1", "SAVE", "CONFIG GET dir"))[1]).slice(1);
    expect(await tryImport(join(directory, "appendonlydir/appendonly.aof.1.base.rdb"))).toEqual({
      exit: 0,
      out: "0 keys would be imported\n",
      err: expect.stringContaining("is the base of an append-only file"),
    });
    expect((await tryImport(join(directory, "dump.rdb"))).err).toBe("");
  });
});
