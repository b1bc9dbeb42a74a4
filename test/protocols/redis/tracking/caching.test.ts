// Client-side caching on several members: what a client has cached is never older than what any
// client was told before.

import { afterAll, beforeAll, expect, test } from "vitest";
import { startTestCluster, type TestCluster } from "../../../../src/testing/index.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

const keys = Array.from({ length: 6 }, (_, at) => `key:${at}`);
const rounds = 20;

let cluster: TestCluster;
let ports: readonly number[];

beforeAll(async () => {
  cluster = await startTestCluster(3);
  ports = cluster.clientUrls.map((url) => Number(new URL(url).port));
});

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
});

/** Reads a key that is not in KEYS. */
const script = "return(redis.call('GET',ARGV[1])) 0";

/** What a client reads, so that reads run alone, through the log, in transactions and scripts. */
const plans: readonly ((key: string, other: string) => readonly string[])[] = [
  (key, other) => [`GET ${key}`, `GET ${other}`],
  (key, other) => [`GET ${key}`, "INCR own", `GET ${other}`],
  (key, other) => ["MULTI", `GET ${key}`, "INCR own", `GET ${other}`, "EXEC"],
  (key, other) => [`EVAL_RO ${script} ${key}`, `EVAL_RO ${script} ${other}`],
  (key, other) => [`EVAL ${script} ${key}`, `EVAL ${script} ${other}`],
  (key, other) => ["MULTI", `EVAL ${script} ${key}`, "INCR own", `EVAL ${script} ${other}`, "EXEC"],
];

/** The newest value of each key that some writer was told. */
const acknowledged = new Map<string, number>();
const outdated: string[] = [];
let isOver = false;

async function write(port: number): Promise<void> {
  const client = await Resp3Client.connect(port);
  for (let at = port; !isOver; at += 5) {
    const key = keys[at % keys.length] as string;
    const value = Number(await client.send(`INCR ${key}`));
    acknowledged.set(key, Math.max(value, acknowledged.get(key) ?? 0));
  }
  client.close();
}

/** Returns how often the cache was used. */
async function read(port: number, mode: string, plan: (typeof plans)[number]): Promise<number> {
  const cache = new Map<string, number>();
  const client = await Resp3Client.connect(port, ([, gone]) => {
    if (gone === null) {
      cache.clear();
    }
    for (const key of (gone ?? []) as readonly string[]) {
      cache.delete(key);
    }
  });
  await client.send(`CLIENT TRACKING ON ${mode}`.trim());
  let hits = 0;
  for (let round = 0; round < rounds; round++) {
    const known = new Map(acknowledged);
    const commands = plan(keys[round % 6] as string, keys[(round * 5 + 1) % 6] as string);
    const read = commands.filter((command) => command.includes("GET"));
    const keep = (command: string | undefined, reply: Value): void => {
      if (command?.includes("GET") === true && reply !== "QUEUED") {
        cache.set(command.slice(command.lastIndexOf(" ") + 1), Number(reply));
      }
    };
    await new Promise<void>((resolve) => {
      client.cork(() =>
        commands.forEach((command, at) =>
          client.ask(command, (reply) => {
            keep(command, reply);
            if (command === "EXEC") {
              const [first, , second] = reply as readonly Value[];
              keep(read[0], first as Value);
              keep(read[1], second as Value);
            }
            if (at === commands.length - 1) {
              for (const [key, value] of cache) {
                const least = known.get(key) ?? 0;
                if (value < least) {
                  outdated.push(`${key} is ${value} and not ${least}, ${mode} ${commands[0]}`);
                }
                hits++;
              }
              resolve();
            }
          }),
        ),
      );
    });
  }
  client.close();
  return hits;
}

test("no cache is older than what was acknowledged before a read", async () => {
  const writers = ports.map(write);
  const readers = ports.flatMap((port, at) => [
    ...plans.map((plan) => read(port, "", plan)),
    read(port, "BCAST PREFIX key:", plans[at] as (typeof plans)[number]),
  ]);
  try {
    expect(Math.min(...(await Promise.all(readers)))).toBeGreaterThan(rounds);
    expect(outdated).toEqual([]);
  } finally {
    isOver = true;
    await Promise.all(writers);
  }
}, 120_000);

const told = (key: string): Value => ["invalidate", [key]];

test.each(["EVAL", "EVAL_RO"])("%s tracks what each script reads, and no more", async (name) => {
  const pushes: Value[] = [];
  const client = await Resp3Client.connect(ports[0] as number, (push) => pushes.push(push));
  const other = await Resp3Client.connect(ports[0] as number);
  const toldAfter = async (...sent: readonly Promise<Value>[]): Promise<readonly Value[]> => {
    await Promise.all(sent);
    await other.send("MSET a 1 b 1 c 1 d 1 e 1");
    await client.send("EXISTS none");
    return pushes.splice(0);
  };
  await client.send("CLIENT TRACKING ON");
  const together = await toldAfter(
    other.send(`${name} ${script} a`),
    client.send(`${name} return(redis.call('MGET','b','c')) 1 d`),
    client.send(`${name} return(1) 1 e`),
  );
  expect(together).toEqual(["b", "c"].map(told));

  const wide = "string.rep('x',50000):gsub('.',function()redis.call('GET','a')end)";
  expect(await toldAfter(client.send(`${name} ${wide} 0`))).toEqual([["invalidate", null]]);

  await client.send("CLIENT TRACKING OFF");
  await client.send("CLIENT TRACKING ON OPTIN");
  await client.send(`${name} ${script} a`);
  await client.send("CLIENT CACHING YES");
  expect(await toldAfter(client.send(`${name} ${script} b`))).toEqual([told("b")]);
  client.close();
  other.close();
});

test("a change right behind a script is invalidated by its key", async () => {
  const pushes: Value[] = [];
  const client = await Resp3Client.connect(ports[0] as number, (push) => pushes.push(push));
  await client.send("CLIENT TRACKING ON");
  client.cork(() => {
    void client.send(`EVAL ${script} late`);
    void client.send("SET late 1");
  });
  await client.send("EXISTS none");
  expect(pushes).toEqual([told("late")]);
  client.close();
});
