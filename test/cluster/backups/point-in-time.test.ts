// A continuous backup under writes of all protocols, while leaders and the backup are killed.
// It is restored to random times, and compared with what clients were told by then.

import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { afterAll, expect, test } from "vitest";
import { SeededRng } from "../../../src/base/index.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { nextSecond, UndoWorld } from "../../ctl/undo/undo-world.ts";
import { RawDynamoDb } from "../../protocols/dynamodb/support.ts";
import { printed, RunningControl } from "../../support/control.ts";
import { askMemcached } from "../../support/memcached.ts";
import { ClusterProcesses, withTimeout } from "../../support/processes.ts";
import { chosenSeed } from "../../support/seed.ts";
import { killLeader } from "../leader.ts";

/** Writes the numbers from 0 on, each until it is acknowledged. */
class Writer {
  readonly times: { readonly sentMs: number; readonly acknowledgedMs: number }[] = [];

  async run(write: (number: number, turn: number) => Promise<unknown>, stop: AbortSignal) {
    for (let turn = 0; !stop.aborted; await sleep(10)) {
      const sentMs = Date.now();
      const attempt = () => withTimeout(write(this.times.length, turn), 10_000, () => "late");
      while (
        await attempt().then(
          () => false,
          () => true,
        )
      ) {
        turn++;
        await sleep(50);
      }
      this.times.push({ sentMs, acknowledgedMs: Date.now() });
    }
  }

  /** They must be the first ones: all that were acknowledged by then, and no unsent one. */
  expectAsOf(atMs: number, numbers: readonly number[]): void {
    expect(numbers.toSorted((a, b) => a - b)).toEqual(numbers.map((_, at) => at));
    const acknowledged = this.times.filter(({ acknowledgedMs }) => acknowledgedMs < atMs);
    expect(numbers.length).toBeGreaterThanOrEqual(acknowledged.length);
    expect(numbers.length).toBeLessThanOrEqual(
      this.times.filter(({ sentMs }) => sentMs < atMs).length,
    );
  }
}

const writers = {
  etcd: new Writer(),
  redis: new Writer(),
  memcached: new Writer(),
  table: new Writer(),
};
const directory = await mkdtempDisposable(join(tmpdir(), "quorate-times-"));
const place = join(directory.path, "backup");
const rng = new SeededRng(chosenSeed());
let [fromMs, untilMs] = [0, 0];

async function writeUntil(cluster: ClusterProcesses, stop: AbortSignal): Promise<void> {
  const ports = cluster.members.map(({ options }) => options.clientPort);
  const portOf = (turn: number): number => ports[turn % ports.length] as number;
  const clients = ports.map((port) =>
    new Redis({ port, host: "127.0.0.1", enableOfflineQueue: false }).on("error", () => undefined),
  );
  await using store = new Quorate({ endpoints: cluster.endpoints });
  // Beside the set, what a replay can repeat only on the exact state: chance, time, the trash.
  const script = `redis.call('SADD', 'numbers', ARGV[1]) redis.call('SELECT', 1)
    redis.call('SET', math.random(100), 'v', 'PX', 500) if ARGV[1] % 50 == 0 then redis.call('FLUSHDB') end`;
  await Promise.all([
    writers.etcd.run((number) => store.put(`n/${number}`, String(number)), stop),
    writers.redis.run(
      (number, turn) => (clients[turn % ports.length] as Redis).eval(script, 0, number),
      stop,
    ),
    writers.memcached.run(async (number, turn) => {
      expect(await askMemcached(portOf(turn), `set ${number} 0 0 1\r\nv`)).toBe("STORED\r\n");
    }, stop),
    writers.table.run((number, turn) => {
      const input = { TableName: "Numbers", Item: { id: { S: String(number) } } };
      return new RawDynamoDb(`http://127.0.0.1:${portOf(turn)}`).call("PutItem", input);
    }, stop),
  ]);
  clients.forEach((client) => client.disconnect());
}

/** Until each writer has had further writes acknowledged, over some seconds. */
async function progress(): Promise<void> {
  await nextSecond().then(nextSecond);
  for (const { times } of Object.values(writers)) {
    const count = times.length;
    await expect.poll(() => times.length, { timeout: 60_000 }).toBeGreaterThan(count + 5);
  }
}

test("goes on without a gap over kills of leaders and of itself", async () => {
  // The log in memory is cut often, so that it is read from the disk as well.
  await using cluster = await ClusterProcesses.start(3, [
    "--snapshot-count=200",
    "--snapshot-catchup-entries=20",
  ]);
  const tables = new RawDynamoDb(`http://${cluster.endpoints[0]}`);
  await tables.call("CreateTable", {
    TableName: "Numbers",
    KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
    AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
    BillingMode: "PAY_PER_REQUEST",
  });
  const stop = new AbortController();
  const writing = writeUntil(cluster, stop.signal);
  const save = [
    `--endpoints=${cluster.endpoints.join()}`,
    "backup",
    "save",
    place,
    "--continuous",
    "--every=8s",
  ];
  using first = new RunningControl(save);
  await expect.poll(() => first.out, { timeout: 60_000 }).toContain("Saved");
  fromMs = Date.parse(await nextSecond());
  await progress();
  await killLeader(cluster, progress);
  await progress();
  first.kill("SIGKILL");
  await progress();
  using second = new RunningControl(save);
  await progress();
  await killLeader(cluster, progress);
  stop.abort();
  await writing;
  untilMs = Date.parse(await nextSecond());
  second.kill("SIGINT");
  expect((await second.end()).exit).toBe(0);
  expect(first.err + second.err).not.toContain("Warning");
}, 300_000);

afterAll(() => directory.remove());

test.for(Array.from({ length: 20 }, (_, round) => round))(
  "has what was committed by a random time, and nothing later: round %i",
  { timeout: 60_000 },
  async (round) => {
    const atMs = fromMs + 1_000 * rng.below((untilMs - fromMs) / 1_000 + 1);
    const dataDir = join(directory.path, String(round));
    await printed([
      "backup",
      "restore",
      place,
      `--to=${new Date(atMs).toISOString()}`,
      `--data-dir=${dataDir}`,
    ]);
    await using world = await UndoWorld.start({ dataDir });
    const numbersIn = (text: string, pattern: RegExp): number[] =>
      (text.match(pattern) ?? []).map(Number);
    writers.etcd.expectAsOf(
      atMs,
      numbersIn(await world.ctl("get", "--prefix", "n/", "--print-value-only"), /\d+/g),
    );
    writers.redis.expectAsOf(atMs, (await world.redis.smembers("numbers")).map(Number));
    const items = await world.memcached(
      `get ${writers.memcached.times.map((_, at) => at).join(" ")}`,
    );
    writers.memcached.expectAsOf(atMs, numbersIn(items, /(?<=^VALUE )\d+/gm));
    writers.table.expectAsOf(atMs, (await world.idsIn("Numbers")).map(Number));
  },
);

test("is verified against what the members had", { timeout: 60_000 }, async () => {
  expect(await printed(["backup", "verify", place])).toMatch(/matched the cluster [1-9]/);
});
