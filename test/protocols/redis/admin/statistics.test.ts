// SLOWLOG, LATENCY, MONITOR, and what INFO tells of commands and errors.

import { afterAll, beforeAll, expect, test } from "vitest";
import { LatencyEvent } from "../../../../src/protocols/redis/statistics/latency-monitor.ts";
import { FrontEndWorld, talk } from "../support/front-end-world.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

let world: FrontEndWorld;
let client: Resp3Client;

beforeAll(async () => {
  world = await FrontEndWorld.open();
  client = await Resp3Client.connect(world.port);
});

afterAll(async () => {
  client.close();
  await world[Symbol.asyncDispose]();
});

async function ask(...commands: readonly string[]): Promise<Value> {
  let reply: Value = null;
  for (const command of commands) {
    reply = await client.send(command);
  }
  return reply;
}

test.each(["DOCTOR", "MALLOC-STATS"])("MEMORY %s tells where the figures are", async (name) => {
  expect(await ask(`MEMORY ${name}`)).toContain("/metrics");
});

test("INFO counts calls, failures, refusals and errors", async () => {
  await ask("CONFIG RESETSTAT", "SET text a", "GET text", "GET text", "INCR text", "GET", "FOO");
  await ask("MULTI", "SET text b", "EXEC", "CLIENT ID");
  const figures = String(await ask("INFO commandstats errorstats latencystats"));
  expect(figures).toMatch(/cmdstat_get:calls=2,usec=\d+,usec_per_call=[\d.]+,rejected_calls=1,/);
  expect(figures).toMatch(/cmdstat_incr:calls=1,.*rejected_calls=0,failed_calls=1\r\n/);
  expect(figures).toMatch(/cmdstat_set:calls=2,/);
  expect(figures).toMatch(/cmdstat_client\|id:calls=1,/);
  expect(figures).toContain("errorstat_ERR:count=3\r\n");
  expect(figures).toMatch(/latency_percentiles_usec_get:p50=[\d.]+,p99=[\d.]+,p99.9=[\d.]+\r\n/);
  expect(String(await ask("INFO"))).not.toContain("Commandstats");
});

test("INFO counts the subcommands on data apart, also in scripts", async () => {
  const destroy = "EVAL redis.pcall('xgroup','destroy','none','g') 0";
  await ask("CONFIG RESETSTAT", "XGROUP CREATE s g 0 MKSTREAM", "xinfo groups s", destroy);
  const figures = String(await ask("INFO commandstats"));
  expect(figures).toContain("cmdstat_xgroup|create:calls=1,");
  expect(figures).toContain("cmdstat_xinfo|groups:calls=1,");
  expect(figures).toMatch(/cmdstat_xgroup\|destroy:calls=1,.*failed_calls=1\r\n/);
  expect(figures).not.toContain("cmdstat_xgroup:");
});

test("INFO counts what scripts call, and each error once", async () => {
  const run = (code: string, name = "EVAL"): Promise<Value> => ask(`${name} ${code} 0`);
  await ask("CONFIG RESETSTAT", "SET text a");
  expect(await run("return(redis.call('INCR','text'))")).toContain("not an integer");
  expect(await run("return(redis.pcall('INCR','text'))")).toContain("not an integer");
  expect(await run("return(type(redis.pcall('SELECT',99)))")).toBe("table");
  expect(await run("redis.call('SET','k','v')", "EVAL_RO")).toContain("read-only scripts");
  expect(await run("redis.call('NEVER')")).toContain("Unknown Redis command");
  world.data.world.isFull = true;
  expect(await run("redis.call('SET','k','v')")).toContain("OOM");
  world.data.world.isFull = false;
  const figures = String(await ask("INFO commandstats errorstats"));
  expect(figures).toMatch(/cmdstat_incr:calls=2,.*rejected_calls=0,failed_calls=2\r\n/);
  expect(figures).toMatch(/cmdstat_select:calls=1,.*rejected_calls=0,failed_calls=1\r\n/);
  expect(figures).toMatch(/cmdstat_set:calls=1,.*rejected_calls=2,failed_calls=0\r\n/);
  expect(figures).toMatch(/cmdstat_eval:calls=5,.*rejected_calls=0,failed_calls=4\r\n/);
  expect(figures).toContain("errorstat_ERR:count=5\r\n");
  expect(figures).toContain("errorstat_OOM:count=1\r\n");
});

