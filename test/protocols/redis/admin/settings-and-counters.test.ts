// A member as Redis clients find it: what settings change, and what is counted.

import { afterAll, beforeAll, expect, test } from "vitest";
import { silentLogger } from "../../../../src/base/index.ts";
import { configOf } from "../../../../src/server/node-options.ts";
import { startServer } from "../../../../src/server/member-server.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

let server: Awaited<ReturnType<typeof startServer>>;
let client: Resp3Client;

beforeAll(async () => {
  server = await startServer(configOf({ memory: true }), silentLogger);
  client = await Resp3Client.connect(Number(new URL(server.clientUrls[0] ?? "").port));
});

afterAll(async () => {
  client.close();
  await server.stop();
});

async function ask(...commands: readonly string[]): Promise<Value[]> {
  return Promise.all(commands.map((command) => client.send(command)));
}

// The first one, so that it meets the defaults before any CONFIG SET.
test("stream-node-max-bytes: no more bytes of entries stay beyond the length", async () => {
  const add = `XADD frames MAXLEN ~ 1 * frame ${"x".repeat(5_000)}`;
  const lengthAfter = async (...before: string[]): Promise<Value | undefined> =>
    (await ask(...before, add, add, add, "XLEN frames")).at(-1);
  expect(await lengthAfter()).toBe(1);
  expect(await lengthAfter("CONFIG SET stream-node-max-bytes 4gb")).toBe(4);
  expect(await lengthAfter("CONFIG SET stream-node-max-bytes 4096")).toBe(1);
});

test("stream-node-max-entries: so many entries are trimmed together", async () => {
  await ask(...Array.from({ length: 25 }, () => "XADD stream * a b"));
  const trim = "XTRIM stream MAXLEN ~ 0 LIMIT 15";
  expect(await ask(trim, "CONFIG SET stream-node-max-entries 10", trim)).toEqual([0, "OK", 10]);
});

test("min-replicas-to-write: nothing is written with too few followers", async () => {
  const refusal = "NOREPLICAS Not enough good replicas to write.";
  expect(await ask("WAIT 1 0", "WAITAOF 1 0 0")).toEqual([0, [1, 0]]);
  await ask("SET text a", "CONFIG SET min-replicas-to-write 1");
  expect(await ask("SET text b", "BLPOP list 1", "GET text")).toEqual([refusal, refusal, "a"]);
  expect(await ask("MULTI", "SET text b", "EXEC")).toEqual([
    "OK",
    "QUEUED",
    `EXECABORT Transaction discarded because of: ${refusal}`,
  ]);
  const [wrote, read] = await ask(
    "EVAL return(redis.call('SET','text','b')) 0",
    "EVAL return(redis.call('GET','text')) 0",
  );
  expect([String(wrote).startsWith(refusal), read]).toEqual([true, "a"]);
  expect(await ask("CONFIG SET min-replicas-to-write 0", "SET text b")).toEqual(["OK", "OK"]);
});

test("notify-keyspace-events: new keys are published if n is there, also beside A", async () => {
  const events: Value[] = [];
  const port = Number(new URL(server.clientUrls[0] ?? "").port);
  const listener = await Resp3Client.connect(port, ([kind, , text = ""]) => {
    if (kind === "message") {
      events.push(text);
    }
  });
  await Promise.race([listener.send("SUBSCRIBE __keyspace@0__:fresh"), listener.send("PING")]);
  for (const classes of ["KAn", "KA"]) {
    await ask(`CONFIG SET notify-keyspace-events ${classes}`, "SET fresh 1", "DEL fresh");
  }
  await expect.poll(() => events).toEqual(["new", "set", "del", "set", "del"]);
  listener.close();
});

test("a key that is renamed or moved is new before the old one is removed", async () => {
  const events: Value[] = [];
  const port = Number(new URL(server.clientUrls[0] ?? "").port);
  const listener = await Resp3Client.connect(port, ([kind, , , text = ""]) => {
    if (kind === "pmessage") {
      events.push(text);
    }
  });
  await ask("CONFIG SET notify-keyspace-events KAn", "SET moving:a 1");
  await Promise.race([listener.send("PSUBSCRIBE __keyspace@*__:moving:*"), listener.send("PING")]);
  await ask("RENAME moving:a moving:b", "MOVE moving:b 5");
  const expected = ["new", "rename_from", "rename_to", "new", "move_from", "move_to"];
  await expect.poll(() => events).toEqual(expected);
  listener.close();
});

test("INFO counts a script once, also if others were executed with it", async () => {
  const { port } = new URL(server.clientUrls[0] ?? "");
  const clients = await Promise.all(
    Array.from({ length: 20 }, () => Resp3Client.connect(Number(port))),
  );
  await ask("CONFIG RESETSTAT");
  await Promise.all(clients.map((each) => each.send("EVAL redis.call('INCR','n') 0")));
  clients.forEach((each) => each.close());
  expect(String(await client.send("INFO commandstats"))).toContain("cmdstat_incr:calls=20,");
});
