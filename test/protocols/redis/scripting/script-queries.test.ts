// INFO, PUBSUB and the count of PUBLISH in scripts, which are rolled back until they have answers.

import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { nobody, utf8 } from "../../../../src/base/index.ts";
import { noSubscribers } from "../../../../src/protocols/redis/executor/query-answers.ts";
import {
  startTestCluster,
  type TestCluster,
  type TestMember,
} from "../../../../src/testing/index.ts";
import { type Plain, plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

type Line = string | readonly string[];

const evalOf = (text: string, ...args: string[]): Line => ["EVAL", text, "0", ...args];
const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1);

function pipeline(client: Resp3Client, lines: readonly Line[]): Promise<Value[]> {
  let replies: Promise<Value>[] = [];
  client.cork(() => {
    replies = lines.map((line) => client.send(line));
  });
  return Promise.all(replies);
}

describe("on three members", () => {
  let cluster: TestCluster;
  const connect = ({ clientUrl }: TestMember): Promise<Resp3Client> =>
    Resp3Client.connect(Number(new URL(clientUrl).port));

  async function clientOf(role: string): Promise<Resp3Client> {
    const leader = await cluster.leader();
    const member = cluster.members.find((each) => (each === leader) === (role === "leader"));
    const client = await connect(member as TestMember);
    onTestFinished(() => client.close());
    await client.send("FLUSHALL");
    await expect.poll(() => client.send("SPUBLISH part x")).toBe(3);
    return client;
  }

  beforeAll(async () => {
    cluster = await startTestCluster(3);
    for (const member of cluster.members) {
      void pipeline(await connect(member), ["SUBSCRIBE news", "PSUBSCRIBE n*", "SSUBSCRIBE part"]);
    }
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  describe.each(["leader", "follower"])("through a %s", (role) => {
    it.each(["EVAL", "EVAL_RO"])("%s gets what the client would", async (name) => {
      const client = await clientOf(role);
      const lines = [
        ...["PUBSUB NUMSUB news part", "PUBSUB NUMSUB", "PUBSUB SHARDNUMSUB news part"],
        ...["PUBSUB CHANNELS", "pubsub channels x*", "PUBSUB SHARDCHANNELS p*", "PUBSUB NUMPAT"],
        ...["PUBSUB CHANNELS a b", "INFO cluster modules", "INFO no-section"],
      ];
      const text = "redis.setresp(3) return redis.pcall(unpack(ARGV))";
      const replies = await pipeline(
        client,
        lines.map((line) => [name, text, "0", ...line.split(" ")]),
      );
      expect(replies).toEqual(await pipeline(client, lines));
      expect(replies[0]).toEqual(["news", 3, "part", 0]);
    });

    it("all members store what the member of the client has told", async () => {
      const client = await clientOf(role);
      const text = `local id = redis.call('info'):match('run_id:(%x+)')
        local policy = redis.call('info', 'memory'):match('maxmemory_policy:(%a+)')
        redis.call('append', 'seen', id .. policy .. redis.call('publish', 'ne' .. 'ws', 'x'))`;
      await client.send(evalOf(text));
      const [, id] = /run_id:(\w+)/.exec(String(await client.send("INFO server"))) ?? [];
      for (const member of cluster.members) {
        expect(await (await connect(member)).send("GET seen")).toBe(`${id}noeviction6`);
      }
    });

    it.each([2, 600])("a long pipeline keeps its order if one in %i asks", async (share) => {
      const client = await clientOf(role);
      const counting = "return redis.call('incr', 'n')";
      const asking = `redis.call('pubsub', 'numsub', ARGV[1]) ${counting}`;
      const lines = numbers(600).map((at) =>
        evalOf(at % share === 1 ? asking : counting, `c${at}`, ...numbers(12).map(String)),
      );
      expect(await pipeline(client, lines)).toEqual(numbers(600));
    });

    it.each(["PING", "WATCH other"])(
      "a transaction behind %s writes and publishes once",
      async (first) => {
        const client = await clientOf(role);
        const heard: Value[] = [];
        const { port } = new URL((await cluster.leader()).clientUrl);
        const listener = await Resp3Client.connect(Number(port), (push) =>
          heard.push(push[2] ?? null),
        );
        void listener.send("SUBSCRIBE once");
        await expect.poll(() => client.send("PUBSUB NUMSUB once")).toEqual(["once", 1]);
        const script = evalOf(
          "redis.call('publish','once','b') return redis.call('pubsub','numpat')",
        );
        const lines = [first, "MULTI", "INCR n", "PUBLISH once a", script, "INCR n", "EXEC"];
        expect((await pipeline(client, lines)).at(-1)).toEqual([1, 1, 1, 2]);
        await client.send("PUBLISH once end");
        await expect.poll(() => heard).toEqual([1, "a", "b", "end"]);
        listener.close();
        await expect.poll(() => client.send("PUBSUB NUMSUB once")).toEqual(["once", 0]);
      },
    );
  });

  it("holds a script to the rules of its user", async () => {
    const client = await clientOf("leader");
    await client.send("ACL SETUSER limited on >secret +eval +pubsub|numpat");
    await client.send("AUTH limited secret");
    const call = (...words: string[]): Promise<Value> =>
      client.send(evalOf("return redis.call(unpack(ARGV))", ...words));
    expect(await call("pubsub", "numpat")).toBe(1);
    expect(await call("pubsub", "channels")).toMatch(/^ERR ACL failure in script/);
    expect(await call("info")).toMatch(/^ERR ACL failure in script/);
  });
});

/** Each of the channels "1" to `channelCount` has a subscriber. */
async function run(channelCount: number, ...scripts: string[]) {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const countOf = (name: Uint8Array): number =>
    Number(Number(Buffer.from(name).toString()) <= channelCount);
  let entries = 0;
  const replies: Plain[] = await redis.on(leader, async (data) => {
    data.scriptQueries.subscribers = {
      ...noSubscribers,
      names: () => numbers(channelCount).map((number) => utf8(String(number))),
      allCount: (_, name) => countOf(name),
      allNameCount: (kind) => (kind === "channels" ? channelCount : 0),
      allReceivers: ({ channel }) => countOf(channel),
    };
    using execute = vi.spyOn(
      (leader.node as NonNullable<typeof leader.node>).operations,
      "execute",
    );
    const commands = scripts.map((text) => commandOf(`EVAL ${text.replaceAll(" ", "\t")} 0 1 x`));
    const all = await data.commands.run(nobody, commands);
    entries = execute.mock.calls.length;
    return all.map(plain);
  });
  return { replies, entries };
}

it.each([
  ["redis.call('publish', 2, '')", null, 1],
  ["return redis.call('publish', ARGV[1], '')", 1, 1],
  ["return redis.call('publish', ARGV[2], '')", 0, 1],
  ["return redis.call('publish', 2, '')", 1, 2],
  ["local _, n = pcall(redis.call, 'publish', 2, '') return n", 1, 2],
  ["return coroutine.wrap(function() return 1 + redis.call('publish', 2, '') end)()", 2, 2],
  [
    "local n = 0 for c = 1, 500 do n = n + redis.call('pubsub', 'numsub', c)[2] end return n",
    20,
    2,
  ],
  ["return redis.call('pubsub', 'numsub', math.random())[2]", 1, 2],
])("%s answers %s in %i entries", async (script, reply, entries) => {
  expect(await run(20, script)).toEqual({ replies: [reply], entries });
});

it("does not refuse a script for the work that a guess has led to", async () => {
  const script = `while redis.call('pubsub', 'numsub', 1)[2] == 0 do
      redis.call('set', 'k', 1) redis.call('sadd', 's', ('x'):rep(4096):rep(4096))
    end
    return redis.call('exists', 'k')`;
  expect(await run(1, script)).toEqual({ replies: [0], entries: 2 });
});

const firstUnheard =
  "local c = 1 while redis.call('pubsub', 'numsub', c)[2] > 0 do c = c + 1 end return c";
const modest = "return {redis.call('incr', 'n'), redis.call('pubsub', 'numsub', 99)[2]}";

it("gives all counts to a script whose queries depend on each other", async () => {
  expect(await run(100, firstUnheard)).toEqual({ replies: [101], entries: 9 });
});

it.each([firstUnheard, "return redis.call('pubsub', 'channels')"])(
  "fails only the script whose answers do not fit: %s",
  async (script) => {
    const { replies } = await run(40_000, modest, script, modest);
    expect(replies).toEqual([[1, 1], expect.stringMatching(/too many or too large/), [2, 1]]);
  },
);
