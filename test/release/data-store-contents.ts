// What Redis and Memcached clients have stored in the data directories of releases since 0.2.0, in
// the same two parts as contents.ts. What the release answered to `readDataStore` lies beside its
// archive, and later versions must answer the same.

import { hash } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:net";
import { Redis } from "ioredis";
import { encodeLines } from "../protocols/redis/compare/connection.ts";
import { asUser, type Part, parts, rootUser } from "./contents.ts";

/** In the year 2255, in seconds. */
const farDate = "9000000000";
const storedScript = (part: Part): string => `return '${part}'`;
const aclPassword = "a password by ACL SETUSER";
/** The text protocol of Memcached takes no password with blanks. */
const cacheUser = { name: "cache", password: "one-word" };
export const dataStoreUsers: readonly string[] = [cacheUser.name, "log-acl", "state-acl"];

/** Words are separated by blanks, and `@` stands for the prefix of the part. */
const writes = [
  "SET @string plain",
  `SET @expiring later EXAT ${farDate}`,
  "SET @expired gone PX 1",
  "INCRBYFLOAT @number 5.25",
  "SETRANGE @long 70000 end",
  "PFADD @visitors a b c",
  "HSET @hash a 1 b 2 c 3",
  `HEXPIREAT @hash ${farDate} FIELDS 1 b`,
  "RPUSH @list a b c d",
  "LMOVEM @list @moved LEFT RIGHT COUNT 2 BULK",
  "SADD @set 3 1 2",
  "ZADD @sorted 1 a 2 b",
  "XADD @stream 1-1 f a",
  "XADD @stream 2-1 f b",
  "XADD @stream 3-1 f c",
  "XADD @stream 4-1 f d",
  "XGROUP CREATE @stream workers 0",
  "XREADGROUP GROUP workers one COUNT 1 STREAMS @stream >",
  "XTRIM @stream MAXLEN 2",
  "XREADGROUP GROUP workers one COUNT 1 STREAMS @stream >",
  "SET @deleted short-lived",
  "DEL @deleted",
  "SET @elsewhere in-database-1",
  "MOVE @elsewhere 1",
  "MULTI",
  "INCR @counter",
  "INCR @string",
  "INCR @counter",
  "EXEC",
  "CONFIG SET maxmemory 1gb maxmemory-policy volatile-lru",
  "ACL SETUSER @gone on nopass",
  "ACL DELUSER @gone",
  // Later releases refuse it.
  "ZADD @sorted 1e400 infinite",
];

/** Each has one key. Later releases would execute all but the first otherwise. */
const scripts = {
  large: "for i = 1, 1000 do redis.call('ZADD', KEYS[1], i, 'member' .. i) end",
  stopped: "redis.call('SET', KEYS[1], 'half done') while true do end",
  encoding:
    "local t = {} for i = 1, 1000 do t[i] = i + 0.5 end cjson.encode(t) " +
    "redis.call('SET', KEYS[1], os.clock())",
  waiting: "redis.call('SET', KEYS[1], cjson.encode(redis.pcall('BLPOP', KEYS[1], 0)))",
  checked: "redis.call('SET', KEYS[1], cjson.encode(redis.pcall('BITCOUNT', KEYS[1], 'a', 'b')))",
  cursor: "redis.call('SET', KEYS[1], redis.call('SCAN', 0, 'COUNT', 3)[1])",
};

export function redisAt(port: number): Redis {
  return new Redis({ port, host: "127.0.0.1", protocol: 2, ...rootUser });
}

/** Everything that a Memcached client is answered, after a login. */
async function askMemcached(port: number, requests: string): Promise<string> {
  const login = `${cacheUser.name} ${cacheUser.password}`;
  const socket = connect(port, "127.0.0.1").setEncoding("latin1");
  socket.write(`set login 0 0 ${login.length}\r\n${login}\r\n${requests}mn\r\n`);
  let answers = "";
  while (!answers.endsWith("MN\r\n")) {
    answers += String((await once(socket, "data"))[0]);
  }
  socket.destroy();
  return answers;
}

