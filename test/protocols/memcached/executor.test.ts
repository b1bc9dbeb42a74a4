// Memcached commands on the replicated state: several members, simulated time.

import { expect, it } from "vitest";
import { fromUtf8, nobody, utf8 } from "../../../src/base/index.ts";
import { Item, Refusal } from "../../../src/protocols/memcached/commands/result.ts";
import { MemcachedExecutor } from "../../../src/protocols/memcached/index.ts";
import { MemcachedCommand, MemcachedCommandAction as action } from "../../../src/wire/index.ts";
import { VirtualCluster } from "../../node/virtual-cluster.ts";
import type { SimMember } from "../../sim/member.ts";

type Line = Partial<Omit<MemcachedCommand, "key" | "value">> & {
  readonly key?: string;
  readonly value?: string;
};

class Memcached {
  readonly cluster: VirtualCluster;

  constructor(cluster: VirtualCluster) {
    this.cluster = cluster;
  }

  /** As one connection. */
  run(member: SimMember, ...lines: readonly Line[]): Promise<(string | Item)[]> {
    return this.runTogether(member, [lines]);
  }

  /** As several connections whose requests arrive in one turn of the event loop. */
  async runTogether(
    member: SimMember,
    connections: readonly (readonly Line[])[],
  ): Promise<(string | Item)[]> {
    const pipelines = connections.map((lines) =>
      lines.map(({ key = "", value = "", ...rest }) =>
        MemcachedCommand.create({ ...rest, key: utf8(key), value: utf8(value) }),
      ),
    );
    let answers: (string | Item)[] | undefined;
    let failure: unknown;
    const { process } = member;
    process?.run(() => {
      const data = new MemcachedExecutor(member.node as never, process.clock);
      Promise.all(pipelines.map((commands) => Promise.resolve(data.run(nobody, commands)))).then(
        (given) => {
          answers = given
            .flat()
            .map((answer) => (answer instanceof Refusal ? answer.text : answer));
        },
        (error: unknown) => {
          failure = error;
        },
      );
    });
    for (let waitedMs = 0; answers === undefined && failure === undefined; waitedMs += 2) {
      await this.cluster.run(2);
      if (waitedMs > 10_000) {
        throw new Error("no answer");
      }
    }
    if (answers === undefined) {
      throw failure;
    }
    return answers;
  }

  /** Values of items, and the words of other results. */
  async values(member: SimMember, ...lines: readonly Line[]): Promise<string[]> {
    const answers = await this.run(member, ...lines);
    return answers.map((answer) => (answer instanceof Item ? fromUtf8(answer.value) : answer));
  }
}

const set = (key: string, value: string, expirySeconds = 0): Line => ({
  action: action.SET,
  key,
  value,
  expirySeconds,
});
const get = (key: string): Line => ({ action: action.GET, key, returnsCas: true });
/** As the meta command does. */
const renew = (key: string): Line => ({ ...get(key), renews: true });

async function start(members: number): Promise<Memcached> {
  const memcached = new Memcached(await VirtualCluster.start(members));
  await memcached.run(memcached.cluster.leader, { action: action.DELETE, key: "nothing" });
  return memcached;
}

it("lets keys expire for all members at once, by the rules for seconds", async () => {
  const memcached = await start(3);
  const { leader, follower } = memcached.cluster;
  const monthSeconds = 2_592_000;
  expect(
    await memcached.values(
      follower,
      set("never", "0"),
      set("soon", "1", 1),
      set("gone", "2", -1),
      set("old", "3", monthSeconds + 1),
      set("far", "4", 99_999_999_999),
      set("touched", "5", 1),
      { ...get("touched"), changesExpiry: true, expirySeconds: monthSeconds },
    ),
  ).toEqual(["done", "done", "done", "done", "done", "done", "5"]);
  const all = ["never", "soon", "gone", "old", "far", "touched"].map(get);
  const missing = "notFound";
  expect(await memcached.values(leader, ...all)).toEqual(["0", "1", missing, missing, "4", "5"]);
  await memcached.cluster.run(1_100);
  for (const member of [leader, follower]) {
    const later = ["0", missing, missing, missing, "4", "5"];
    expect(await memcached.values(member, ...all)).toEqual(later);
  }
});

it("reads times beyond 2^53 ms, which earlier versions let into the log", async () => {
  const memcached = await start(3);
  const { leader, follower } = memcached.cluster;
  const seconds = Number.MAX_SAFE_INTEGER;
  const flush: Line = { action: action.FLUSH, expirySeconds: seconds };
  await memcached.run(leader, set("a", "1", seconds), { ...set("b", "2", seconds), flags: 7 });
  await memcached.run(leader, flush);
  await memcached.cluster.run(2_000);
  expect(await memcached.values(follower, get("a"), get("b"))).toEqual(["1", "2"]);
  await memcached.run(follower, set("a", "3", 1), { action: action.DELETE, key: "b" });
  await memcached.cluster.run(2_000);
  expect(await memcached.values(leader, get("a"), get("b"))).toEqual(["notFound", "notFound"]);
});