test("INFO counts reads that were answered at once, in their order among others", async () => {
  world.data.readsAtOnce = true;
  await ask("CONFIG RESETSTAT", "SET text a", "RPUSH list a");
  const commands = ["GET text", "GET none", "GET text", "GET list", "STRLEN text", "GET text"];
  let replies: Promise<readonly Value[]> = Promise.resolve([]);
  client.cork(() => {
    replies = Promise.all(commands.map((command) => client.send(command)));
  });
  const wrongType = "WRONGTYPE Operation against a key holding the wrong kind of value";
  expect(await replies).toEqual(["a", null, "a", wrongType, 1, "a"]);
  const figures = String(await ask("INFO commandstats"));
  expect(figures).toMatch(/cmdstat_get:calls=5,.*failed_calls=1\r\n/);
  expect(figures).toMatch(/cmdstat_strlen:calls=1,/);
  world.data.readsAtOnce = false;
});

test("INFO tells how many keys of each database expire, and how soon on average", async () => {
  await ask("FLUSHALL", "SET lasting a", "SET one a PX 30000", "SET two a PX 50000");
  const text = String(await ask("INFO keyspace"));
  const [, averageMs = ""] = /db0:keys=3,expires=2,avg_ttl=(\d+)\r\n/.exec(text) ?? [];
  expect(Math.abs(Number(averageMs) - 40_000)).toBeLessThan(10_000);
  await ask("SELECT 1", "SET here a EX 40", "SELECT 0", "PERSIST one");
  const both = String(await ask("INFO keyspace"));
  expect(both).toContain("db0:keys=3,expires=1,");
  expect(both).toContain("db1:keys=1,expires=1,");
  await ask("FLUSHALL");
});

test("INFO has the percentiles that are asked for, or none", async () => {
  const setting = "latency-tracking-info-percentiles";
  const figuresWith = async (name: string, value: string): Promise<Value> => {
    expect(await client.send(["CONFIG", "SET", name, value])).toBe("OK");
    return ask("GET text", "INFO latencystats");
  };
  expect(await figuresWith(setting, "0.0 75 100")).toMatch(/_get:p0=[\d.]+,p75=[\d.]+,p100=/);
  expect(await figuresWith(setting, "")).not.toContain("_get");
  expect(await figuresWith(setting, "50 99 99.9")).toContain("_get:p50=");
  expect(await figuresWith("latency-tracking", "no")).not.toContain("_get");
  expect(await figuresWith("latency-tracking", "yes")).toContain("_get:p50=");
  expect(await ask(`CONFIG SET ${setting} 101`)).toContain("should sit between");
  expect(await ask(`CONFIG SET ${setting} p99`)).toContain(`Invalid ${setting} parameters`);
});

test("INFO counts clients that subscribe, watch and wait", async () => {
  const commands = ["SUBSCRIBE news", "WATCH a b", "BLPOP x y z 0", "BLPOP x 0"];
  const others = await Promise.all(commands.map(() => Resp3Client.connect(world.port)));
  others.forEach((other, at) => void other.send(commands[at] as string));
  const counts = async (): Promise<number[]> => {
    const figures = String(await ask("INFO clients"));
    const names = [
      "pubsub_clients",
      "watching_clients",
      "total_watched_keys",
      "total_blocking_keys",
    ];
    return names.map((name) => Number(new RegExp(`${name}:(\\d+)`).exec(figures)?.[1]));
  };
  await expect.poll(counts).toEqual([1, 1, 2, 3]);
  expect(await others[1]?.send("CLIENT INFO")).toContain(" watch=2");
  await others[1]?.send("CLIENT NO-EVICT ON");
  expect(await others[1]?.send("CLIENT INFO")).toContain(" flags=e ");
  others.forEach((other) => other.close());
  await expect.poll(counts).toEqual([0, 0, 0, 0]);
});

