// Clients that are spread over the members see one server: its subscribers, and its ids.

import { Cluster } from "ioredis";
import { describe, expect, it, onTestFinished } from "vitest";
import { SeededRng, toMemberId, utf8 } from "../../../../src/base/index.ts";
import { connect } from "../../../../src/client/transport/index.ts";
import { StateBudget } from "../../../../src/admission/index.ts";
import { RemoteSubscribers } from "../../../../src/protocols/redis/pubsub/remote-subscribers.ts";
import { SubscriberAnnouncer } from "../../../../src/protocols/redis/pubsub/subscriber-announcer.ts";
import { startTestCluster, type TestMember } from "../../../../src/testing/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

const portOf = ({ clientUrl }: TestMember): number => Number(new URL(clientUrl).port);

async function clientOf(member: TestMember, ...subscriptions: string[]): Promise<Resp3Client> {
  let confirm = (): void => undefined;
  const client = await Resp3Client.connect(portOf(member), () => confirm());
  onTestFinished(() => client.close());
  for (const line of subscriptions) {
    await new Promise<void>((resolve) => {
      confirm = resolve;
      client.ask(line, () => undefined);
    });
  }
  return client;
}

describe("on three members", () => {
  it("counts who comes and goes, also with a member that is killed or starts again", async () => {
    await using cluster = await startTestCluster(3);
    const [one, two, three] = cluster.members as [TestMember, TestMember, TestMember];
    await clientOf(one, "SUBSCRIBE news");
    const leaving = await clientOf(two, "SUBSCRIBE news", "PSUBSCRIBE n*", "SSUBSCRIBE part");
    await clientOf(three, "SUBSCRIBE news", "SUBSCRIBE sports", "PSUBSCRIBE n*");
    const asking = await clientOf(one);
    const countOn = (client: Resp3Client) => expect.poll(() => client.send("PUBSUB NUMSUB news"));

    await expect.poll(() => asking.send("PUBLISH news hello")).toBe(5);
    await expect.poll(() => asking.send("SPUBLISH part hello")).toBe(1);
    await countOn(asking).toEqual(["news", 3]);
    expect(await asking.send("PUBSUB CHANNELS")).toEqual(["news", "sports"]);
    expect(await asking.send("PUBSUB CHANNELS s*")).toEqual(["sports"]);
    expect(await asking.send("PUBSUB CHANNELS sports")).toEqual(["sports"]);
    expect(await asking.send("PUBSUB CHANNELS sport")).toEqual([]);
    expect(await asking.send("PUBSUB NUMPAT")).toBe(1);
    expect(await asking.send("PUBSUB SHARDCHANNELS")).toEqual(["part"]);
    expect(await asking.send("INFO stats")).toContain("pubsub_channels:1\r\n");

    leaving.close();
    await countOn(asking).toEqual(["news", 2]);
    expect(await asking.send("PUBSUB SHARDNUMSUB part")).toEqual(["part", 0]);
    await three.kill();
    await countOn(asking).toEqual(["news", 1]);
    await three.start();
    await countOn(await clientOf(three)).toEqual(["news", 1]);
  });

  it("tells a script how many hear the channels that it is given", async () => {
    await using cluster = await startTestCluster(3);
    const [one, two, three] = cluster.members as [TestMember, TestMember, TestMember];
    await clientOf(one, "SUBSCRIBE news");
    await clientOf(two, "PSUBSCRIBE n*");
    await clientOf(three, "SSUBSCRIBE other");
    const asking = await clientOf(two);
    await expect.poll(() => asking.send("PUBLISH news x")).toBe(2);
    await expect.poll(() => asking.send("SPUBLISH other x")).toBe(1);
    const counts = [
      ...["KEYS[2]", "ARGV[1]", "ARGV[2]"].map((word) => `redis.call('publish',${word},'x')`),
      ...["KEYS[2]", "ARGV[2]"].map((word) => `redis.call('spublish',${word},'x')`),
    ];
    const script = `return(redis.call('set',KEYS[1],table.concat({${counts.join()}})))`;
    await asking.send(`EVAL ${script} 2 counts news now other`);
    for (const member of cluster.members) {
      expect(await (await clientOf(member)).send("GET counts")).toBe("21001");
    }
  });

  it("names the followers as replicas of the leader", async () => {
    await using cluster = await startTestCluster(3);
    const client = await clientOf(await cluster.leader());
    const ids = (lines: Value): string[] => String(lines).match(/\b[\da-f]{40}(?= 127)/g) ?? [];
    const [leader, ...followers] = ids(await client.send("CLUSTER NODES"));
    expect(followers).toHaveLength(2);
    expect(ids(await client.send(`CLUSTER REPLICAS ${leader}`))).toEqual(followers);
    expect(await client.send(`CLUSTER SLAVES ${followers[0]}`)).toMatch(/node is not a master$/);
    expect(await client.send("CLUSTER REPLICAS nobody")).toBe("ERR Unknown node nobody");
  });

  it("takes the id of a client on another member for none of its own", async () => {
    await using cluster = await startTestCluster(3);
    const [one, two] = cluster.members as [TestMember, TestMember];
    const id = String(await (await clientOf(one)).send("CLIENT ID"));
    await clientOf(two);
    const asking = await clientOf(two);
    expect(await asking.send(`CLIENT TRACKING ON REDIRECT ${id}`)).toMatch(/does not exist/);
  });

  it("lists, unblocks and closes the clients of all members", async () => {
    await using cluster = await startTestCluster(3);
    const [one, two, three] = cluster.members as [TestMember, TestMember, TestMember];
    const [asking, waiting, idle] = [
      await clientOf(one),
      await clientOf(two),
      await clientOf(three),
    ];
    await waiting.send("CLIENT SETNAME waiting");
    await idle.send("CLIENT SETNAME idle");
    const names = async (options = ""): Promise<string[]> => {
      const lines = String(await asking.send(`CLIENT LIST${options}`));
      return [...lines.matchAll(/ name=(\w*)/g)].map(([, name = ""]) => name).toSorted();
    };
    await expect.poll(() => names()).toEqual(["", "idle", "waiting"]);

    const id = String(await waiting.send("CLIENT ID"));
    expect(await names(` ID ${id}`)).toEqual(["waiting"]);
    const popped = waiting.send("BLPOP jobs 0");
    await expect.poll(() => asking.send(`CLIENT UNBLOCK ${id} ERROR`)).toBe(1);
    expect(await popped).toMatch(/^UNBLOCKED/);

    expect(await asking.send(`CLIENT KILL LADDR 127.0.0.1:${portOf(two)}`)).toBe(1);
    expect(await asking.send("CLIENT KILL 127.0.0.1:1")).toBe("ERR No such client");
    await expect.poll(() => names()).toEqual(["", "idle"]);
    await two.kill();
    expect(await asking.send("CLIENT KILL TYPE NORMAL")).toBe(1);
    await expect.poll(() => names()).toEqual([""]);
  });

  it("tells sentinel clients of the new master when the old one is gone, and not before", async () => {
    await using cluster = await startTestCluster(3, { electionTimeoutMs: 1_000 });
    const first = await cluster.leader();
    const [second, third] = cluster.members.filter((each) => each !== first) as [
      TestMember,
      TestMember,
    ];
    const heard: Value[] = [];
    const listener = await Resp3Client.connect(portOf(third), (items) =>
      heard.push(items.at(-1) as Value),
    );
    onTestFinished(() => listener.close());
    listener.ask("SUBSCRIBE +switch-master", () => undefined);
    await expect.poll(() => heard).toEqual([1]);

    const targetId = second.status().memberId;
    const moving = connect({ endpoints: [first.endpoint] });
    onTestFinished(() => moving.close());
    await moving.moveLeader(first.endpoint, targetId);
    const asking = await clientOf(third);
    const master = ["127.0.0.1", String(portOf(second))];
    await expect
      .poll(() => asking.send("SENTINEL get-master-addr-by-name mymaster"))
      .toEqual(master);
    await asking.send("DEBUG SLEEP 0.3");
    expect(heard).toEqual([1]);
    await first.kill();
    await expect
      .poll(() => heard[1])
      .toBe(`mymaster 127.0.0.1 ${portOf(first)} ${master.join(" ")}`);

    // Clients that read from replicas must not be sent there.
    const gone = String(portOf(first));
    expect(JSON.stringify(await asking.send("CLUSTER SLOTS"))).not.toContain(`,${gone},`);
    expect(await asking.send("CLUSTER NODES")).toMatch(
      RegExp(`:${gone}@\\d+ slave,fail .* disconnected`),
    );
    expect(
      String(await asking.send("CLUSTER SHARDS"))
        .match(/online|fail/g)
        ?.toSorted(),
    ).toEqual(["fail", "online", "online"]);
    expect(String(await asking.send("SENTINEL REPLICAS mymaster")).match(/s_down/g)).toHaveLength(
      1,
    );
  });

  it("counts each once for a cluster client, which adds up the answers of all", async () => {
    await using cluster = await startTestCluster(3, { electionTimeoutMs: 3_000 });
    const leader = await cluster.leader();
    await Promise.all(cluster.members.map((member) => clientOf(member, "SUBSCRIBE news")));
    for (const member of cluster.members) {
      const asking = await clientOf(member);
      await expect.poll(() => asking.send("PUBSUB NUMSUB news")).toEqual(["news", 3]);
    }
    const client = new Cluster([{ host: "127.0.0.1", port: portOf(leader) }]);
    onTestFinished(() => client.disconnect());
    await client.ping();
    const answers = await Promise.all(client.nodes().map((node) => node.pubsub("NUMSUB", "news")));
    expect(answers.map(([, count]) => Number(count)).toSorted((a, b) => a - b)).toEqual([0, 0, 3]);
  });
});