it("empties everything at the time that was asked for last", async () => {
  const memcached = await start(3);
  const { leader, follower } = memcached.cluster;
  const flush = (expirySeconds: number): Line => ({ action: action.FLUSH, expirySeconds });
  await memcached.run(leader, set("a", "1"), flush(1), flush(3));
  await memcached.cluster.run(1_500);
  await memcached.run(leader, set("b", "2"));
  expect(await memcached.values(follower, get("a"), get("b"))).toEqual(["1", "2"]);
  await memcached.cluster.run(2_000);
  expect(await memcached.values(follower, get("a"), get("b"))).toEqual(["notFound", "notFound"]);
  await memcached.run(leader, set("a", "3"), flush(1), flush(0), set("a", "4"));
  await memcached.cluster.run(1_500);
  expect(await memcached.values(follower, get("a"))).toEqual(["4"]);
});

it("gives every value a cas of its own, also in a pipeline", async () => {
  const memcached = await start(1);
  const { leader } = memcached.cluster;
  const setAndTell = (value: string): Line => ({ ...set("a", value), returnsCas: true });
  const answers = await memcached.run(leader, setAndTell("1"), setAndTell("2"), get("a"));
  const [first = 0, second = 0, read = 0] = answers.map((answer) => Number((answer as Item).cas));
  expect(first).toBeLessThan(second);
  expect(read).toBe(second);
  const compared: Line = { ...set("a", "3"), comparesCas: true };
  expect(
    await memcached.values(
      leader,
      { ...compared, cas: first },
      { ...compared, cas: second },
      { ...compared, cas: second },
      get("a"),
    ),
  ).toEqual(["exists", "done", "exists", "3"]);
});

it("stores what connections send together in one entry, but for values with a cas", async () => {
  const memcached = await start(3);
  const { leader } = memcached.cluster;
  const revisionOf = async (key: string): Promise<number> => {
    const [item] = (await memcached.run(leader, get(key))) as [Item];
    return Number(item.cas);
  };
  const connections = (...lines: readonly Line[]): readonly Line[][] => lines.map((line) => [line]);
  await memcached.runTogether(
    leader,
    connections(set("a", "1"), set("b", "2"), set("a", "3"), set("c", "4")),
  );
  const together = await revisionOf("a");
  expect([await revisionOf("b"), await revisionOf("c")]).toEqual([together, together]);
  const told: Line = { ...set("a", "5"), returnsCas: true };
  const compared: Line = { ...set("a", "6"), comparesCas: true, cas: together };
  const [first, second, late, last] = await memcached.runTogether(
    leader,
    connections(told, { ...told, value: "7" }, compared, told),
  );
  expect(late).toBe("exists");
  const casOf = (item: string | Item | undefined): number => Number((item as Item).cas);
  expect(casOf(second)).toBeGreaterThan(casOf(first));
  const next = casOf(last);
  expect(next).toBeGreaterThan(casOf(second));
  const race = connections({ ...compared, cas: next }, { ...compared, value: "8", cas: next });
  expect(await memcached.runTogether(leader, race)).toEqual(["done", "exists"]);
  expect(await memcached.values(leader, get("a"))).toEqual(["6"]);
});

it("asks one client to renew a value that is missing, ending or out of date", async () => {
  const memcached = await start(1);
  const { leader } = memcached.cluster;
  const marks = async (line: Line): Promise<string> => {
    const [item] = (await memcached.run(leader, line)) as [Item];
    const { isWon, isClaimed, isStale, secondsLeft } = item;
    const words = [isWon && "won", isClaimed && "claimed", isStale && "stale", secondsLeft];
    return words.filter((word) => word !== false).join(" ");
  };
  const create: Line = { ...renew("a"), creates: true, createdExpirySeconds: 30 };
  expect(await marks(create)).toBe("won 30");
  expect(await marks(create)).toBe("claimed 30");
  await memcached.run(leader, set("a", "1", 60));
  expect(await marks({ ...renew("a"), renewedBelowSeconds: 30 })).toBe("60");
  const [before] = (await memcached.run(leader, get("a"))) as [Item];
  expect(await marks({ ...renew("a"), renewedBelowSeconds: 90 })).toBe("won 60");
  expect(await marks({ ...renew("a"), renewedBelowSeconds: 90 })).toBe("claimed 60");
  const [after] = (await memcached.run(leader, get("a"))) as [Item];
  expect(after.cas).toBe(before.cas);
  await memcached.run(leader, { action: action.INVALIDATE, key: "a" });
  expect(await marks(get("a"))).toBe("stale 60");
  expect(await marks(renew("a"))).toBe("won stale 60");
  expect(await marks(renew("a"))).toBe("claimed stale 60");
  const late: Line = { ...set("a", "2"), comparesCas: true, cas: Number(before.cas) };
  expect(await memcached.values(leader, late, { ...late, takesStale: true }, get("a"))).toEqual([
    "exists",
    "done",
    "2",
  ]);
  expect(await marks(renew("a"))).toBe("claimed stale 60");
});

it("replicates a chosen cas, an emptying delete and a creating append", async () => {
  const cluster = await VirtualCluster.start(3);
  const memcached = new Memcached(cluster);
  const { follower } = cluster;
  await memcached.run(cluster.leader, set("a", "0"));
  const later: Line[] = [
    { ...set("a", "2"), chosenCas: 2n ** 60n },
    { action: action.DELETE, key: "a", empties: true },
    { action: action.APPEND, key: "b", value: "3", creates: true },
  ];
  expect(await memcached.values(cluster.leader, ...later)).toEqual(["done", "done", "done"]);
  expect(await memcached.run(follower, get("a"))).toMatchObject([{ cas: 2n ** 60n }]);
  expect(await memcached.values(follower, get("a"), get("b"))).toEqual(["", "3"]);
});
