// Redelivery of pending entries: XNACK releases them, and CLAIM of XREADGROUP takes those that are
// released or idle.

import { fromUtf8 } from "../../../../base/index.ts";
import {
  type Consumer,
  deliveredMsOf,
  deliveriesOf,
  type Delivery,
  fatalDeliveries,
  GroupCosts,
  type PendingEntry,
  type StreamEntries,
  type StreamGroup,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommand } from "../command.ts";
import { groupOf, idReply, parseIdList, parseStreamId, streamOf } from "./access.ts";
import type { ReadBudget } from "./read-budget.ts";

/** Pending entries that were deleted from the stream: about so many are forgotten by one claim. */
const forgottenMax = 1_000;
const pageEntriesMax = 256;
/** Each attempt of a blocked client is a write. These bound their rate. */
const retryMsMin = { pending: 10, nonePending: 100 };

/** What XREADGROUP asks of one stream. */
export interface DeliveryRequest {
  readonly consumer: Consumer;
  readonly budget: ReadBudget;
  readonly limit: number;
  readonly nowMs: number;
}

/**
 * Released entries come first, then those that are idle for longest. Entries that were deleted are
 * forgotten, as by XAUTOCLAIM: else each read would have to pass all of them.
 */
export function claimIdle(
  entries: StreamEntries,
  group: StreamGroup,
  { consumer, budget, limit, nowMs }: DeliveryRequest,
  idleMsMin: number,
): Reply[] {
  if (!budget.isSized) {
    const redelivery = { first: 0n, limit, consumer: consumer.number, nowMs };
    new GroupCosts(group).expectClaims(redelivery, idleMsMin, 4);
  }
  const claimed: (readonly [PendingEntry, Reply])[] = [];
  let forgotten = 0;
  let after: Delivery | undefined;
  do {
    const wanted = Math.min(pageEntriesMax, limit - claimed.length);
    const page = group.idleDeliveries(nowMs - idleMsMin, wanted, after);
    for (const { id } of page) {
      if (budget.isSpent) {
        break;
      }
      if (entries.has(id)) {
        const old = group.pending(id) as PendingEntry;
        const fields = entries.fieldsOf(id) as Args;
        const reply = [idReply(id), fields, nowMs - deliveredMsOf(old), deliveriesOf(old)];
        budget.add(reply);
        claimed.push([old, reply]);
      } else {
        group.acknowledge(id);
        forgotten++;
      }
    }
    after = budget.isSpent ? undefined : page[wanted - 1];
  } while (after !== undefined && claimed.length < limit && forgotten < forgottenMax);
  if (claimed.length > 0) {
    group.updateConsumer({ ...consumer, activeMs: nowMs });
  }
  // Only now, or they would be found again under their new time.
  return claimed.map(([old, reply]) => {
    const { id } = old;
    const deliveries = old.deliveries + 1;
    group.setPending({ id, consumer: consumer.number, deliveredMs: nowMs, deliveries }, old);
    return reply;
  });
}

/** In how many milliseconds an entry may have been idle for so long. */
export function untilIdleMs(group: StreamGroup, idleMsMin: number, nowMs: number): number {
  const [oldest] = group.idleDeliveries(nowMs, 1);
  return oldest === undefined
    ? Math.max(retryMsMin.nonePending, idleMsMin)
    : Math.max(retryMsMin.pending, oldest.deliveredMs - nowMs + idleMsMin);
}

/** What each mode makes of the count of deliveries. */
const modes = new Map<string, (deliveries: number) => number>([
  ["SILENT", (deliveries) => Math.max(0, deliveries - 1)],
  ["FAIL", (deliveries) => deliveries],
  ["FATAL", () => fatalDeliveries],
]);

const idListFaults = {
  count: "ERR numids must be a positive integer",
  tooFew: "ERR number of IDs doesn't match numids",
};

function parseRelease([mode, ...options]: Args) {
  let count = modes.get(optionOf(mode));
  if (count === undefined) {
    throw new ErrorReply("ERR mode must be SILENT, FAIL, or FATAL");
  }
  let names: Args | undefined;
  let isForced = false;
  for (let at = 0; at < options.length; at++) {
    const option = optionOf(options[at]);
    const value = options[at + 1];
    if (option === "IDS" && value !== undefined) {
      names = parseIdList(options, at + 1, idListFaults);
      at += 1 + names.length;
    } else if (option === "RETRYCOUNT" && value !== undefined) {
      const deliveries = parseCount(value);
      if (deliveries < 0) {
        throw new ErrorReply("ERR Invalid RETRYCOUNT value, must be >= 0");
      }
      count = () => deliveries;
      at++;
    } else if (option === "FORCE") {
      isForced = true;
    } else {
      const word = fromUtf8(options[at] as Uint8Array);
      throw new ErrorReply(`ERR Unrecognized XNACK option '${word}'`);
    }
  }
  if (names === undefined) {
    throw new ErrorReply(`${syntaxError}, expected IDS keyword`);
  }
  return { count, isForced, ids: names.map((name) => parseStreamId(name)) };
}

function xnack({ database, notify }: CommandContext, args: Args): Reply {
  const [key, name, ...options] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const group = groupOf(database, key, name);
  const { count, isForced, ids } = parseRelease(options);
  const { entries } = streamOf(database, key);
  let released = 0;
  for (const id of ids) {
    const old = group.pending(id);
    if (old !== undefined || (isForced && entries.has(id))) {
      group.release(id, count(old?.deliveries ?? 0), old);
      released++;
    }
  }
  if (released > 0) {
    notify("t", "xnack", key);
  }
  return released;
}

export const releaseCommand: Command = defineCommand("stream", {
  name: "xnack",
  arity: -7,
  flags: ["write", "fast"],
  execute: xnack,
});
