// Redis commands on the replicated state: several members, simulated time.

import { nobody, SeededRng, utf8 } from "../../../../src/base/index.ts";
import {
  createExecutor,
  type DataCommand,
  type Executor,
} from "../../../../src/protocols/redis/index.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import { VirtualCluster } from "../../../node/virtual-cluster.ts";
import type { SimMember } from "../../../sim/member.ts";
import type { SimOptions } from "../../../sim/options.ts";
import type { SimProcess } from "../../../sim/process.ts";
import { plain, type Plain } from "./command-world.ts";

export function commandOf(line: string): DataCommand {
  const [name = "", ...args] = line.split(" ");
  return { databaseIndex: 0, name: name.toLowerCase(), args: args.map(utf8) };
}

export class RedisCluster {
  readonly cluster: VirtualCluster;
  readonly rng = new SeededRng(7);

  private constructor(cluster: VirtualCluster) {
    this.cluster = cluster;
  }

  static async start(members: number, options: Partial<SimOptions> = {}): Promise<RedisCluster> {
    const redis = await RedisCluster.startUnused(members, options);
    // Here only the leader has met all members, so it must raise the feature level.
    await redis.run(redis.cluster.leader, "DEL nothing");
    return redis;
  }

  /** Still at feature level 0. */
  static async startUnused(members: number, options: Partial<SimOptions>): Promise<RedisCluster> {
    return new RedisCluster(await VirtualCluster.start(members, options));
  }

  /** What `work` gives within some simulated time. */
  async on<T>(member: SimMember, work: (data: Executor) => T | Promise<T>): Promise<T> {
    let answer: { readonly value: T } | undefined;
    let failure: unknown;
    const process = member.process as SimProcess;
    process.run(() => {
      const data = createExecutor(member.node as never, this.rng, process.clock, scriptRuntime);
      Promise.resolve(work(data)).then(
        (value) => {
          answer = { value };
        },
        (error: unknown) => {
          failure = error;
        },
      );
    });
    for (let waitedMs = 0; answer === undefined && failure === undefined; waitedMs += 2) {
      await this.cluster.run(2);
      if (waitedMs > 10_000) {
        throw new Error("no answer");
      }
    }
    if (answer === undefined) {
      throw failure;
    }
    return answer.value;
  }

  async run(member: SimMember, ...lines: string[]): Promise<Plain[]> {
    const replies = await this.on(member, (data) =>
      data.commands.run(nobody, lines.map(commandOf)),
    );
    return replies.map(plain);
  }
}
