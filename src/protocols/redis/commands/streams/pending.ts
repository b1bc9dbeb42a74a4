// XACK, XCLAIM and XAUTOCLAIM: acknowledge pending entries, or give them to another consumer.

import { fromUtf8 } from "../../../../base/index.ts";
import {
  type ClockOffset,
  type Consumer,
  fromUnixMs,
  GroupCosts,
  type PendingEntry,
  type StreamEntries,
  type StreamGroup,
  type StreamId,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";
import { type Command, type CommandContext, countOption, defineCommands } from "../command.ts";
import {
  entryReply,
  groupOf,
  idReply,
  parseStreamBound,
  parseStreamId,
  streamOf,
  withCount,
} from "./access.ts";
import { xpending } from "./pending-list.ts";
import { seenConsumer } from "./read.ts";

/** XAUTOCLAIM looks at so many entries for each that it may return. */
const attemptsFactor = 10;
const claimedDefault = 100;
const claimedMax = Math.floor(Number.MAX_SAFE_INTEGER / 16);

function xack({ database }: CommandContext, [key, name, ...names]: Args): Reply {
  const group = streamOf(database, key as Uint8Array).groups.get(name as Uint8Array);
  if (group === undefined) {
    return 0;
  }
  const ids = names.map((id) => parseStreamId(id));
  return ids.filter((id) => group.acknowledge(id)).length;
}

interface ClaimOptions {
  deliveredMs: number;
  /** Undefined to count one more, unless only ids are asked for. */
  deliveries: number | undefined;
  isForced: boolean;
  isJustId: boolean;
  lastId: StreamId;
}

function parseClaimOptions(args: Args, clock: ClockOffset, nowMs: number): ClaimOptions {
  const options: ClaimOptions = {
    deliveredMs: nowMs,
    deliveries: undefined,
    isForced: false,
    isJustId: false,
    lastId: 0n,
  };
  for (let at = 0; at < args.length; at++) {
    const name = optionOf(args[at]);
    const value = args[at + 1];
    const number = () =>
      parseCount(args[++at] as Uint8Array, `ERR Invalid ${name} option argument for XCLAIM`);
    if (name === "FORCE") {
      options.isForced = true;
    } else if (name === "JUSTID") {
      options.isJustId = true;
    } else if (name === "IDLE" && value !== undefined) {
      options.deliveredMs = nowMs - number();
    } else if (name === "TIME" && value !== undefined) {
      options.deliveredMs = fromUnixMs(clock, number());
    } else if (name === "RETRYCOUNT" && value !== undefined) {
      const deliveries = number();
      options.deliveries = deliveries < 0 ? undefined : deliveries;
    } else if (name === "LASTID" && value !== undefined) {
      options.lastId = parseStreamId(value);
      at++;
    } else {
      throw new ErrorReply(`ERR Unrecognized XCLAIM option '${fromUtf8(args[at] as Uint8Array)}'`);
    }
  }
  // Clients may count with a clock of their own.
  if (options.deliveredMs < 0 || options.deliveredMs > nowMs) {
    options.deliveredMs = nowMs;
  }
  return options;
}

function isStreamId(arg: Uint8Array): boolean {
  try {
    parseStreamId(arg);
    return true;
  } catch (error) {
    if (error instanceof ErrorReply) {
      return false;
    }
    throw error;
  }
}

/** Gives entries of a group to one consumer, and forgets those that were deleted. */
class Claim {
  readonly replies: Reply[] = [];
  readonly #entries: StreamEntries;
  readonly #group: StreamGroup;
  readonly #consumer: Consumer;
  readonly #options: Omit<ClaimOptions, "isForced" | "lastId">;

  constructor(
    entries: StreamEntries,
    group: StreamGroup,
    consumer: Consumer,
    options: Omit<ClaimOptions, "isForced" | "lastId">,
  ) {
    this.#entries = entries;
    this.#group = group;
    this.#consumer = consumer;
    this.#options = options;
  }

  /** `old` is undefined for an entry that nobody has got. */
  take(id: StreamId, old: PendingEntry | undefined): void {
    const { deliveredMs, deliveries, isJustId } = this.#options;
    const counted = (old?.deliveries ?? 1) + (isJustId ? 0 : 1);
    this.#group.setPending(
      { id, consumer: this.#consumer.number, deliveredMs, deliveries: deliveries ?? counted },
      old,
    );
    const fields = isJustId ? undefined : this.#entries.fieldsOf(id);
    this.replies.push(fields === undefined ? idReply(id) : entryReply({ id, fields }));
  }

  /** What was deleted from the stream, nobody has to acknowledge any more. */
  exists(id: StreamId): boolean {
    const exists = this.#entries.has(id);
    if (!exists) {
      this.#group.acknowledge(id);
    }
    return exists;
  }

  finish(nowMs: number): void {
    if (this.replies.length > 0) {
      this.#group.updateConsumer({ ...this.#consumer, activeMs: nowMs });
    }
  }
}

function parseIdle(arg: Uint8Array, command: string): number {
  return Math.max(0, parseCount(arg, `ERR Invalid min-idle-time argument for ${command}`));
}

function xclaim({ database, keySpace, nowMs, notify }: CommandContext, args: Args): Reply {
  const [key, name, owner, idle, ...rest] = args as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
    Uint8Array,
    ...Uint8Array[],
  ];
  const group = groupOf(database, key, name);
  const idleMsMin = parseIdle(idle, "XCLAIM");
  const end = rest.findIndex((arg) => !isStreamId(arg));
  const ids = (end < 0 ? rest : rest.slice(0, end)).map((arg) => parseStreamId(arg));
  const options = parseClaimOptions(end < 0 ? [] : rest.slice(end), keySpace, nowMs);
  if (options.lastId > group.position.lastId) {
    group.position = { ...group.position, lastId: options.lastId };
  }
  const { entries } = streamOf(database, key);
  const consumer = seenConsumer(group, owner, nowMs, () =>
    notify("t", "xgroup-createconsumer", key),
  );
  const claim = new Claim(entries, group, consumer, options);
  for (const id of ids) {
    const exists = claim.exists(id);
    const old = group.pending(id);
    const isTaken = old === undefined ? options.isForced : nowMs - old.deliveredMs >= idleMsMin;
    if (exists && isTaken) {
      claim.take(id, old);
    }
  }
  claim.finish(nowMs);
  return claim.replies;
}

