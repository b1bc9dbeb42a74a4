// Random requests have the same answers here and on Debian's memcached.

import { expect, it } from "vitest";
import { startNode } from "../../../src/server/start-node.ts";
import { chosenSeed } from "../../support/seed.ts";
import { binaryDialect, packet } from "./compare/binary-requests.ts";
import { compareSequence, type Dialect } from "./compare/compare.ts";
import { isMemcachedInstalled, MemcachedServer, Peer } from "./compare/peers.ts";
import { textDialect } from "./compare/text-requests.ts";

const durationMs = 3_000;
const isInstalled = isMemcachedInstalled();
if (!isInstalled) {
  process.stdout.write("memcached is not installed: nothing to compare with\n");
}

it.skipIf(!isInstalled).each([
  ["text", textDialect],
  ["binary", binaryDialect],
])("answers requests in %s as memcached does", async (name, dialect) => {
  await using server = await MemcachedServer.start();
  await using node = await startNode({ memory: true });
  const here = await Peer.connect(Number(new URL(node.clientUrl).port));
  const there = await Peer.connect(server.port);
  const seed = chosenSeed();
  const untilMs = performance.now() + durationMs;
  let sequences = 0;
  for (; performance.now() < untilMs; sequences++) {
    const found = await compareSequence(dialect, here, there, seed + sequences);
    expect(found && `seed ${seed + sequences}\n${found}`).toBe(undefined);
  }
  here.close();
  there.close();
  process.stdout.write(`compared ${sequences} sequences of ${name} requests, seed ${seed}\n`);
  expect(sequences).toBeGreaterThan(0);
});

const long = "k".repeat(251);
const large = "x".repeat(600_000);

/** Each begins with the key "p:a", which holds 1; ";" ends a line. */
const rareTexts = [
  "me p:a;mg p:a h;mg p:a h;me p:a;me none",
  "mg p:a h u;mg p:a h;set p:a 0 0 1;2;mg p:a h",
  "touch p:a 0;mg p:a h",
  "get p:a;md p:a I;mg p:a h",
  "md p:a I;mg p:a h",
  "get p:a;flush_all;mg p:a N30 h",
  "md p:a I T100;mg p:a t v;md p:a I T-1;mg p:a",
  `me ${long};me !!! b;me YWJ b;me YWJj b`,
  `mg ${long};md ${long};ma ${long};incr ${long} 1;delete ${long}`,
  `ma p:a MX;mg p:a${" v".repeat(21)}`,
  `append p:a 0 0 600000;${large};append p:a 0 0 600000;${large};mg p:a s`,
  "stats cachedump;stats cachedump 1;stats cachedump x 1;stats cachedump 1 x",
  "lru_crawler metadump;stats detail;stats detail x",
  "get p:a p:b plain;add p:a:b 0 0 1;1;delete p:b;stats detail dump",
  "incr p:a 1;decr p:b 1;stats detail dump",
  // The key is "a\r\nEND\r\n:1".
  "ms YQ0KRU5EDQo6MQ== 1 b;1;stats detail dump",
  "stats detail off;get p:a;stats detail dump",
  "touch p:a 10;touch none 10;gat 10 p:a none;mg p:a T10;stats",
  "me p:a;me none;stats",
  "md p:a C0;md none;stats",
  "set p:a 0 0 1;x;incr p:a 1;decr p:a 1;stats",
  `set p:a 0 0 1200000;${large}${large};add p:a 0 0 1200000;${large}${large};stats`,
].map((text) => `${text};`.replaceAll(";", "\r\n"));

const rarePackets = [
  packet(0x80, 0x00, { key: "p:b" }),
  ...["dump", "off", "x"].map((word) => packet(0x80, 0x10, { key: `detail ${word}` })),
  packet(0x80, 0x10, { key: "nonsense" }),
  packet(0x80, 0x20, {}),
  packet(0x80, 0x21, { key: "PLAIN", value: "\0ada\0secret" }),
].join("");

/** Of the fields of `stats`, those that count commands; without what tells of memory or time. */
function comparable(answer: string): string {
  const counter = /^STAT (?:cmd_|(?:get|touch|delete|incr|decr|cas)_(?:hits|misses)|store_)/;
  const lines = answer.replaceAll(/ (?:cas|size|la)=\d+/g, "").split("\r\n");
  const others = lines.filter((line) => !line.startsWith("STAT "));
  return [...others, ...lines.filter((line) => counter.test(line)).sort()].join(";");
}

it.skipIf(!isInstalled)("answers rare requests, and counts them, as memcached does", async () => {
  await using server = await MemcachedServer.start();
  await using node = await startNode({ memory: true });
  const ask = async (port: number, dialect: Dialect, request: string): Promise<string> => {
    const peer = await Peer.connect(port);
    const answer = await peer.ask(request + dialect.fence, dialect.fenceAnswer);
    peer.close();
    return dialect.comparable(answer);
  };
  const start = "flush_all\r\nmg p:a h\r\nset p:a 0 0 1\r\n1\r\nstats reset\r\n";
  const cases = [
    ...rareTexts.map((request) => [textDialect, request] as const),
    [binaryDialect, rarePackets] as const,
  ];
  for (const [dialect, request] of cases) {
    const [here, there] = await Promise.all(
      [Number(new URL(node.clientUrl).port), server.port].map(async (port) => {
        await ask(port, textDialect, `${start}stats detail on\r\n`);
        return comparable(await ask(port, dialect, request));
      }),
    );
    expect.soft(here, request.slice(0, 80)).toBe(there);
  }
});
