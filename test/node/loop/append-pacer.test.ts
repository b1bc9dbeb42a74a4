// Which appends of a leader wait, for how long, and that nothing is lost or reordered by it.

import { expect, test } from "vitest";
import { must, toLogIndex, toMemberId, toTerm } from "../../../src/base/index.ts";
import { AppendPacer, busyAppendsMin, holdMsMax } from "../../../src/node/loop/append-pacer.ts";
import { emptyConf, type Message } from "../../../src/raft/index.ts";
import { healthyLink } from "../../sim/devices/network.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

const idOf = (number: number) => toMemberId(BigInt(number));
const term = toTerm(2);

/** Member 1, busy with as many appends as it sends to all at once. The next entry is number 101. */
class Leader {
  readonly pacer: AppendPacer;
  readonly conf;
  readonly #followers: readonly number[];
  readonly #sent: Message[] = [];
  readonly #timers = new Map<() => void, number>();
  #nowMs = 1_000;
  #lastIndex = 100 - busyAppendsMin;

  constructor(voters = [2, 3], learners: number[] = []) {
    this.#followers = [...learners, ...voters];
    this.conf = { ...emptyConf, voters: [1, ...voters].map(idOf), learners: learners.map(idOf) };
    this.pacer = new AppendPacer(
      {
        send: (message) => this.#sent.push(message),
        status: () => ({ role: "leader", conf: this.conf }),
      },
      {
        monotonicMs: () => this.#nowMs,
        after: (delayMs, callback) => {
          this.#timers.set(callback, this.#nowMs + delayMs);
          return { cancel: () => this.#timers.delete(callback) };
        },
      },
    );
    for (let i = 0; i < busyAppendsMin; i++) {
      expect(this.append()).toHaveLength(this.#followers.length);
    }
  }

  /** Appends an entry for each size; all before them are committed. Returns what has left. */
  append(sizes = [10], after = this.#lastIndex): string[] {
    const commit = toLogIndex(after);
    const entries = sizes.map((size, at) => ({
      ...({ kind: "command", term } as const),
      index: toLogIndex(after + 1 + at),
      data: new Uint8Array(size),
    }));
    this.#lastIndex = after + sizes.length;
    const quiet = sizes.length === 0;
    const body = { term, previousIndex: commit, previousTerm: term, entries, commit, quiet };
    for (const to of this.#followers) {
      this.pacer.send({ kind: "appendRequest", from: idOf(1), to: idOf(to), ...body });
    }
    return this.pass(0);
  }

  hear(from: number, message: object): string[] {
    this.pacer.received({ from: idOf(from), to: idOf(1), term, ...message } as Message);
    return this.pass(0);
  }

  pass(ms: number): string[] {
    this.#nowMs += ms;
    this.#timers.forEach((dueMs, callback) => dueMs <= this.#nowMs && callback());
    return this.#sent.splice(0).map((message) => {
      if (message.kind !== "appendRequest") {
        return message.kind;
      }
      const { to, previousIndex, entries, commit, quiet } = message;
      const indexes = entries.map(({ index }) => index);
      expect(indexes).toEqual(entries.map((_, at) => previousIndex + 1 + at));
      expect(quiet).toBe(entries.length === 0);
      return `${to}: [${indexes.join(" ")}] commit ${commit}`;
    });
  }
}

test("a quorum gets entries at once, the others get them together", () => {
  const leader = new Leader();
  expect(leader.append()).toEqual(["2: [101] commit 100"]);
  expect(leader.append([])).toEqual([]);
  expect(leader.pass(holdMsMax - 1)).toEqual([]);
  expect(leader.append()).toEqual(["2: [102] commit 101"]);
  expect(leader.append([])).toEqual([]);
  expect(leader.pass(1)).toEqual(["2: [] commit 102", "3: [101 102] commit 102"]);
  leader.append([]);
  leader.append([10, 10]);
  leader.append();
  expect(leader.pass(holdMsMax)).toEqual(["3: [103 104 105] commit 104"]);
});

test.each([
  { voters: [2], learners: [], atOnce: "2" },
  { voters: [2, 3, 4], learners: [], atOnce: "23" },
  { voters: [2, 3, 4, 5], learners: [], atOnce: "23" },
  { voters: [3, 4], learners: [2], atOnce: "3" },
])("the quorum of voters $voters and learners $learners", ({ voters, learners, atOnce }) => {
  const receivers = new Leader(voters, learners).append().map((line) => line[0]);
  expect(receivers.join("")).toBe(atOnce);
});

test("nothing waits after a pause", () => {
  const leader = new Leader();
  leader.pass(holdMsMax + 1);
  expect(leader.append()).toHaveLength(2);
  expect(leader.append([])).toHaveLength(2);
});

test("who acknowledges first takes the place in the quorum", () => {
  const leader = new Leader();
  leader.append();
  const accepted = { kind: "appendResponse", index: 100, rejected: false };
  expect(leader.hear(3, { ...accepted, rejected: true })).toEqual([]);
  expect(leader.hear(3, accepted)).toEqual(["3: [101] commit 100"]);
  leader.hear(2, accepted);
  expect(leader.append()).toEqual(["3: [102] commit 101"]);
});

test.each(["proposeForward", "readIndexRequest"])("nothing waits for who sent a %s", (kind) => {
  const leader = new Leader();
  leader.hear(3, { kind });
  expect(leader.append()).toHaveLength(2);
  expect(leader.append([])).toEqual(["3: [] commit 101"]);
});

test("no other message overtakes what waits", () => {
  const leader = new Leader();
  leader.append();
  leader.pacer.send({ kind: "timeoutNow", from: idOf(1), to: idOf(3), term });
  expect(leader.pass(0)).toEqual(["3: [101] commit 100", "timeoutNow"]);
});

test("an append that begins elsewhere is not joined", () => {
  const leader = new Leader();
  leader.append();
  expect(leader.append([10], 98)).toContain("3: [101] commit 100");
  expect(leader.pass(holdMsMax)).toEqual(["3: [99] commit 98"]);
});

test("many bytes do not wait", () => {
  const leader = new Leader();
  leader.append([200_000]);
  expect(leader.append([200_000])).toContain("3: [101 102] commit 101");
});

test("a member that was removed hears of it at once", () => {
  const leader = new Leader();
  leader.append();
  leader.conf.voters.pop();
  expect(leader.append([])).toEqual(["3: [101] commit 101"]);
});

test("whichever follower is cut off, a writer waits for one hold at most, and only once", async () => {
  const cluster = await VirtualCluster.start(3);
  const { leader } = cluster;
  const { members, network, scheduler } = cluster.world;
  for (const { device } of members) {
    must(device, "it runs").speed = { fromMs: 0.1, toMs: 0.1 };
  }
  const tookMs: number[] = [];
  const write = (sinceMs: number): void =>
    cluster.put(leader, "key", () => {
      tookMs.push(scheduler.nowMs - sinceMs);
      write(scheduler.nowMs);
    });
  write(scheduler.nowMs);
  for (const { id } of members.filter((each) => each !== leader)) {
    await cluster.run(300);
    const usualMs = Math.max(...tookMs.splice(0).slice(-100));
    expect(usualMs).toBeLessThan(holdMsMax);
    network.setFault(leader.id, id, { ...healthyLink, cut: true });
    await cluster.run(300);
    network.setFault(leader.id, id, healthyLink);
    const [longestMs, secondMs] = tookMs.splice(0).sort((a, b) => b - a);
    expect(longestMs).toBeLessThan(usualMs + holdMsMax);
    expect(secondMs).toBeLessThan(1.5 * usualMs);
  }
});
