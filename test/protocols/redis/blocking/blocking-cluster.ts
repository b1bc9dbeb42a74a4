// A simulated cluster with clients that wait for elements.

import { nobody } from "../../../../src/base/index.ts";
import { BlockedClients } from "../../../../src/protocols/redis/blocking/blocked-clients.ts";
import type { Wait } from "../../../../src/protocols/redis/commands/command.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import {
  createExecutor,
  type DataCommand,
  type Executor,
} from "../../../../src/protocols/redis/index.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import type { Reply } from "../../../../src/protocols/redis/resp/reply.ts";
import type { SimMember } from "../../../sim/member.ts";
import type { SimProcess } from "../../../sim/process.ts";
import { plain, type Plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

export class BlockingCluster {
  readonly redis: RedisCluster;
  readonly #blocked = new Map<SimMember, BlockedClients>();
  readonly #data = new Map<SimMember, Executor>();
  /** Who was served, with what, in that order. */
  readonly served: string[] = [];

  private constructor(redis: RedisCluster) {
    this.redis = redis;
  }

  static async start(members: number): Promise<BlockingCluster> {
    return new BlockingCluster(await RedisCluster.start(members));
  }

  blockedOn(member: SimMember): BlockedClients {
    let blocked = this.#blocked.get(member);
    if (blocked === undefined) {
      const { clock } = member.process as SimProcess;
      const data = createExecutor(member.node as never, this.redis.rng, clock, scriptRuntime);
      blocked = new BlockedClients(data, clock);
      this.#blocked.set(member, blocked);
      this.#data.set(member, data);
    }
    return blocked;
  }

  /** Commands of one client, one after the other. Resolves when the first try is over. */
  async wait(member: SimMember, name: string, ...lines: string[]): Promise<void> {
    const client = { caller: nobody };
    const execute = async (): Promise<void> => {
      for (const command of lines.map(commandOf)) {
        const reply = await this.blockedOn(member).run(client, command, waitOf(command));
        this.served.push(`${name} ${JSON.stringify(plain(reply as Reply))}`);
      }
    };
    (member.process as SimProcess).run(() => void execute());
    await this.redis.cluster.run(20);
  }

  /** As connections do with commands of their clients. Returns how many steps changed data. */
  push(member: SimMember, ...lines: string[]): Promise<number> {
    return this.pushAll(member, [lines]);
  }

  /** The same for several connections at a time. */
  async pushAll(member: SimMember, pipelines: readonly (readonly string[])[]): Promise<number> {
    const blocked = this.blockedOn(member);
    const data = this.#data.get(member) as Executor;
    let steps = 0;
    const stop = data.changes.subscribe(({ events }) => {
      steps += events.length > 0 ? 1 : 0;
    });
    (member.process as SimProcess).run(() => {
      for (const lines of pipelines) {
        const batch = lines.map(commandOf);
        void data.commands.run(nobody, batch);
        blocked.signalReady(batch);
      }
    });
    await this.redis.cluster.run(100);
    stop();
    return steps;
  }

  async run(member: SimMember, ...lines: string[]): Promise<Plain[]> {
    const replies = await this.redis.run(member, ...lines);
    await this.redis.cluster.run(100);
    return replies;
  }
}

/** `first` and `second` are the followers. */
interface Three extends Record<"leader" | "first" | "second", SimMember> {
  readonly world: BlockingCluster;
  readonly cluster: RedisCluster["cluster"];
}

export async function startThree(): Promise<Three> {
  const world = await BlockingCluster.start(3);
  const { cluster } = world.redis;
  const { leader } = cluster;
  const [first, second] = cluster.world.members.filter((member) => member !== leader) as [
    SimMember,
    SimMember,
  ];
  return { world, cluster, leader, first, second };
}

export function waitOf({ name, args }: DataCommand): Wait {
  return commands.get(name)?.waits?.(args) as Wait;
}
