// A cluster of members in this process, and the faults that a test can cause in it.

import { silentLogger } from "../base/index.ts";
import type { NodeStatus } from "../server/index.ts";
import { Links } from "./links.ts";
import { TestMember, type TestNodeOptions } from "./member.ts";
import { reservePort } from "./reserved-ports.ts";

const startAttemptsMax = 5;
const leaderWaitMs = 20_000;
const pollMs = 10;

export class TestCluster implements AsyncDisposable {
  /** The members, named "n1", "n2" and so on. */
  readonly members: readonly TestMember[];
  readonly #links: Links;

  /** Made by startTestCluster. */
  constructor(members: readonly TestMember[], links: Links) {
    this.members = members;
    this.#links = links;
  }

  /** The URLs of all members, running or not. */
  get clientUrls(): string[] {
    return this.members.map((member) => member.clientUrl);
  }

  /** The same without a scheme. */
  get endpoints(): string[] {
    return this.members.map((member) => member.endpoint);
  }

  /**
   * The member that leads and is followed by a majority. Waits for one for at most 20 s. A leader
   * that was just cut off does not count.
   */
  async leader(): Promise<TestMember> {
    const end = performance.now() + leaderWaitMs;
    for (;;) {
      const leader = this.#leaderNow();
      if (leader !== undefined) {
        return leader;
      }
      if (performance.now() > end) {
        throw new Error("the cluster has no leader that a majority follows");
      }
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    }
  }

  /** Kills the leader and returns it. */
  async killLeader(): Promise<TestMember> {
    const leader = await this.leader();
    await leader.kill();
    return leader;
  }

  /**
   * Cuts the links between the groups silently, in both directions. Members that are in no group
   * form one of their own. Clients still reach every member. Replaces an earlier partition.
   */
  partition(...groups: readonly (readonly TestMember[])[]): void {
    const named = new Set(groups.flat());
    const rest = this.members.filter((member) => !named.has(member));
    this.#links.partition([...groups, rest].map((group) => group.map(({ name }) => name)));
  }

  /** Cuts the links of one member, by default of the leader, and returns it. */
  async isolate(member?: TestMember): Promise<TestMember> {
    const chosen = member ?? (await this.leader());
    this.partition([chosen]);
    return chosen;
  }

  heal(): void {
    this.#links.heal();
  }

  /** Ends all members at once and deletes their data. */
  async close(): Promise<void> {
    await Promise.all(this.members.map((member) => member[Symbol.asyncDispose]()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #leaderNow(): TestMember | undefined {
    const running = this.members
      .filter((member) => member.running)
      .map((member): [TestMember, NodeStatus] => [member, member.status()]);
    return running.find(([member, { isLeader, memberId, term }]) => {
      const followers = running.filter(
        ([follower, status]) =>
          !this.#links.isCut(member.name, follower.name) &&
          status.leader === memberId &&
          status.term === term,
      );
      return isLeader && followers.length > this.members.length / 2;
    })?.[0];
  }
}

/**
 * Starts a cluster in memory on free loopback ports, usually within half a second. `await using`
 * ends it.
 */
export async function startTestCluster(
  size = 3,
  options: TestNodeOptions = {},
): Promise<TestCluster> {
  if (!Number.isSafeInteger(size) || size < 1) {
    throw new RangeError(`a cluster has at least one member (not ${size})`);
  }
  for (let attempt = 1; ; attempt++) {
    const cluster = await makeCluster(size, options);
    try {
      await Promise.all(cluster.members.map((member) => member.start()));
      return cluster;
    } catch (error) {
      await cluster.close();
      // Somebody else took a port between finding and using it.
      const code = error instanceof Error && "code" in error ? error.code : undefined;
      if (code !== "EADDRINUSE" || attempt === startAttemptsMax) {
        throw error;
      }
    }
  }
}

/** Starts one member in memory on a free loopback port. `await using` ends it. */
export async function startTestNode(options: TestNodeOptions = {}): Promise<TestMember> {
  const { members } = await startTestCluster(1, options);
  return members[0] as TestMember;
}

async function makeCluster(size: number, options: TestNodeOptions): Promise<TestCluster> {
  const places = await Array.fromAsync({ length: size }, async (_, i) => ({
    name: `n${i + 1}`,
    client: await reservePort(),
    peer: await reservePort(),
  }));
  const members = Object.fromEntries(
    places.map(({ name, peer }) => [name, `http://127.0.0.1:${peer.port}`]),
  );
  const links = new Links(new Map(places.map(({ name, peer }) => [peer.port, name])));
  const logger = options.logger ?? silentLogger;
  return new TestCluster(
    places.map((place) => new TestMember({ ...place, members }, options, logger, links)),
    links,
  );
}
