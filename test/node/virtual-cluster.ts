// The simulator's cluster (virtual disks and network) without randomness, with a counting client,
// for tests of one fault at a time. The same every time it runs.

import { utf8 } from "../../src/base/index.ts";
import { PutRequest } from "../../src/wire/index.ts";
import type { SimMember } from "../sim/member.ts";
import { healthyLink } from "../sim/devices/network.ts";
import { chooseOptions } from "../sim/options.ts";
import type { SimOptions } from "../sim/options.ts";
import { World } from "../sim/world.ts";

export const electionTimeoutMs = 1_000;

export class VirtualCluster {
  readonly world: World;
  /** What the members log. */
  readonly lines: string[] = [];

  private constructor(members: number, overrides: Partial<SimOptions>) {
    const options = chooseOptions(1, {
      members,
      faults: [],
      heartbeatIntervalMs: 100,
      electionTimeoutMs,
      snapshotCount: 10_000,
      segmentBytes: 65_536,
      memoryBudgetBytes: 4 * 1024 * 1024,
      messageSizeBytesMax: 1024 * 1024,
      readTailMs: 0,
      transferMs: 0,
      auth: false,
      leaseReads: false,
      isNewCluster: false,
      ...overrides,
    });
    this.world = new World(options, (line) => this.lines.push(line));
  }

  /** Resolves when a leader is there. */
  static async start(
    members: number,
    overrides: Partial<SimOptions> = {},
  ): Promise<VirtualCluster> {
    const cluster = new VirtualCluster(members, overrides);
    for (const member of cluster.world.members) {
      cluster.world.start(member);
    }
    await cluster.run(3 * electionTimeoutMs);
    return cluster;
  }

  /** Lets simulated time pass. Throws what went wrong: a member that ended, a broken promise. */
  async run(forMs: number): Promise<void> {
    await this.world.run(this.world.scheduler.nowMs + forMs);
    const { failure } = this.world;
    if (failure !== undefined) {
      throw new Error("the cluster broke a promise", { cause: failure });
    }
  }

  get leader(): SimMember {
    const leaders = this.world.members.filter((member) => member.status()?.isLeader === true);
    const newest = leaders.sort((a, b) => (b.status()?.term ?? 0) - (a.status()?.term ?? 0))[0];
    if (newest === undefined) {
      throw new Error("no member leads");
    }
    return newest;
  }

  get follower(): SimMember {
    const { leader } = this;
    return this.world.members.find((member) => member !== leader) as SimMember;
  }

  /** All links of `member`, both ways. */
  setCut(member: SimMember, cut: boolean): void {
    for (const { id } of this.world.members) {
      this.world.network.setFault(id, member.id, { ...healthyLink, cut });
      this.world.network.setFault(member.id, id, { ...healthyLink, cut });
    }
  }

  /** Puts a key through `member`; `done` hears the answer's kind, or the error's code. */
  put(member: SimMember, key: string, done: (outcome: string) => void): void {
    const request = PutRequest.create({ key: utf8(key), value: utf8("value") });
    member.process?.run(() => {
      member.node?.propose("put", PutRequest.encode(request)).then(
        (result) => done(result.kind),
        (error: { readonly code: string }) => done(error.code),
      );
    });
  }
}