test("SLOWLOG has the newest commands that took long, shortened and without passwords", async () => {
  await ask("CONFIG SET slowlog-log-slower-than 0", "CLIENT SETNAME me", "SLOWLOG RESET");
  await ask(`SET text ${"x".repeat(130)}`, "AUTH default secret", "CONFIG SET slowlog-max-len 3");
  const entries = (await ask("SLOWLOG GET")) as readonly (readonly Value[])[];
  expect(entries.map((entry) => entry[3])).toEqual([
    ["CONFIG", "SET", "slowlog-max-len", "3"],
    ["AUTH", "(redacted)", "(redacted)"],
    ["SET", "text", `${"x".repeat(128)}... (2 more bytes)`],
  ]);
  expect(entries[0]?.[5]).toBe("me");
  expect(await ask("CONFIG SET slowlog-log-slower-than -1", "SLOWLOG RESET", "SLOWLOG LEN")).toBe(
    0,
  );
  expect(await ask("SLOWLOG GET -2")).toBe("ERR count should be greater than or equal to -1");
});

test("SLOWLOG keeps one of each kind among many commands that were answered together", async () => {
  await ask("CONFIG SET slowlog-max-len 128", "CONFIG SET slowlog-log-slower-than 0");
  await ask("SLOWLOG RESET");
  const connection = world.connect();
  connection.send(`${"SET text a\r\n".repeat(100)}INCR number\r\n${"GET text\r\n".repeat(100)}`);
  const replies = `${"+OK\r\n".repeat(100)}:1\r\n${"$1\r\na\r\n".repeat(100)}`;
  expect(await connection.reads(replies)).toBe(replies);
  const entries = (await ask("SLOWLOG GET -1")) as readonly (readonly Value[])[];
  const names = entries.map((entry) => (entry[3] as readonly Value[])[0]);
  expect(names).toContain("INCR");
  expect(names).toContain("GET");
  expect(names.length).toBeLessThan(30);
  await ask("CONFIG SET slowlog-log-slower-than -1");
});

test("SLOWLOG counts the arguments that it leaves out", async () => {
  await ask("CONFIG SET slowlog-log-slower-than 0", `DEL${" k".repeat(40)}`);
  const [entry] = (await ask("SLOWLOG GET 1")) as readonly (readonly Value[])[];
  expect(entry?.[3]).toEqual(["DEL", ...new Array(30).fill("k"), "... (10 more arguments)"]);
  await ask("CONFIG SET slowlog-log-slower-than -1");
});

test("LATENCY keeps the slowest of each second, for the last 160 of them", () => {
  const event = new LatencyEvent();
  event.add({ seconds: 0, elapsedMs: 99 });
  for (let seconds = 1; seconds <= 160; seconds++) {
    [20, 30, 10].forEach((elapsedMs) => event.add({ seconds, elapsedMs }));
  }
  const kept = Array.from({ length: 160 }, (_, at) => ({ seconds: at + 1, elapsedMs: 30 }));
  expect([event.samples, event.maxMs]).toEqual([kept, 99]);
});

