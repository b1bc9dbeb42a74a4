// quoratectl import --redis: what a redis-server holds is the same here afterwards, from its file
// and from itself.

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { RedisConnection } from "../../../src/ctl/transfer/redis/redis-connection.ts";
import { unreadable, writeInParts } from "../../../src/ctl/transfer/redis/redis-large-values.ts";
import { isRedisInstalled, RedisServer } from "../../protocols/redis/compare/redis-server.ts";
import {
  arrayOfRedis88,
  bitmapOfRedis812,
  fileOfRedis812,
  fileOfValkey92,
  hashOfValkey91,
  streamOfRedis86,
  streamOfRedis88,
} from "../../protocols/redis/rdb/later-dumps.ts";
import { control, type Outcome } from "../../support/control.ts";
import { ClusterProcesses } from "../../support/processes.ts";

const deadlineMs = 1_000 * Math.ceil(Date.now() / 1_000 + 3_600);

function longText(number: number): string {
  const hash = createHash("shake256", { outputLength: 900 });
  return hash.update(String(number)).digest("base64");
}

/** Every way in which Redis 7 writes values to a file. */
async function fill(redis: Redis): Promise<void> {
  const numbers = Array.from({ length: 2_000 }, (_, at) => at);
  const binary = Buffer.from(Array.from({ length: 256 }, (_, at) => at));
  const texts = ["", "12", "-70000", "3000000000", "a".repeat(5_000), "ö", binary];
  await Promise.all(texts.map((text, at) => redis.set(`string:${at}`, text)));
  await redis.set(binary, "a key of any bytes", "PXAT", deadlineMs);
  await redis.rpush("list:small", "a", -5, 70_000, "b".repeat(70), "c".repeat(3_000));
  await redis.rpush("list:large", ...numbers, "d".repeat(20_000));
  await redis.sadd("set:numbers", 1, -300, 70_000, 5_000_000_000);
  await redis.sadd("set:large", ...numbers.map((number) => `member ${number}`));
  await redis.hset("hash:small", { a: 1, b: "text" });
  await redis.hset("hash:large", Object.fromEntries(numbers.map((at) => [`field ${at}`, at])));
  await redis.zadd("zset:small", 1.5, "a", "-inf", "b", "+inf", "c", 1e-9, "d");
  await redis.zadd("zset:large", ...numbers.flatMap((number) => [number / 7, `member ${number}`]));
  await redis.pexpireat("zset:large", deadlineMs);
  // More than a command may have, and nothing that could be compressed.
  const long = numbers.slice(0, 200).map((number) => longText(number));
  await redis.zadd("huge:zset", ...long.flatMap((text, at) => [at + 0.1, text]));
  await redis.rpush("huge:list", ...long);
  await redis.sadd("huge:set", ...long);
  await redis.hset("huge:hash", Object.fromEntries(long.map((text, at) => [text, at])));
  await redis.pexpireat("huge:list", deadlineMs);
  await redis.set("huge:string", long.join(""), "PXAT", deadlineMs);
  await Promise.all(long.map((text, at) => redis.xadd("huge:stream", `1-${at + 1}`, "f", text)));
  await redis.xgroup("CREATE", "huge:stream", "group", "1-2");
  await redis.xreadgroup("GROUP", "group", "me", "COUNT", 3, "STREAMS", "huge:stream", ">");
  await redis.xdel("huge:stream", "1-200", "1-4");
  await redis.select(3);
  await redis.set("other", "database 3");
  await redis.xadd("stream", "1-1", "field", "value");
  await redis.xgroup("CREATE", "stream", "group", "0");
  await redis.xreadgroup("GROUP", "group", "me", "STREAMS", "stream", ">");
  await redis.set("behind", "the stream");
  await redis.select(0);
  await redis.call(
    "FUNCTION",
    "LOAD",
    "#!lua name=l\nredis.register_function('f', function(keys) return redis.call('GET', keys[1]) end)",
  );
}

async function read(redis: Redis, key: Buffer): Promise<unknown> {
  const sorted = (rows: readonly Buffer[]): string[] =>
    rows.map((row) => row.toString("hex")).sort();
  switch (await redis.type(key)) {
    case "string":
      return (await redis.getBuffer(key))?.toString("latin1");
    case "list":
      return (await redis.lrangeBuffer(key, 0, -1)).map((element) => element.toString("latin1"));
    case "set":
      return sorted(await redis.smembersBuffer(key));
    case "hash":
      return Object.entries(await redis.hgetall(key)).sort(([a], [b]) => (a < b ? -1 : 1));
    case "zset":
      // Servers write the same score with more digits or fewer.
      return (await redis.zrange(key, 0, -1, "WITHSCORES")).map((text, at) =>
        at % 2 === 0 ? text : Number(text.replace("inf", "Infinity")),
      );
    default:
      return [
        await redis.xrange(key, "-", "+"),
        await redis.xinfo("GROUPS", key),
        await redis.xpending(key, "group"),
      ];
  }
}

