// Steps of XGROUP DELCONSUMER and XGROUP DESTROY (executor/removals-in-steps.ts). Only members send
// them. Each returns how much it has removed: its limit, unless it is done.

import type { Consumer, StreamGroup } from "../../../../state/keyspace/index.ts";
import { parseCount } from "../arguments/arguments.ts";
import type { Command } from "../command.ts";
import { streamOf } from "./access.ts";

const common = { group: "stream", flags: ["write"], keys: [1, 1, 1] } as const;

function acknowledgeSome(group: StreamGroup, { number }: Consumer, limit: number): number {
  let count = 0;
  for (const { id } of group.walkPending(0n, number)) {
    if (count >= limit) {
      break;
    }
    group.acknowledge(id);
    count++;
  }
  return count;
}

/** Pending entries of one consumer. XACK by ids would also drop what others have just claimed. */
export const pendingRemovalCommand: Command = {
  name: "xacksome",
  arity: 5,
  ...common,
  execute({ database }, args) {
    const [key, name, owner, limit] = args as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
    const group = streamOf(database, key).groups.get(name);
    const consumer = group?.consumer(owner);
    return group && consumer ? acknowledgeSome(group, consumer, parseCount(limit)) : 0;
  },
};

/** Consumers of a group and their pending entries, which share the limit. */
export const consumerRemovalCommand: Command = {
  name: "xdelconsumers",
  arity: 4,
  ...common,
  execute({ database }, args) {
    const [key, name, most] = args as [Uint8Array, Uint8Array, Uint8Array];
    const limit = parseCount(most);
    const group = streamOf(database, key).groups.get(name);
    if (group === undefined || limit <= 0) {
      return 0;
    }
    let count = 0;
    for (const consumer of group.consumers(limit)) {
      count += acknowledgeSome(group, consumer, limit - count);
      if (count === limit) {
        break;
      }
      group.removeConsumer(consumer);
      count++;
    }
    return count;
  },
};