test("LATENCY has slow commands by the second, and how long each kind takes", async () => {
  expect(await ask("LATENCY DOCTOR")).toContain("latency-monitor-threshold is 0");
  expect(await ask("CONFIG SET latency-monitor-threshold 900000", "LATENCY DOCTOR")).toContain(
    "No command took 900000 milliseconds",
  );
  await ask("CONFIG SET latency-monitor-threshold 20", "DEBUG SLEEP 0.03");
  expect(await ask("LATENCY DOCTOR")).toMatch(/command: \d+ seconds with slow ones, \d+ ms on av/);
  const [latest] = (await ask("LATENCY LATEST")) as readonly (readonly Value[])[];
  expect(latest?.[0]).toBe("command");
  expect(latest?.[3]).toBeGreaterThanOrEqual(30);
  expect(await ask("LATENCY GRAPH command")).toMatch(/^txt:command - high \d+ ms, .*\n.* ms #+\n/);
  expect(await ask("LATENCY RESET")).toBe(1);
  await ask("CONFIG SET latency-monitor-threshold 0", "CONFIG RESETSTAT", "GET text", "GET text");
  const [name, histogram] = (await ask("LATENCY HISTOGRAM get")) as readonly Value[];
  const [, calls, , buckets] = histogram as readonly Value[];
  expect([name, calls, (buckets as readonly Value[]).at(-1)]).toEqual(["get", 2, 2]);
});

/** What a monitor sees of these commands: the database and the words of each line. */
async function monitored(...commands: readonly string[]): Promise<string[]> {
  const monitor = await talk(world.connect(), [["MONITOR", "+OK;"]]);
  await ask(...commands, "ECHO end");
  const lines: string[] = [];
  for (let line = await monitor.line(); !line.endsWith('"end"'); line = await monitor.line()) {
    lines.push(line.replace(/^\S+ \[(\d+) \S+/, "$1").replaceAll('"', ""));
  }
  await talk(monitor, [["RESET", "+RESET;"]]);
  return lines;
}

test("MONITOR shows the commands of a transaction only if it is executed", async () => {
  const write = ["MULTI", "SET m 1"];
  expect(await monitored(...write, "EXEC")).toEqual(["0 MULTI", "0 set m 1", "0 exec"]);
  expect(await monitored(...write, "DISCARD")).toEqual(["0 MULTI", "0 DISCARD"]);
  expect(await monitored(...write, "FOO", "EXEC")).toEqual(["0 MULTI", "0 exec"]);
  await ask("WATCH m", "DEL m");
  expect(await monitored(...write, "EXEC")).toEqual(["0 MULTI", "0 exec"]);
  expect(await monitored("MULTI", "SELECT 1", "GET m", "SELECT 0", "AUTH a b", "EXEC")).toEqual([
    "0 MULTI",
    "0 select 1",
    "1 get m",
    "1 select 0",
    "0 auth (redacted) (redacted)",
    "0 exec",
  ]);
});

test.each([
  ["MONITOR", "MONITOR isn't allowed for DENY BLOCKING client"],
  ["SSUBSCRIBE c", "SSUBSCRIBE isn't allowed for a DENY BLOCKING client"],
])("%s in a transaction fails, and leaves the connection as it was", async (command, text) => {
  await talk(world.connect(), [
    ["MULTI", "+OK;"],
    [command, "+QUEUED;"],
    ["EXEC", `*1;-ERR ${text};`],
    ["GET none", "$-1;"],
    ["PING", "+PONG;"],
  ]);
});

test("MONITOR shows no administration, and no password of MIGRATE", async () => {
  const migrate = "MIGRATE host 6379 k 0 1";
  const commands = ["CLIENT LIST", "ACL USERS", "CONFIG GET hz", "CLIENT ID"];
  expect(await monitored(...commands, `${migrate} AUTH a`, `${migrate} auth2 a b`)).toEqual([
    "0 CLIENT ID",
    `0 ${migrate} AUTH (redacted)`,
    `0 ${migrate} auth2 (redacted) (redacted)`,
  ]);
});

test("MONITOR shows logins without passwords, and what scripts call", async () => {
  const monitor = await talk(world.connect(), [["MONITOR", "+OK;"]]);
  await ask("AUTH default secret", "EVAL return(redis.call('SET','k','v')) 0");
  const lines = [await monitor.line(), await monitor.line(), await monitor.line()];
  expect(lines[0]).toMatch(/ \[0 127.0.0.1:\d+\] "AUTH" "\(redacted\)" "\(redacted\)"$/);
  expect(lines[1]).toMatch(/ "EVAL" /);
  expect(lines[2]).toMatch(/ \[0 lua\] "set" "k" "v"$/);
  // Its own RESET ends it.
  monitor.send("RESET\r\nPING\r\n");
  expect([await monitor.line(), await monitor.line()]).toEqual(["+RESET", "+PONG"]);
});
