// The replies of Redis and Memcached to clients that exceed --max-requests-per-second.

import { expect, it, onTestFinished, vi } from "vitest";
import { silentLogger } from "../../src/base/index.ts";
import { RequestRates } from "../../src/admission/request-rates.ts";
import { startServer } from "../../src/server/member-server.ts";
import { configOf } from "../../src/server/node-options.ts";
import { askInBinary, packet } from "../protocols/memcached/compare/binary-requests.ts";
import { RawClient, talk } from "../protocols/redis/support/front-end-world.ts";

interface Exhausted {
  readonly port: number;
  readonly redis: RawClient;
  /** Lets a second pass for the limit, whose time stands still otherwise. */
  readonly refill: () => void;
}

/** A member at which this host has used up its requests, by both protocols together. */
async function exhaustedMember(): Promise<Exhausted> {
  const config = { ...configOf({ memory: true }), requestsPerSecondMax: 5 };
  const server = await startServer(config, silentLogger);
  onTestFinished(() => server.stop());
  const port = Number(new URL(server.clientUrls[0] ?? "").port);
  const { take } = RequestRates.prototype;
  let nowMs = 0;
  const spy = vi.spyOn(RequestRates.prototype, "take");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: RequestRates, client) {
    return take.call(this, client, nowMs);
  });
  await talk(new RawClient(port), [["set a 0 0 1;1", "STORED;"]]);
  const redis = await talk(new RawClient(port), [
    ["*1;$4;PING;PING;PING;SET a 1", "+PONG;+PONG;+PONG;+OK;"],
  ]);
  const refill = (): void => {
    nowMs += 1_000;
  };
  return { port, redis, refill };
}

it("refuses every request of Memcached clients that makes work, each with one answer", async () => {
  const { port, refill } = await exhaustedMember();
  const refused = "SERVER_ERROR too many requests;";
  const requests = [
    "set a 0 0 1;2",
    `get${" a".repeat(3_000)}`,
    "touch a 1",
    "mg a q",
    "md a q",
    "stats",
    "stats cachedump 1 0",
    "lru_crawler metadump all",
  ];
  const client = await talk(
    new RawClient(port),
    requests.map((request) => [`${request};mn`, `${refused}MN;`]),
  );
  for (const request of [packet(0x80, 0x14, { key: "a" }), packet(0x80, 0x10, {})]) {
    const answer = await askInBinary(new RawClient(port), request);
    expect(answer).toBe("0x86 SERVER_ERROR too many requests");
  }
  refill();
  await talk(client, [["get a", "VALUE a 0 1;1;END;"]]);
});

it.for([
  ["set a 0 0 1 noreply;2", "VALUE a 0 1;2;END;"],
  [`set a 0 0 200000 noreply;${"x".repeat(200_000)};delete a noreply`, "END;"],
  ["incr a 2 noreply;append a 0 0 1 noreply;4", "VALUE a 0 2;34;END;"],
  ["touch a -1 noreply", "END;"],
  ["flush_all noreply", "END;"],
  [`set a 0 0 2000000 noreply;${"x".repeat(2_000_000)}`, "END;"],
] as const)(
  "lets a write wait whose client would not hear of a refusal: %#",
  async ([sent, found]) => {
    const { port, refill } = await exhaustedMember();
    const { mock } = vi.mocked(RequestRates.prototype.take);
    const checksBefore = mock.calls.length;
    const client = new RawClient(port).send(`${sent};`.replaceAll(";", "\r\n"));
    await expect.poll(() => mock.calls.length).toBeGreaterThan(checksBefore + 2);
    refill();
    await talk(client, [["get a", found]]);
  },
);

const refusedInRedis = "-ERR too many requests;";

it("refuses commands of Redis clients, and the transactions that have one", async () => {
  const { redis, refill } = await exhaustedMember();
  await talk(redis, [["SET a 2;PING", refusedInRedis.repeat(2)]]);
  refill();
  await talk(redis, [
    [`MULTI${";INCR a".repeat(5)}`, `+OK;${"+QUEUED;".repeat(4)}${refusedInRedis}`],
  ]);
  refill();
  expect(await redis.send("EXEC\r\n").line()).toMatch(/^-EXECABORT/);
  await talk(redis, [["GET a", "$1;1;"]]);
});

it.for([
  ["MULTI", "+OK;", "INCR a;DISCARD;GET a", "+QUEUED;+OK;$1;1;"],
  ["MULTI;DISCARD", "+OK;+OK;", "GET a", "$1;1;"],
  ["SELECT 1", "+OK;", "GET a", "$-1;"],
  ["SELECT 1;RESET", "+OK;+RESET;", "GET a", "$1;1;"],
  ["CLIENT REPLY OFF;CLIENT REPLY ON", "+OK;", "GET a", "$1;1;"],
  ["WATCH a", "+OK;", "SET a 2;MULTI;INCR a;EXEC", "+OK;+OK;+QUEUED;*-1;"],
  ["WATCH a;UNWATCH", "+OK;+OK;", "SET a 2;MULTI;INCR a;EXEC", "+OK;+OK;+QUEUED;*1;:3;"],
] as const)(
  "takes %s, on which later commands depend",
  async ([sent, answer, later, laterAnswer]) => {
    const { redis, refill } = await exhaustedMember();
    await talk(redis, [[sent, answer]]);
    refill();
    await talk(redis, [[later, laterAnswer]]);
  },
);

it.for([
  ["CLIENT REPLY OFF;INCR a;INCR a;CLIENT REPLY ON", "+OK;", "$1;3;"],
  ["CLIENT REPLY SKIP;DEL a", "", "$-1;"],
  ["CLIENT REPLY OFF;MULTI;INCR a;EXEC;CLIENT REPLY ON", "+OK;", "$1;2;"],
] as const)("lets commands wait whose replies are off: %s", async ([sent, answer, found]) => {
  const { redis, refill } = await exhaustedMember();
  const { mock } = vi.mocked(RequestRates.prototype.take);
  const checksBefore = mock.calls.length;
  redis.send(`${sent};`.replaceAll(";", "\r\n"));
  await expect.poll(() => mock.calls.length).toBeGreaterThan(checksBefore + 6);
  refill();
  await talk(redis, [["GET a", answer + found]]);
});

it("keeps nothing waiting for a client that is gone", async () => {
  const { port, redis, refill } = await exhaustedMember();
  const { mock } = vi.mocked(RequestRates.prototype.take);
  const checksBefore = mock.calls.length;
  redis.send(`CLIENT REPLY OFF\r\n${"INCR a\r\n".repeat(5_000)}`);
  await expect.poll(() => mock.calls.length).toBeGreaterThan(checksBefore + 2);
  redis.socket.resetAndDestroy();
  const other = new RawClient(port);
  const clients = async (): Promise<number> => {
    refill();
    const length = await other.send("*2\r\n$6\r\nCLIENT\r\n$4\r\nLIST\r\n").line();
    return length.startsWith("$") ? (await other.line()).split("id=").length - 1 : -1;
  };
  await expect.poll(clients).toBe(1);
});

it("lets a Redis client quit", async () => {
  const { redis } = await exhaustedMember();
  expect(await redis.send("QUIT\r\n").line()).toBe("+OK");
});
