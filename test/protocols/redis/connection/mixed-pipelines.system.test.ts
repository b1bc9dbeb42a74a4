// Transactions, messages and commands on the connection between the writes of one pipeline.

import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { type Rng, SeededRng } from "../../../../src/base/index.ts";
import { ReadIndex } from "../../../../src/node/reads/read-index.ts";
import {
  startTestCluster,
  type TestCluster,
  type TestMember,
} from "../../../../src/testing/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await startTestCluster(3);
});

afterAll(() => cluster[Symbol.asyncDispose]());

async function connect(
  { clientUrl }: TestMember,
  onPush?: (items: readonly Value[]) => void,
): Promise<Resp3Client> {
  const client = await Resp3Client.connect(Number(new URL(clientUrl).port), onPush);
  onTestFinished(() => client.close());
  return client;
}

function sendTogether(client: Resp3Client, lines: readonly string[]): Promise<Value[]> {
  const replies: Promise<Value>[] = [];
  client.cork(() => replies.push(...lines.map((line) => client.send(line))));
  return Promise.all(replies);
}

async function entryCount(client: Resp3Client): Promise<number> {
  const information = String(await client.send("INFO replication"));
  return Number(/master_repl_offset:(\d+)/.exec(information)?.[1]);
}

const allTemplates = [
  ...["INCR ?", "INCR ?", "GET ?", "DEL ?", "RPUSH ? x", "LPOP ?", "LTRIM ? 0 1", "APPEND ? 1"],
  ...["PUBLISH c ?", "SPUBLISH c ?", "EVAL return(redis.call('publish','c',KEYS[1])) 1 ?"],
  ...["EVAL for\tat=1,3e5\tdo\tend 0", "EVAL for\tat=1,3e6\tdo\tend 0"],
  ...["MULTI", "MULTI", "MULTI", "EXEC", "EXEC", "EXEC", "EXEC", "DISCARD", "WATCH ?", "UNWATCH"],
  ...["PING", "ECHO ?", "SELECT 1", "SELECT 0", "SELECT 99", "CLIENT GETNAME", "GET", "NONE"],
];

/** The slow ones end the time for reads that are executed together. */
const readTemplates = [
  ...["GET ?", "STRLEN ?", "EVAL_RO for\tat=1,3e6\tdo\tend 0", "PING", "SELECT 1", "SELECT 0"],
  ...["MULTI", "MULTI", "EXEC", "EXEC", "ECHO ?"],
];

function randomLines(rng: Rng, templates: readonly string[], count: number): string[] {
  return Array.from({ length: count }, () =>
    (templates[rng.below(templates.length)] as string).replace("?", `k${rng.below(3)}`),
  );
}

describe.each([0, 1, 2])("through member %i", (index) => {
  const member = (): TestMember => cluster.members[index] as TestMember;

  /** The replies, and what the client itself and a subscriber are told. */
  async function play(send: (client: Resp3Client) => Promise<Value[]>): Promise<object> {
    const invalidated = new Set<string>();
    const client = await connect(member(), (push) => invalidated.add(String(push)));
    await client.send("FLUSHALL");
    await client.send(`CLIENT TRACKING ${index === 0 ? "OFF" : "ON"}`);
    const heard: string[] = [];
    const subscriber = await connect(member(), (push) => heard.push(push.slice(1).join(" ")));
    subscriber.ask("PSUBSCRIBE c __keyspace*", () => undefined);
    await expect.poll(() => heard.length).toBe(2);
    const replies = await send(client);
    await sendTogether(client, ["DISCARD", "PUBLISH c end"]);
    await expect.poll(() => heard.at(-1)).toBe("c c end");
    client.close();
    subscriber.close();
    await expect.poll(async () => (await connect(member())).send("PUBSUB NUMPAT")).toBe(0);
    return { replies, heard, invalidated };
  }

  it("do the same together as one by one", async () => {
    const seed = chosenSeed();
    const rng = new SeededRng(seed + index);
    const lines = [
      ...randomLines(rng, allTemplates, 400),
      ...["DISCARD", "UNWATCH", "CLIENT GETNAME"],
      ...randomLines(rng, readTemplates, 150),
    ];
    const oneByOne = await play(async (client) => {
      const replies = [];
      for (const line of lines) {
        replies.push(await client.send(line));
      }
      return replies;
    });
    expect(await play((client) => sendTogether(client, lines)), `seed ${seed}`).toEqual(oneByOne);
  });

  it("share few entries of the log", async () => {
    const client = await connect(member());
    await client.send("DEL n");
    const before = await entryCount(client);
    const round = ["MULTI", "INCR n", "PUBLISH c 1", "EXEC", "PING", "SELECT 0", "PUBLISH c 2"];
    const replies = await sendTogether(client, Array.from({ length: 200 }, () => round).flat());
    expect(replies.slice(-round.length)).toEqual([
      "OK",
      "QUEUED",
      "QUEUED",
      [200, 0],
      "PONG",
      "OK",
      0,
    ]);
    // The clock has entries of its own.
    expect((await entryCount(client)) - before).toBeLessThan(50);
  });

  it("share few rounds with the leader if they only read", async () => {
    const client = await connect(member());
    await client.send("SET r 1");
    const linearize = vi.spyOn(ReadIndex.prototype, "linearize");
    onTestFinished(() => linearize.mockRestore());
    const round = ["MULTI", "GET r", "PTTL r", "EXEC", "PING"];
    const replies = await sendTogether(client, Array.from({ length: 200 }, () => round).flat());
    expect(replies.slice(-round.length)).toEqual(["OK", "QUEUED", "QUEUED", ["1", -1], "PONG"]);
    expect(linearize.mock.calls.length).toBeLessThan(50);
  });

  it("are never seen half done, wherever an entry ends", async () => {
    const [writer, reader] = [await connect(member()), await connect(member())];
    await writer.send("MSET a 0 b 0");
    const slow = "EVAL for\tat=1,3e5\tdo\tend 0";
    const round = ["MULTI", "INCR a", slow, ...Array<string>(4).fill("GET a"), "INCR b", "EXEC"];
    let isDone = false;
    void sendTogether(writer, Array.from({ length: 150 }, () => round).flat()).then(() => {
      isDone = true;
    });
    const seen = new Set<Value>();
    while (!isDone) {
      const [a, b] = (await reader.send("MGET a b")) as [Value, Value];
      expect(a).toBe(b);
      seen.add(a);
    }
    expect(seen.size).toBeGreaterThan(1);
  });
});