export async function writeDataStore(port: number, part: Part): Promise<void> {
  if (part === "state") {
    await asUser(`127.0.0.1:${port}`, rootUser, async (client) => {
      await client.userAdd(cacheUser);
      await client.userGrantRole({ user: cacheUser.name, role: "root" });
    });
  }
  const redis = redisAt(port);
  for (const line of writes) {
    const [name = "", ...args] = line.replaceAll("@", `${part}:`).split(" ");
    await redis.call(name, args);
  }
  for (const [key, script] of Object.entries(scripts)) {
    await redis.eval(script, 1, `${part}:${key}`).catch((error: unknown) => {
      if (key !== "stopped") {
        throw error;
      }
    });
  }
  await redis.script("LOAD", storedScript(part));
  const add = "function(keys) return redis.call('INCR', keys[1]) end";
  await redis.function("LOAD", `#!lua name=${part}\nredis.register_function('${part}', ${add})`);
  await redis.fcall(part, 1, `${part}:counter`);
  await redis.call("ACL", "SETUSER", `${part}-acl`, "on", `>${aclPassword}`, `~${part}:*`, "+get");
  await serveWaitingClients(port, redis, part);
  redis.disconnect();
  await askMemcached(
    port,
    `set ${part}:item 7 0 5\r\nhello\r\nappend ${part}:item 0 0 1\r\n!\r\n` +
      `set ${part}:count 0 0 1\r\n1\r\nincr ${part}:count 41\r\n` +
      `set ${part}:deleted 0 0 1\r\nx\r\ndelete ${part}:deleted\r\n`,
  );
}

/** One gets its element. Two leave while theirs are taken, and 0.2.0 puts these back. */
async function serveWaitingClients(port: number, redis: Redis, part: Part): Promise<void> {
  const [jobs, worker] = [`${part}:jobs`, `${part}:worker`];
  const waiter = redisAt(port);
  const popped = waiter.blpop(jobs, 0);
  while (!(await redis.info("clients")).includes("blocked_clients:1")) {
    // Each round waits for the member.
  }
  await redis.rpush(jobs, "a", "b", "c");
  await popped;
  waiter.disconnect();
  for (const line of [`BLPOP ${jobs} 0`, `BLMOVE ${jobs} ${worker} LEFT RIGHT 0`]) {
    const leaver = connect(port, "127.0.0.1");
    leaver.write(encodeLines([["AUTH", rootUser.username, rootUser.password]]));
    await once(leaver, "data");
    await once(leaver.end(encodeLines([line.split(" ")])).resume(), "close");
  }
}

const readers: Readonly<Record<string, string>> = {
  string: "DIGEST @",
  hash: "HGETALL @",
  list: "LRANGE @ 0 -1",
  set: "SMEMBERS @",
  zset: "ZRANGE @ 0 3 REV WITHSCORES",
  stream: "XRANGE @ - +",
};

/** A line for each question, with its answer. */
export async function readDataStore(port: number): Promise<string> {
  const redis = redisAt(port);
  let lines = "";
  const ask = async (line: string, shown = (reply: unknown): unknown => reply): Promise<void> => {
    const [name = "", ...args] = line.split(" ");
    lines += `${line}: ${JSON.stringify(shown(await redis.call(name, args)))}\n`;
  };
  const isFar = (date: unknown): unknown => (Number(date) > 8e9 ? "far" : date);
  for (const database of [1, 0]) {
    await ask(`SELECT ${database}`);
    for (const key of (await redis.keys("*")).sort()) {
      const type = await redis.type(key);
      const isShort = type === "string" && /^[ -~]{0,200}$/.test((await redis.get(key)) ?? "");
      await ask((isShort ? "GET @" : (readers[type] ?? "")).replace("@", key));
      await ask(`EXPIRETIME ${key}`, isFar);
    }
  }
  await ask("CONFIG GET maxmemory");
  await ask("CONFIG GET maxmemory-policy");
  for (const part of parts) {
    await ask(`ZCARD ${part}:large`);
    await ask(`HEXPIRETIME ${part}:hash FIELDS 2 a b`, (dates) => (dates as unknown[]).map(isFar));
    await ask(`XPENDING ${part}:stream workers`);
    // Not the lag, which is computed.
    await ask(`XINFO GROUPS ${part}:stream`, (groups) => (groups as unknown[][])[0]?.slice(0, -2));
    await ask(`EVALSHA_RO ${hash("sha1", storedScript(part))} 0`);
    await ask(`FUNCTION LIST LIBRARYNAME ${part} WITHCODE`);
    await ask(`ACL GETUSER ${part}-acl`);
    const items = await askMemcached(port, `get ${part}:item ${part}:count ${part}:deleted\r\n`);
    lines += `Memcached: ${JSON.stringify(items)}\n`;
  }
  redis.disconnect();
  return lines;
}