const seed = chosenSeed();

it(`comes to the right counts after lost and late calls, and restarts (SEED=${seed})`, async () => {
  const rng = new SeededRng(seed);
  let nowMs = 0;
  const due = new Set<{ readonly atMs: number; readonly callback: () => void }>();
  const after = (delayMs: number, callback: () => void) => {
    const timer = { atMs: nowMs + delayMs, callback };
    due.add(timer);
    return { cancel: () => void due.delete(timer) };
  };
  const clock = { after, soon: (callback: () => void) => void after(0, callback) };
  const pass = async (forMs: number): Promise<void> => {
    for (const endMs = nowMs + forMs; nowMs < endMs; nowMs += 10) {
      for (const timer of [...due].filter(({ atMs }) => atMs <= nowMs)) {
        if (due.delete(timer)) {
          timer.callback();
        }
      }
      await Promise.resolve();
    }
  };
  let remote = new RemoteSubscribers(clock, new StateBudget());
  let isFaulty = true;
  let callBytesMax = 0;
  const tell = (_to: unknown, bytes: Uint8Array): Promise<boolean> =>
    new Promise((resolve, reject) => {
      callBytesMax = Math.max(callBytesMax, bytes.length);
      if (isFaulty && rng.below(10) === 0) {
        after(50, () => reject(new Error("no answer")));
        after(rng.below(2_000), () => rng.below(2) === 0 && remote.receive(bytes));
      } else {
        after(rng.below(30), () => resolve(remote.receive(bytes)));
      }
    });
  const peers = { own: toMemberId(1n), connected: () => [toMemberId(2n)], tell };
  const channels = new Map<string, { subscribers: { size: number } }>();
  const audiences = { channels, patterns: new Map(), shardChannels: new Map() };
  const news = new SubscriberAnnouncer(audiences, peers, clock);

  for (let round = 0; round < 10; round++) {
    isFaulty = true;
    for (let step = 0; step < 20; step++) {
      for (let left = rng.below(2) === 0 ? 5 : 3_000; left > 0; left--) {
        const [name, size] = [`c${rng.below(8_000)}`, rng.below(4)];
        if (size === 0) {
          channels.delete(name);
        } else {
          channels.set(name, { subscribers: { size } });
        }
        news.changed("channels", name);
      }
      remote = rng.below(15) === 0 ? new RemoteSubscribers(clock, new StateBudget()) : remote;
      await pass(rng.below(200));
    }
    isFaulty = false;
    await pass(5_000);
    const counted = [...remote.names("channels")].map(
      (name) => [name, { subscribers: { size: remote.count("channels", utf8(name)) } }] as const,
    );
    expect(Object.fromEntries(counted)).toEqual(Object.fromEntries(channels));
  }
  expect(callBytesMax).toBeLessThan(32 * 1024);
});
