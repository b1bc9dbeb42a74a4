// What a member answers the dashboard about Redis data, and the commands that it runs for it.

import type { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { silentLogger } from "../../src/base/index.ts";
import { replyText } from "../../src/dashboard/browser/redis/reply-text.ts";
import type {
  RedisElement,
  RedisElements,
  RedisKeys,
  RedisReplies,
  RedisValue,
} from "../../src/dashboard/data/replies.ts";
import { configOf, type ServerConfig, startServer } from "../../src/server/index.ts";
import { startTestNode, type TestMember } from "../../src/testing/index.ts";
import { FrontEndWorld } from "../protocols/redis/support/front-end-world.ts";
import { addUsers, numbered, password, redisClientOf } from "./redis-support.ts";

let member: TestMember;
let redis: Redis;
let headers: Record<string, string> = {};

beforeAll(async () => {
  member = await startTestNode();
  redis = redisClientOf(member.clientUrl);
});

afterAll(async () => {
  redis.disconnect();
  await member[Symbol.asyncDispose]();
});

function post(path: string, request: object, url = member.clientUrl): Promise<Response> {
  return fetch(`${url}/${path}`, { method: "POST", headers, body: JSON.stringify(request) });
}

async function ask<Reply>(question: string, request: object, url?: string): Promise<Reply> {
  return (await (await post(`dashboard/data/redis-${question}`, request, url)).json()) as Reply;
}

async function typed(text: string, url?: string): Promise<string[]> {
  return (await ask<RedisReplies>("commands", { text }, url)).replies.map(replyText);
}

function textOf({ parts, score }: RedisElement): string {
  return [...parts.map(({ bytes }) => atob(bytes)), ...(score ? [score] : [])].join(" ");
}

async function allElements(key: string, search: object = {}): Promise<string[]> {
  const seen: string[] = [];
  const request = { key: btoa(key), type: await redis.type(key), ...search };
  for (let after: string | undefined = ""; after !== undefined;) {
    const page: RedisElements = await ask("elements", { ...request, after });
    seen.push(...page.elements.map(textOf));
    after = page.next;
  }
  return seen;
}

describe("values", () => {
  it("are shown as what they are", async () => {
    await typed(`set text hello
      hset hash name Ada plan pro
      rpush list a b
      sadd set one
      zadd sorted 2.5 b 1 a
      xadd stream 1-1 type login
      xadd stream 2-1 type logout user 7
      json.set document $ '{"a":[1]}'
      bf.insert filter nonscaling items a b`);
    const shown = async (key: string): Promise<unknown> => {
      const value = await ask<RedisValue | null>("value", { key: btoa(key) });
      if (value === null) {
        return undefined;
      }
      const { type, size, text, properties } = value;
      const content = properties?.map(([name, each]) => `${name} ${each}`);
      return [type, size, ...(text ? [atob(text.bytes)] : (content ?? (await allElements(key))))];
    };
    expect(await shown("text")).toEqual(["string", 5, "hello"]);
    expect(await shown("hash")).toEqual(["hash", 2, "name Ada", "plan pro"]);
    expect(await shown("list")).toEqual(["list", 2, "a", "b"]);
    expect(await shown("set")).toEqual(["set", 1, "one"]);
    expect(await shown("sorted")).toEqual(["zset", 2, "a 1", "b 2.5"]);
    expect(await shown("stream")).toEqual(["stream", 2, "type login", "type logout user 7"]);
    expect(await shown("document")).toEqual(["ReJSON-RL", 9, '{"a":[1]}']);
    expect(await shown("filter")).toEqual([
      "MBbloom--",
      2,
      "Capacity 100",
      "Size 216",
      "Number of filters 1",
      "Number of items inserted 2",
      "Expansion rate null",
    ]);
    expect(await shown("nothing")).toBeUndefined();
  });

  it("come in parts that miss and repeat nothing, in both directions", async () => {
    const names = numbered("e", 250);
    await redis.flushall();
    await Promise.all([
      redis.rpush("list", ...names),
      redis.sadd("set", names),
      redis.hset("hash", ...names.flatMap((name) => [name, "v"])),
      // Equal scores too, and infinite ones.
      redis.zadd("zset", ...names.flatMap((name, at) => [["-inf", 1e21, "inf"][at % 3]!, name])),
      ...names.map((name, at) => redis.xadd("stream", `${at + 1}-0`, "name", name)),
    ]);
    for (const key of ["list", "set", "hash", "zset", "stream"]) {
      const seen = await allElements(key);
      expect([key, seen.length, new Set(seen).size]).toEqual([key, 250, 250]);
      expect(await allElements(key, { patterns: ["e24?"] })).toHaveLength(10);
    }
    for (const key of ["list", "zset", "stream"]) {
      expect(await allElements(key, { isReverse: true })).toEqual(
        (await allElements(key)).reverse(),
      );
    }
  });

  it("begin where they are asked to", async () => {
    await redis.zadd("ranks", 1, "a", 2, "b", 2, "c", 3, "d");
    const from = async (key: string, start: string, isReverse = false): Promise<string> =>
      (await allElements(key, { from: start, isReverse })).slice(0, 2).join();
    expect(await from("list", "-2")).toBe("e248,e249");
    expect(await from("list", "7", true)).toBe("e7,e6");
    expect(await from("list", "999", true)).toBe("e249,e248");
    expect(await from("ranks", "2")).toBe("b 2,c 2");
    expect(await from("ranks", "2", true)).toBe("c 2,b 2");
    expect(await from("ranks", "#-1", true)).toBe("d 3,c 2");
    expect(await from("ranks", "#3")).toBe("d 3");
    expect(await from("stream", "5", true)).toBe("name e4,name e3");
    expect(await allElements("set", { patterns: ["e1*"], exact: btoa("e1") })).toMatchObject({
      0: "e1",
      length: 111,
    });
  });

  it("take any cursor and any start", async () => {
    for (const type of ["list", "set", "hash", "zset", "stream"]) {
      for (const odd of ["-1", "NaN x", "0-0", "9".repeat(20), "#", "\xff\0"]) {
        for (const request of [{ after: btoa(odd), isReverse: true }, { from: odd }]) {
          const page = await ask("elements", { key: btoa(type), type, ...request });
          expect(page).toMatchObject({ size: 250 });
        }
        expect(await ask("keys", { after: btoa(odd) })).toHaveProperty("keys");
      }
    }
  });
});

describe("keys", () => {
  it("are found by a pattern, with type and time", async () => {
    await typed("flushall\nset a:1 x\nset b:1 x PX 60000\nhset a:2 f v");
    const { keys, next, databases } = await ask<RedisKeys>("keys", { patterns: ["a:*"] });
    expect(next).toBeUndefined();
    const described = keys.map(({ name, type }) => `${atob(name)} ${type}`);
    expect(described.sort()).toEqual(["a:1 string", "a:2 hash"]);
    const [timed] = (await ask<RedisKeys>("keys", { patterns: ["b:*"] })).keys;
    expect(timed?.expiry?.inMs).toBeGreaterThan(0);
    expect(databases.slice(0, 2).map(({ keyCount }) => keyCount)).toEqual([3, 0]);
  });

  it("come in full pages that miss and repeat nothing", async () => {
    await redis.mset(numbered("user:", 700).flatMap((name) => [name, "x"]));
    const pages: string[][] = [];
    for (let after: string | undefined = ""; after !== undefined;) {
      const page: RedisKeys = await ask("keys", { patterns: ["user:*"], after });
      pages.push(page.keys.map(({ name }) => name));
      after = page.next;
    }
    expect(pages.map(({ length }) => length)).toEqual([200, 200, 200, 100]);
    expect(new Set(pages.flat()).size).toBe(700);
  });
});

describe("commands", () => {
  it("are answered as redis-cli would show them", async () => {
    expect(
      await typed(String.raw`SET k "a \"b\"\n\xff\\"` + "\nGET k\nGET no\nINCR k\nnope"),
    ).toEqual([
      "OK",
      String.raw`"a \"b\"\n\xff\\"`,
      "(nil)",
      "(error) ERR value is not an integer or out of range",
      expect.stringContaining("unknown command 'nope'"),
    ]);
    expect((await typed("MULTI\nINCR n\nHGETALL a:2\nEXEC")).at(-1)).toBe(
      '1) (integer) 1\n2) 1) "f"\n   2) "v"',
    );
    expect(await typed("PUBLISH news x\nBLPOP empty 0.01")).toEqual(["(integer) 0", "(nil)"]);
    expect((await typed("INFO server"))[0]).toMatch(/^# Server\nredis_version/);
    expect(await ask("commands", { text: "SELECT 3" })).toMatchObject({ databaseIndex: 3 });
    await redis.rpush("long", ...numbered("", 3_000));
    expect((await typed("LRANGE long 0 -1"))[0]).toMatch(/\n… and 1,001 more$/);
  });

  it("are all refused if one needs a connection that lasts", async () => {
    for (const [line, reason] of [
      ["SUBSCRIBE news", "SUBSCRIBE needs a connection that stays open"],
      ["monitor", "MONITOR needs a connection that stays open"],
      ["client tracking on", "CLIENT TRACKING needs a connection that stays open"],
      ["BLPOP empty 0", "BLPOP would block the console"],
      ["XREAD BLOCK 60000 STREAMS s $", "XREAD would block the console"],
      ["AUTH root secret", "AUTH has no use here"],
      ["MULTI", "MULTI needs its EXEC in the same input"],
      ["WATCH k", "WATCH needs its EXEC in the same input"],
      ['GET "k', "a quote is not closed"],
    ] as const) {
      expect(await typed(`SET ran 1\n${line}`)).toEqual([expect.stringContaining(reason)]);
    }
    expect(await redis.exists("ran")).toBe(0);
  });

  it("leave no client behind, and take no element for one that has gone", async () => {
    const leaving = new AbortController();
    const body = JSON.stringify({ text: "BLPOP jobs 5\nSET ran 1" });
    const url = `${member.clientUrl}/dashboard/data/redis-commands`;
    const sent = fetch(url, { method: "POST", body, signal: leaving.signal }).catch(() => "gone");
    await expect.poll(() => redis.client("LIST")).toContain("name=dashboard");
    leaving.abort();
    await sent;
    await expect.poll(() => redis.client("LIST")).not.toContain("name=dashboard");
    await redis.rpush("jobs", "one");
    expect([await redis.llen("jobs"), await redis.exists("ran")]).toEqual([1, 0]);
  });

  it("are not taken from the page of another site", async () => {
    headers = { origin: "http://other.example", "sec-fetch-site": "cross-site" };
    const { status } = await post("dashboard/data/redis-commands", { text: "SET forged 1" });
    headers = {};
    expect([status, await redis.exists("forged")]).toEqual([403, 0]);
  });

  it("are refused in protected mode to a browser on another machine", async () => {
    await using world = await FrontEndWorld.open();
    const origin = {
      address: "remote:1",
      token: undefined,
      isEncrypted: false,
      onClosed: undefined,
    };
    const request = { databaseIndex: 0, commands: "PING", watched: undefined, isReadOnly: false };
    const run = async (isLocalOrCertified: boolean): Promise<unknown> =>
      (await world.frontEnd.run({ ...origin, isLocalOrCertified }, request)).replies;
    expect(await run(true)).toEqual([{ kind: "status", text: "PONG" }]);
    expect(await run(false)).toEqual([{ kind: "error", text: expect.stringMatching(/^DENIED/) }]);
  });

  it("only read on a read-only dashboard, and are refused where Redis is off", async () => {
    const answers = async (changes: Partial<ServerConfig>, ...lines: string[]) => {
      const server = await startServer({ ...configOf({ memory: true }), ...changes }, silentLogger);
      const all = Promise.all(lines.map((line) => typed(line, server.clientUrls[0])));
      return (await all.finally(() => server.stop())).flat();
    };
    const writes = ["SET k v", "EVAL 'return 1' 0", "PUBLISH a b", "CONFIG SET maxmemory 1"];
    expect(await answers({ dashboard: "read-only" }, "GET k", "PING", ...writes)).toEqual([
      "(nil)",
      "PONG",
      ...writes.map(() => expect.stringContaining("this dashboard is read-only")),
    ]);
    expect(await answers({ redisOnClientUrls: false }, "GET k")).toEqual([
      "(error) ERR this member serves no Redis clients",
    ]);
  });
});

it("a user finds, reads and changes only what it may", async () => {
  await addUsers(member.clientUrl);
  expect(await ask("commands", { text: "GET k" })).toMatchObject({
    message: expect.stringContaining("user name is empty"),
  });
  const login = await post("v3/auth/authenticate", { name: "ann", password });
  headers = { authorization: ((await login.json()) as { token: string }).token };
  const { keys, databases } = await ask<RedisKeys>("keys", { patterns: ["*:1"], exact: btoa("k") });
  expect([keys.map(({ name }) => atob(name)), databases]).toEqual([["user:1"], [{ index: 0 }]]);
  expect(await ask("describe", { keys: [btoa("k")] })).toEqual([]);
  for (const question of ["value", "elements", "element"]) {
    expect(await ask(question, { key: btoa("a:2"), type: "hash" })).toMatchObject({ code: 7 });
  }
  const denied = expect.stringContaining("NOPERM");
  const lines = "SET user:1 y\nGET user:2\nSET user:2 y\nGET k\nFLUSHALL\nCONFIG GET *\nACL WHOAMI";
  expect(await typed(lines)).toEqual(["OK", '"x"', denied, denied, denied, denied, '"ann"']);
  const watching = { text: "MULTI\nEXEC", key: btoa("k"), revision: 1, spaceMark: 1 };
  expect((await ask<RedisReplies>("commands", watching)).replies.map(replyText)).toEqual([denied]);
  expect(await (await post("dashboard/data/deletion", { key: btoa("k") })).json()).toMatchObject({
    code: 7,
  });
});
