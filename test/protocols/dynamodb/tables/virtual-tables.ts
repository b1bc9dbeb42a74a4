// DynamoDB's operations on several members, in simulated time.

import { must, nobody, system } from "../../../../src/base/index.ts";
import type { Input } from "../../../../src/protocols/dynamodb/context.ts";
import { DynamoDbExecutor } from "../../../../src/protocols/dynamodb/executor.ts";
import { backupOperations } from "../../../../src/protocols/dynamodb/operations/backups/index.ts";
import { itemOperations } from "../../../../src/protocols/dynamodb/operations/items/index.ts";
import { streamOperations } from "../../../../src/protocols/dynamodb/operations/streams/index.ts";
import { catalogOperations } from "../../../../src/protocols/dynamodb/operations/tables/index.ts";
import { type RecordKind, rangeOfPrefix, recordKey } from "../../../../src/state/tables/index.ts";
import { VirtualCluster } from "../../../node/virtual-cluster.ts";
import type { SimMember } from "../../../sim/member.ts";
import type { SimOptions } from "../../../sim/options.ts";
import type { Described } from "./requests.ts";

const handlers = {
  ...backupOperations,
  ...catalogOperations,
  ...itemOperations,
  ...streamOperations,
};

export class VirtualTables {
  readonly cluster: VirtualCluster;
  readonly #executors = new Map<object, DynamoDbExecutor>();

  private constructor(cluster: VirtualCluster) {
    this.cluster = cluster;
  }

  static async start(members: number, options: Partial<SimOptions> = {}): Promise<VirtualTables> {
    // The simulator's own records are tiny, so that few keys fill many pages.
    const sizes = { pageSizeBytesMax: 8192, blockSizeBytesMax: 8192, memoryBudgetBytes: 2 ** 26 };
    return new VirtualTables(await VirtualCluster.start(members, { ...sizes, ...options }));
  }

  /** What `work` gives within some simulated time. */
  async on<T>(member: SimMember, work: () => T | Promise<T>): Promise<T> {
    let outcome: PromiseSettledResult<T> | undefined;
    must(member.process).run(() => {
      void Promise.allSettled([Promise.try(work)]).then(([settled]) => {
        outcome = settled;
      });
    });
    await this.until(() => outcome !== undefined, 2);
    const settled = must(outcome);
    if (settled.status === "rejected") {
      throw settled.reason;
    }
    return settled.value;
  }

  /** Lets simulated time pass until `holds`. */
  async until(holds: () => boolean | Promise<boolean>, stepMs = 20): Promise<void> {
    for (let waitedMs = 0; !(await holds()); waitedMs += stepMs) {
      if (waitedMs > 60_000) {
        throw new Error("a minute of simulated time has passed");
      }
      await this.cluster.run(stepMs);
    }
  }

  /** Sends all requests at once. */
  async callAll(operation: string, inputs: readonly Input[], member = this.cluster.leader) {
    const handle = must(member.node);
    const { clock } = must(member.process);
    const executor = this.#executors.get(handle) ?? new DynamoDbExecutor(handle, clock);
    this.#executors.set(handle, executor);
    const context = { executor, handle, clock, caller: nobody, region: "local", authority: "" };
    const handler = must(handlers[operation]);
    const replies = await this.on(member, () =>
      Promise.all(inputs.map(async (input) => handler(input, context))),
    );
    return replies.map((reply): unknown =>
      JSON.parse(
        reply instanceof Uint8Array ? new TextDecoder().decode(reply) : JSON.stringify(reply),
      ),
    );
  }

  async call<Reply>(operation: string, input: Input, member?: SimMember): Promise<Reply> {
    const [reply] = await this.callAll(operation, [input], member);
    return reply as Reply;
  }

  /** Resolves when the table is active. */
  async create(input: Input): Promise<void> {
    await this.call("CreateTable", input);
    await this.describe(input["TableName"] as string);
  }

  async describe(name: string, member?: SimMember): Promise<Described["Table"]> {
    return (await this.call<Described>("DescribeTable", { TableName: name }, member)).Table;
  }

  /** The values of all records of a kind, as sorted text. */
  records(kind: RecordKind, member = this.cluster.leader): Promise<string[]> {
    const { start, end } = rangeOfPrefix(recordKey(kind));
    return this.on(member, () =>
      must(member.node).dataReads.read(system, [], true, (data) =>
        data
          .rows(start, end, 100_000, false)
          .map(({ value }) => Buffer.from(value).toString("latin1"))
          .toSorted(),
      ),
    );
  }

  /** Resolves when no background job is left. */
  idle(): Promise<void> {
    return this.until(async () => (await this.records("job")).length === 0);
  }
}