function parseAutomaticOptions(args: Args): { count: number; isJustId: boolean } {
  const options = { count: claimedDefault, isJustId: false };
  for (let at = 0; at < args.length; at++) {
    const option = optionOf(args[at]);
    const value = args[at + 1];
    if (option === "COUNT" && value !== undefined) {
      options.count = parseCount(value);
      if (options.count < 1 || options.count > claimedMax) {
        throw new ErrorReply("ERR COUNT must be > 0");
      }
      at++;
    } else if (option === "JUSTID") {
      options.isJustId = true;
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  return options;
}

function xautoclaim({ database, nowMs, notify }: CommandContext, args: Args): Reply {
  const [key, name, owner, idle, start, ...rest] = args as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
    Uint8Array,
    Uint8Array,
    ...Uint8Array[],
  ];
  const idleMsMin = parseIdle(idle, "XAUTOCLAIM");
  const first = parseStreamBound(start, false);
  const { count, isJustId } = parseAutomaticOptions(rest);
  const group = groupOf(database, key, name);
  const consumer = seenConsumer(group, owner, nowMs, () =>
    notify("t", "xgroup-createconsumer", key),
  );
  const { entries } = streamOf(database, key);
  const redelivery = { first, limit: count, consumer: consumer.number, nowMs };
  new GroupCosts(group).expectClaims(redelivery, idleMsMin, isJustId ? 2 : 3);
  const options = { deliveredMs: nowMs, deliveries: undefined, isJustId };
  const claim = new Claim(entries, group, consumer, options);
  const deleted: Reply[] = [];
  let attempts = count * attemptsFactor;
  let cursor = 0n;
  for (const entry of group.walkPending(first)) {
    if (attempts-- === 0 || claim.replies.length + deleted.length === count) {
      cursor = entry.id;
      break;
    }
    if (!claim.exists(entry.id)) {
      deleted.push(idReply(entry.id));
    } else if (nowMs - entry.deliveredMs >= idleMsMin) {
      claim.take(entry.id, entry);
    }
  }
  claim.finish(nowMs);
  return [idReply(cursor), claim.replies, deleted];
}

export const pendingCommands: readonly Command[] = defineCommands("stream", [
  { name: "xack", arity: -4, flags: ["write", "fast"], execute: xack },
  {
    name: "xpending",
    arity: -3,
    flags: ["readonly"],
    tips: ["nondeterministic_output"],
    execute: xpending,
  },
  {
    name: "xclaim",
    arity: -6,
    flags: ["write", "fast"],
    tips: ["nondeterministic_output"],
    execute: xclaim,
  },
  {
    name: "xautoclaim",
    arity: -6,
    flags: ["write", "fast"],
    keys: "RW delete",
    tips: ["nondeterministic_output"],
    cost: countOption,
    withFewer(args, countMax) {
      const { count } = parseAutomaticOptions(args.slice(5));
      return withCount(args, args.length, Math.min(count / 2, countMax));
    },
    execute: xautoclaim,
  },
]);