/** All that can be read, by database and key. */
async function contents(redis: Redis): Promise<Map<string, unknown>> {
  const found = new Map<string, unknown>();
  for (const database of [0, 3]) {
    await redis.select(database);
    for (const key of await redis.keysBuffer("*")) {
      const value = await read(redis, key);
      const deadline = Math.round(Number(await redis.call("PEXPIRETIME", key)) / 100);
      found.set(`${database} ${key.toString("latin1")}`, { value, deadline });
    }
  }
  await redis.select(0);
  return found;
}

/** Without a checksum. */
function fileOf(head: string, dumps: Readonly<Record<string, Buffer>>): Buffer {
  const keys = Object.entries(dumps).flatMap(([key, dumped]) => [
    dumped.subarray(0, 1),
    Buffer.of(key.length, ...Buffer.from(key)),
    dumped.subarray(1, -10),
  ]);
  return Buffer.concat([Buffer.from(head), ...keys, Buffer.of(255), Buffer.alloc(8)]);
}

const isInstalled = isRedisInstalled();
if (!isInstalled) {
  process.stdout.write("redis-server is not installed: nothing to import from\n");
}

describe.skipIf(!isInstalled)("import --redis", () => {
  const directory = mkdtempSync(join(tmpdir(), "quorate-import-"));
  const file = join(directory, "dump.rdb");
  let server: RedisServer;
  let cluster: ClusterProcesses;
  let source: Redis;
  let target: Redis;
  let expected: Map<string, unknown>;

  const importing = (...args: string[]): Promise<Outcome> =>
    control([`--endpoints=${cluster.endpoints[0]}`, "import", "--redis", ...args]);

  const largeList = async (): Promise<{ connection: RedisConnection; dumped: Uint8Array }> => {
    const port = Number(cluster.endpoints[0]?.split(":")[1]);
    const address = { name: "cluster", host: "127.0.0.1", port };
    const connection = await RedisConnection.open(address, { dialMs: 20_000, answerMs: 20_000 });
    return { connection, dumped: (await source.dumpBuffer("huge:list")) as Buffer };
  };

  const save = async (path: string): Promise<void> => {
    await source.save();
    const [, saved = ""] = (await source.config("GET", "dir")) as string[];
    copyFileSync(join(saved, "dump.rdb"), path);
  };

  beforeAll(async () => {
    [server, cluster] = await Promise.all([
      RedisServer.start(),
      ClusterProcesses.start(1, ["--max-request-bytes=131072"]),
    ]);
    source = new Redis(server.port, "127.0.0.1");
    target = new Redis(Number(cluster.endpoints[0]?.split(":")[1]), "127.0.0.1");
    await fill(source);
    expected = await contents(source);
    expect(expected.size).toBe(25);
  });

  afterAll(async () => {
    source?.disconnect();
    target?.disconnect();
    await Promise.all([server?.[Symbol.asyncDispose](), cluster?.[Symbol.asyncDispose]()]);
    rmSync(directory, { recursive: true });
  });

  it("brings over what a file has", async () => {
    // With how often keys were used, and with a key that expires before the file is read.
    await source.config("SET", "maxmemory-policy", "allkeys-lfu");
    await source.set("short", "lived", "PX", 1_000);
    const endMs = Number(await source.call("PEXPIRETIME", "short"));
    await save(file);
    await sleep(endMs + 1 - Date.now());

    const trial = await importing("--dry-run", file);
    expect(trial.out).toBe(
      "25 keys and 1 library of functions would be imported, 1 left out: they have expired\n",
    );
    expect(trial.err).toBe("");
    expect(await contents(target)).toEqual(new Map());

    const outcome = await importing(file);
    expect(outcome).toEqual({
      exit: 0,
      out: "25 keys and 1 library of functions imported, 1 left out: they have expired\n",
      err: "",
    });
    expect(await contents(target)).toEqual(expected);
    expect(await target.call("FCALL", "f", 1, "string:1")).toBe("12");
    await target.call("FUNCTION", "FLUSH");
  }, 90_000);

  it("brings over what a server has, with other names, and leaves what exists", async () => {
    await target.flushall();
    await target.set("new:1", "is here");
    const url = `redis://127.0.0.1:${server.port}`;
    const renamed = ["--prefix=string:", "--dest-prefix=new:", "--skip-existing"];
    const some = await importing(...renamed, `${url}/0`);
    expect(some).toEqual({
      exit: 0,
      out: "6 keys imported, 1 skipped: they exist already\n",
      err: "",
    });
    expect(await target.mget("new:1", "new:2")).toEqual(["is here", "-70000"]);

    await target.flushall();
    await target.rpush("string:1", "is replaced");
    expect((await importing(url)).out).toBe("25 keys and 1 library of functions imported\n");
    expect(await contents(target)).toEqual(expected);
    expect(await target.call("FCALL", "f", 1, "string:1")).toBe("12");
  });

  it("exports what it has, so that import and Redis can read it", async () => {
    const exported = join(directory, "exported.rdb");
    const exporting = (...args: string[]): Promise<Outcome> =>
      control([`--endpoints=${cluster.endpoints[0]}`, "export", "--redis", ...args]);
    expect(await exporting(`--output=${exported}`)).toEqual({
      exit: 0,
      out: `25 keys and 1 library of functions exported to ${exported}\n`,
      err: "",
    });
    // The check that comes with Redis.
    const check = spawnSync("redis-check-rdb", [exported], { encoding: "utf8" });
    expect(check.stdout).toContain("RDB looks OK!");
    await target.flushall();
    await target.call("FUNCTION", "FLUSH");
    expect((await importing(exported)).out).toBe("25 keys and 1 library of functions imported\n");
    expect(await contents(target)).toEqual(expected);

    const some = await exporting("string:", `--output=${exported}`);
    expect(some.out).toBe(`7 keys exported to ${exported}\n`);
    expect((await exporting("--rev=3")).err).toContain("--rev cannot be used with --redis");
  });

  it("leaves the old value of a key until a large one has come whole", async () => {
    const { connection, dumped } = await largeList();
    const key = Buffer.from("large");
    await target.set(key, "old");
    const value = { key, deadlineMs: 0, dumped };
    await expect(writeInParts(connection, value, false, AbortSignal.abort())).rejects.toThrow(
      "interrupted",
    );
    expect(await target.keys("large*")).toEqual(["large"]);
    expect(await target.get(key)).toBe("old");
    const goOn = new AbortController().signal;
    expect(await writeInParts(connection, value, true, goOn)).toBe("BUSYKEY");
    expect(await writeInParts(connection, value, false, goOn)).toBeUndefined();
    expect(await target.keys("large*")).toEqual(["large"]);
    expect(await target.llen(key)).toBe(200);
    connection[Symbol.dispose]();
  });

  it("stores no rest of a large value that was evicted on its way", async () => {
    const { connection, dumped } = await largeList();
    const runAll = connection.runAll.bind(connection);
    let pushes = 0;
    connection.runAll = async (commands) => {
      if (commands[0]?.[0] === "RPUSH" && ++pushes === 2) {
        await target.del(await target.keys("evicted:*"));
      }
      return runAll(commands);
    };
    const value = { key: Buffer.from("evicted"), deadlineMs: 0, dumped };
    const goOn = new AbortController().signal;
    expect(await writeInParts(connection, value, false, goOn)).toMatch(/evicted or deleted/);
    expect(await target.keys("evicted*")).toEqual([]);
    // One that expires meanwhile is no failure.
    expect(
      await writeInParts(connection, { ...value, deadlineMs: 1 }, false, goOn),
    ).toBeUndefined();
    expect(await target.keys("evicted*")).toEqual([]);
    connection[Symbol.dispose]();
  });

  it("writes nothing from a damaged file", async () => {
    await source.config("SET", "maxmemory-policy", "allkeys-lru");
    await save(file);
    await target.flushall();
    const whole = readFileSync(file);
    const flipped = Buffer.from(whole);
    flipped.write("The", flipped.indexOf("the stream"));
    const cases: [Uint8Array, string][] = [
      [whole.subarray(0, -9), "it ends too early"],
      [flipped, "its checksum is wrong: the file is damaged"],
      [
        Buffer.concat([whole, Buffer.from("*1\r\n$4\r\nPING\r\n")]),
        "it is an append-only file: load it in Redis, and SAVE there",
      ],
      [
        fileOf("REDIS0011", { k: hashOfValkey91 }),
        'the value of "k" is of kind 22, which is not known',
      ],
      [Buffer.from("REDIS0015\u00f3", "latin1"), "parts of kind 243 are not known"],
      [Buffer.from("VALKEY081\u00f2", "latin1"), "parts of kind 242 are not known"],
      [
        fileOf("REDIS0015", { k: Buffer.of(32, 7, ...Buffer.alloc(10)) }),
        "a hash has the template 7, which is missing",
      ],
      [Buffer.from("PK and no dump"), "it is not a file that Redis saved"],
    ];
    for (const [bytes, fault] of cases) {
      writeFileSync(file, bytes);
      expect(await importing(file)).toEqual({
        exit: 3,
        out: "",
        err: `Error: ${file}: ${fault}\n`,
      });
    }
    expect(await target.dbsize()).toBe(0);
  });

  it("verifies an import, whatever forms Redis has for its values", async () => {
    const address = `redis://127.0.0.1:${server.port}`;
    await save(file);
    expect(await importing("--prune", address)).toMatchObject({ exit: 0 });
    for (const from of [address, file]) {
      expect(await importing("--verify", from)).toEqual({
        exit: 0,
        out: "25 keys compared, no difference\n",
        err: "",
      });
    }
    await target.flushall();
    await target.function("FLUSH");
  });

  it("writes nothing if a value cannot be read, unless it is to be left out", async () => {
    // A module's value and a string, without a checksum.
    const keys = "\u0007\u0001m\u0001\0\0\u0001k\u0001v";
    const library = "\u00f5\u0003#!x";
    const write = (content: string): void =>
      writeFileSync(file, `REDIS0011${content}\u00ff${"\0".repeat(8)}`, "latin1");
    const ofLibrary = "library of functions #!x: ERR Invalid library metadata\n";
    const ofKey = "key m of database 0: such values of Redis modules cannot be imported\n";
    const hint = "Hint: --skip-unsupported imports the rest\n";
    write(keys);
    expect(await importing(file)).toEqual({
      exit: 1,
      out: "",
      err: `${ofKey}Error: 1 keys cannot be imported; they are named above; nothing was written\n${hint}`,
    });
    expect((await importing("--dry-run", file)).exit).toBe(1);
    write(`${library}\0\u0001k\u0001v`);
    expect(await importing(file)).toMatchObject({
      exit: 1,
      err: expect.stringContaining(ofLibrary),
    });
    expect(await target.dbsize()).toBe(0);
    write(library + keys);
    expect(await importing("--skip-unsupported", file)).toEqual({
      exit: 0,
      out: "1 keys imported, 2 left out: they cannot be imported\n",
      err: ofLibrary + ofKey,
    });
  });

  it("refuses what a cache would have to evict", async () => {
    await save(file);
    await using cache = await ClusterProcesses.start(1);
    const redis = new Redis(Number(cache.endpoints[0]?.split(":")[1]), "127.0.0.1");
    onTestFinished(() => redis.disconnect());
    const into = (...args: string[]): Promise<Outcome> =>
      control([`--endpoints=${cache.endpoints[0]}`, "import", "--redis", ...args]);
    const refused = { exit: 1, err: expect.stringMatching(/evict.*\nHint: .*--allow-eviction/) };
    await redis.config("SET", "maxmemory", "500kb", "maxmemory-policy", "allkeys-lru");
    expect(await into(file)).toMatchObject(refused);
    expect(await redis.dbsize()).toBe(0);
    expect((await into("--prefix=string:", file)).exit).toBe(0);
    // It fits as Redis saves it, and not as it is stored.
    await redis.config("SET", "maxmemory", "100kb");
    expect(await into("--prefix=zset:large", file)).toMatchObject(refused);
    expect((await into("--prefix=string:", "--allow-eviction", file)).exit).toBe(0);
  });

  it("goes on past a library that exists, a missing database and a value too large", async () => {
    const code = "#!lua name=kept\nredis.register_function('kept', function() end)";
    await target.call("FUNCTION", "LOAD", "REPLACE", code);
    const long = `\u0080\0\u0004\0\0${"e".repeat(0x40000)}`;
    const keys = [
      `\u00f5${String.fromCharCode(code.length)}${code}`,
      `\u0001\u0005first\u0001${long}`,
      `\u0001\u0005later\u0002\u0001e${long}`,
      "\u00fe\u0020\0\u0003far\u0001v",
      "\u00fe\0\0\u0004last\u0001v",
    ];
    writeFileSync(file, Buffer.from(`REDIS0011${keys.join("")}\u00ff${"\0".repeat(8)}`, "latin1"));
    const tooLarge =
      "of database 0: its value is too large: see --max-request-bytes of the members";
    expect(await importing("--skip-existing", "--skip-unsupported", file)).toEqual({
      exit: 0,
      out: "1 keys imported, 1 skipped: they exist already, 3 left out: they cannot be imported\n",
      err:
        `key first ${tooLarge}\nkey later ${tooLarge}\n` +
        "key far of database 32: ERR DB index is out of range\n",
    });
    expect((await importing("--prefix=far", file)).err).toContain("there are 16 databases");
    // Only the cluster knows this limit.
    expect((await importing("--prefix=first", file)).exit).toBe(1);
    expect(await target.keys("*:import:*")).toEqual([]);
    await target.call("FUNCTION", "DELETE", "kept");
  });

  it("reads the files of Redis 8.8 and Valkey 9", async () => {
    writeFileSync(
      file,
      fileOf("REDIS0014", { a: arrayOfRedis88, s: streamOfRedis88, t: streamOfRedis86 }),
    );
    const outcome = await importing("--skip-unsupported", file);
    expect(outcome.out).toBe("2 keys imported, 1 left out: they cannot be imported\n");
    expect(outcome.err).toContain("key a of database 0: arrays cannot be imported\n");
    expect([await target.xlen("s"), await target.xlen("t")]).toEqual([5, 5]);

    writeFileSync(file, fileOf("VALKEY080", { h: hashOfValkey91 }));
    expect((await importing("--dry-run", file)).out).toBe("1 keys would be imported\n");
    expect((await importing(file)).exit).toBe(0);
    expect(await target.call("HPEXPIRETIME", "h", "FIELDS", 1, "a")).toEqual([9_999_999_999_999]);
  });

  it("reads the files of Redis 8.12 and Valkey 9.2, and names what it leaves out", async () => {
    writeFileSync(file, fileOfRedis812);
    await target.config("SET", "maxmemory-policy", "allkeys-lru");
    expect((await importing("--skip-unsupported", file)).err).toContain("keys that BLESS protects");
    await target.config("SET", "maxmemory-policy", "noeviction");
    const { out, err } = await importing("--skip-unsupported", file);
    expect(out).toBe("7 keys imported, 2 left out: they cannot be imported\n");
    for (const key of ["expiring", "large"]) {
      expect(err).toContain(`key ${key} of database 0: sets whose members expire cannot be`);
    }
    expect([await target.hget("packed", "name"), await target.bitcount("runs")]).toEqual([
      "Ada",
      168,
    ]);

    writeFileSync(file, fileOfValkey92);
    expect(await importing("--skip-unsupported", file)).toMatchObject({
      out: "1 keys imported, 1 left out: they cannot be imported\n",
      err: expect.stringContaining("key paths of database 0: path hashes cannot be imported\n"),
    });
    writeFileSync(file, Buffer.from("VCS\x01\x02\x00\x01"));
    expect((await importing(file)).err).toContain("unpack it with tail -c +8 | unzstd");
  });

  it("does not blame a value that only older members refuse", async () => {
    expect(await unreadable(bitmapOfRedis812)).toContain("needs a later version");
  });

  it("takes any password, and a deadline that is very far", async () => {
    await source.call("ACL", "SETUSER", "ann", "on", ">pä€%s", "~*", "+@all");
    await source.call("SET", "far:away", "v", "PXAT", "9007199254740993000");
    const url = `redis://ann:p%C3%A4%E2%82%AC%s@127.0.0.1:${server.port}`;
    expect(await importing("--prefix=far:", url)).toMatchObject({ exit: 0, err: "" });
    expect(await target.pttl("far:away")).toBeGreaterThan(1e15);
  });

  it("names what is wrong with its arguments, and no password", async () => {
    const missing = join(directory, "missing");
    const cases: [string[], string][] = [
      [[], "needs a file that Redis saved"],
      [[missing], "no such file"],
      [["--leases", file], "--leases cannot be used with --redis"],
      [["http://u:secret@127.0.0.1"], "the address of the Redis server cannot be used"],
      [[`redis://u:secret@127.0.0.1:${server.port}`], "WRONGPASS"],
    ];
    for (const [args, fault] of cases) {
      const { exit, err } = await importing(...args);
      expect(exit).not.toBe(0);
      expect(err).toContain(fault);
      expect(err).not.toContain("secret");
    }
  });
});
