// import --redis from what operators have at hand: a user that only reads, a replica, the folder of
// an append-only file.

import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { RedisServerKeys } from "../../../src/ctl/transfer/redis/redis-source.ts";
import type { Answer } from "../../protocols/redis/compare/answers.ts";
import { isRedisInstalled, RedisServer } from "../../protocols/redis/compare/redis-server.ts";
import { control, type Outcome } from "../../support/control.ts";
import { freePorts } from "../../support/ports.ts";

const reader = "ACL SETUSER reader on >secret +@read +@connection +info";

function tryImport(...args: string[]): Promise<Outcome> {
  return control(["import", "--redis", "--dry-run", ...args]);
}

function urlOf({ port }: RedisServer, login = ""): string {
  return `redis://${login}127.0.0.1:${port}`;
}

function refused(exit: number, pattern: RegExp): Outcome {
  return { exit, out: "", err: expect.stringMatching(pattern) as string };
}

async function directoryOf(server: RedisServer): Promise<string> {
  return String((await run(server, "CONFIG GET dir"))[1]).slice(1);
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
  it("names the permissions that it lacks to be sure of a whole copy", async () => {
    await using server = await RedisServer.start();
    await run(server, `${reader} -info ~*`, "SET a 1 EX 1000", "SELECT 15", "SET b 2");
    const url = urlOf(server, "reader:secret@");
    expect(await tryImport(url)).toEqual(refused(1, /\nHint: give the user \+info/));
    expect(await tryImport("--allow-stale", url)).toEqual(refused(1, /user \+function\|dump/));
    expect(await tryImport("--allow-stale", "--skip-unsupported", url)).toEqual({
      exit: 0,
      out: "2 keys would be imported\n",
      err: "",
    });
  });

  it("refuses a server that is written to while it is read, but not one that saves", async () => {
    await using server = await RedisServer.start();
    await run(server, "SET a 1");
    const during = (line: string): void => {
      const spy = vi.spyOn(RedisServerKeys.prototype, "databases");
      spy.mockImplementationOnce(() => run(server, line).then(() => new Map([[0, 1]])));
      onTestFinished(() => spy.mockRestore());
    };
    during("SET b 2");
    expect(await tryImport(urlOf(server))).toEqual(
      refused(1, /is written to while it is read\nHint: stop its writers.*--allow-stale/),
    );
    during("SET b 3");
    expect((await tryImport("--allow-stale", urlOf(server))).exit).toBe(0);
    during("SAVE");
    expect((await tryImport(urlOf(server))).exit).toBe(0);
  });

  it("fails if it cannot tell which databases there are", async () => {
    await using server = await RedisServer.start();
    await run(server, `${reader} -select +function|dump ~*`, "SET a 1");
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
      const args = ["--prefix=a", urlOf(replica, login)];
      expect((await tryImport("--allow-shard", ...args)).out).toBe("1 keys would be imported\n");
    }
    expect((await tryImport(urlOf(replica))).out).toBe("1 keys would be imported\n");
    expect(await tryImport(urlOf(replica, "reader:secret@"))).toEqual(
      refused(1, /\nHint: give the user \+cluster\|slots/),
    );
  });

  it("refuses a replica that has lost its master", async () => {
    const [port] = await freePorts(1);
    await using replica = await RedisServer.start("--replicaof", "127.0.0.1", String(port));
    expect(await tryImport(urlOf(replica))).toEqual(
      refused(1, /without a link to its master\nHint: import from the master; --allow-stale/),
    );
    expect((await tryImport("--allow-stale", urlOf(replica))).exit).toBe(0);
  });

  it("refuses each file of an append-only folder, and not a saved one", async () => {
    await using server = await RedisServer.start("--appendonly", "yes", "--appendfsync", "always");
    await run(server, "SET a 1", "SAVE");
    const saved = join(await directoryOf(server), "dump.rdb");
    const folder = join(saved, "../appendonlydir");
    const [base = "", ...others] = readdirSync(folder)
      .sort()
      .map((name) => join(folder, name));
    expect(await tryImport(base)).toEqual(
      refused(1, /is the base of an append-only file.*\n.*SAVE/),
    );
    expect((await tryImport("--allow-stale", base)).out).toBe("0 keys would be imported\n");
    expect(others).toHaveLength(2);
    for (const path of [folder, ...others]) {
      expect(await tryImport(path)).toEqual(refused(3, /\nHint: .*SAVE/));
    }
    expect(await tryImport(saved)).toEqual({ exit: 0, out: "1 keys would be imported\n", err: "" });
    writeFileSync(saved, "");
    expect(await tryImport(saved)).toEqual(refused(3, /is empty\nHint: /));
  });

  it("refuses the file of one node of a Redis Cluster", async () => {
    await using server = await RedisServer.start();
    const file = join(await directoryOf(server), "shard.rdb");
    // From Redis 7.4 on, the number of each slot stands before its keys.
    const keys = "\u00f4\u0007\u0001\0\0\u0001k\u0001v";
    writeFileSync(file, `REDIS0012${keys}\u00ff${"\0".repeat(8)}`, "latin1");
    expect(await tryImport(file)).toEqual(
      refused(1, /one node of a Redis Cluster\n.*--allow-shard/),
    );
    expect((await tryImport("--allow-shard", file)).out).toBe("1 keys would be imported\n");
  });
});
