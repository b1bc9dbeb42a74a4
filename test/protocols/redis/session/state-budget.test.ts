// What all Redis connections together keep on a member is bounded, and those that want much leave
// memory for the others.

import { expect, it } from "vitest";
import { BufferedTotal } from "../../../../src/net/listener/index.ts";
import { startTestCluster } from "../../../../src/testing/index.ts";
import { FrontEndWorld, RawClient, talk } from "../support/front-end-world.ts";

const bytesMax = 8 * 1024 * 1024;

function send(client: RawClient, words: readonly string[]): RawClient {
  const lines = words.map((word) => `$${word.length}\r\n${word}\r\n`);
  return client.send(`*${lines.length}\r\n${lines.join("")}`);
}

function namesOf(prefix: string, count: number, lengthBytes = 0): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}:${at}:`.padEnd(lengthBytes, "x"));
}

const prefixed = (names: readonly string[]) => names.flatMap((name) => ["PREFIX", name]);

/** Each takes one to three megabytes. */
const greeds: readonly (readonly [string, (client: string) => readonly string[], string])[] = [
  ["WATCH", (client) => namesOf(client, 3_000), "too many watched keys"],
  ["BLPOP", (client) => [...namesOf(client, 1_000), "0"], "no memory to wait"],
  [
    "XREAD",
    (client) => ["BLOCK", "0", "STREAMS", ...namesOf(client, 1_000), ...Array(1_000).fill("1")],
    "no memory to wait",
  ],
  ["SUBSCRIBE", (client) => namesOf(client, 3_000), "no memory for further subscriptions"],
  ["PSUBSCRIBE", (client) => namesOf(client, 500), "no memory for further subscriptions"],
  [
    "CLIENT",
    (client) => ["TRACKING", "ON", "BCAST", ...prefixed(namesOf(client, 100, 20_000))],
    "no memory for further prefixes",
  ],
];

it.each(greeds)("bounds %s for all connections, and serves others", async (name, argsOf, error) => {
  await using world = await FrontEndWorld.open(undefined, {}, bytesMax);
  const refusals: string[] = [];
  const clients = namesOf("client", 12).map((each) => {
    const client = send(world.connect(), [name, ...argsOf(each)]);
    void client.line().then((line) => line.startsWith("-") && refusals.push(line));
    return client;
  });
  await expect.poll(() => refusals.length).toBeGreaterThan(7);
  expect(refusals).toEqual(refusals.map(() => expect.stringContaining(error)));
  expect(world.stateBytes).toBeGreaterThan(bytesMax / 2);
  expect(world.stateBytes).toBeLessThanOrEqual(bytesMax * 0.75);
  const modest = await talk(world.connect(), [
    [`WATCH ${namesOf("modest", 100).join(" ")}`, "+OK;"],
    [`BLPOP ${namesOf("modest", 50).join(" ")} 0.001`, "*-1;"],
    ["CLIENT TRACKING ON BCAST PREFIX p", "+OK;"],
    ["PSUBSCRIBE p*", "*3;$10;psubscribe;$2;p*;:1;"],
  ]);
  [...clients, modest].forEach(({ socket }) => socket.destroy());
  await expect.poll(() => world.stateBytes).toBe(0);
});

it("leaves half to the others, and a little to each when all is taken", async () => {
  await using world = await FrontEndWorld.open(undefined, {}, bytesMax);
  const watch = (name: string, count: number) =>
    send(world.connect(), ["WATCH", ...namesOf(name, count)]).line();
  expect(await watch("greedy", 9_000)).toBe("-ERR too many watched keys");
  let count = 0;
  while ((await watch(String(count), 350)) === "+OK") {
    count++;
  }
  while ((await watch(String(count), 40)) === "+OK") {
    count++;
  }
  expect(world.stateBytes).toBeLessThanOrEqual(bytesMax);
  for (const name of namesOf("small", 5)) {
    expect(await watch(name, 20)).toBe("+OK");
  }
});

it("bounds the open transactions of many connections, however small each is", async () => {
  const buffered = new BufferedTotal(1024 * 1024);
  await using world = await FrontEndWorld.open(buffered);
  const answers: string[] = [];
  for (const name of namesOf("key", 100, 40_000)) {
    const client = await talk(world.connect(), [["MULTI", "+OK;"]]);
    answers.push(await send(client, ["SET", name, "v"]).line());
  }
  expect(answers.filter((answer) => answer === "+QUEUED").length * 40_000).toBeLessThan(2 ** 21);
  expect(answers.at(-1)).toMatch(/^-ERR no memory/);
  await talk(world.connect(), [["MULTI;INCR n;EXEC", "+OK;+QUEUED;*1;:1;"]]);
});

it("counts a shared channel once, for as long as somebody has it", async () => {
  await using world = await FrontEndWorld.open();
  const subscribe = () => talk(world.connect(), [["PSUBSCRIBE p", "*3;$10;psubscribe;$1;p;:1;"]]);
  const first = await subscribe();
  const aloneBytes = world.stateBytes;
  const second = await subscribe();
  expect(world.stateBytes).toBeLessThan(aloneBytes * 1.1);
  await talk(first, [["RESET", "+RESET;"]]);
  expect(world.stateBytes).toBe(aloneBytes);
  await talk(second, [["RESET", "+RESET;"]]);
  expect(world.stateBytes).toBe(0);
});

it("counts the patterns of other members", async () => {
  await using cluster = await startTestCluster(2, { electionTimeoutMs: 3_000 });
  const [here, there] = cluster.clientUrls as [string, string];
  const stateBytes = async (): Promise<number> => {
    const metrics = await (await fetch(`${here}/metrics`)).text();
    return Number(/^quorate_client_state_bytes (\S+)/m.exec(metrics)?.[1]);
  };
  const client = new RawClient(Number(new URL(there).port));
  send(client, ["PSUBSCRIBE", ...namesOf("pattern", 100)]);
  await expect.poll(stateBytes).toBeGreaterThan(300_000);
  client.socket.destroy();
  await expect.poll(stateBytes).toBe(0);
});
