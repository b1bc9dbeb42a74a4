// MAXLEN and MINID of XADD and XTRIM.
//
// With "~" Redis deletes only whole nodes, of 100 entries or 4 KiB unless set. Here as many are
// deleted at once, too: then most calls have nothing to do. With DELREF or ACKED, "~" only limits
// the number.
//
// There are no nodes here, and adding up the entries would read them all at each call. So one
// stands for the others: the one that is added, or else the first.

import {
  fieldsBytes,
  type StreamEntries,
  type StreamId,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { latin1, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";
import type { CommandContext } from "../command.ts";
import { parseStreamId, type Stream } from "./access.ts";
import {
  isReferencePolicy,
  type ReferencePolicy,
  trimAcknowledged,
  trimWithReferences,
} from "./references.ts";

const twoStrategies =
  "ERR syntax error, MAXLEN and MINID options at the same time are not compatible";
const noStrategy = "ERR syntax error, XTRIM must be called with a trimming strategy";
const limitAlone = "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy";
const limitExact = "ERR syntax error, LIMIT cannot be used without the special ~ option";

const nodeEntriesDefault = 100;
/** Redis takes no larger node either, whatever is set. */
export const streamNodeBytesMax = 2 ** 30;
/** About what an entry takes in a node of Redis beside its fields: flags, id and counts. */
const entryOverheadBytes = 16;
/** Without LIMIT so many nodes are deleted at most, and not more than so many entries. */
const nodesMax = 100;
const entriesMax = 1_000_000;

export interface Trimming {
  /** Entries that stay, or the lowest id that stays. */
  readonly bound:
    | { readonly kind: "length"; readonly length: number }
    | { readonly kind: "id"; readonly id: StreamId };
  readonly isApproximate: boolean;
  /** How many are deleted at most; 0 for any number, undefined for as many as is usual. */
  readonly limit: number | undefined;
  readonly policy: ReferencePolicy;
}

export class TrimmingParser {
  #trimming: Omit<Trimming, "limit" | "policy"> | undefined;
  #limit: number | undefined;
  #policy: ReferencePolicy | undefined;

  /** Takes the option that stands at `at`; returns where the next one does, or `at`. */
  take(args: readonly Uint8Array[], at: number): number {
    const option = optionOf(args[at]);
    if (this.#policy === undefined && isReferencePolicy(option)) {
      this.#policy = option;
      return at + 1;
    }
    const value = args[at + 1];
    if (value === undefined) {
      return at;
    }
    if (option === "LIMIT") {
      this.#limit = notNegative(value, option);
      return at + 2;
    }
    if (option !== "MAXLEN" && option !== "MINID") {
      return at;
    }
    if (this.#trimming !== undefined) {
      throw new ErrorReply(twoStrategies);
    }
    const sign = value.length === 1 ? latin1(value) : "";
    const valueAt = (sign === "~" || sign === "=") && at + 2 < args.length ? at + 2 : at + 1;
    const bound = args[valueAt] as Uint8Array;
    this.#trimming = {
      bound:
        option === "MAXLEN"
          ? { kind: "length", length: notNegative(bound, option) }
          : { kind: "id", id: parseStreamId(bound) },
      isApproximate: sign === "~" && valueAt === at + 2,
    };
    return valueAt + 1;
  }

  /** What the options say together. Throws ErrorReply. */
  finish(isRequired: boolean): Trimming | undefined {
    const [trimming, limit] = [this.#trimming, this.#limit];
    if (trimming === undefined && limit !== undefined && limit > 0) {
      throw new ErrorReply(limitAlone);
    }
    if (trimming === undefined && isRequired) {
      throw new ErrorReply(noStrategy);
    }
    if (limit !== undefined && trimming?.isApproximate !== true) {
      throw new ErrorReply(limitExact);
    }
    if (trimming === undefined) {
      return undefined;
    }
    const { bound, isApproximate } = trimming;
    return { bound, isApproximate, limit, policy: this.#policy ?? "KEEPREF" };
  }
}

/** The arguments of XTRIM. Throws ErrorReply. */
export function parseTrimming(args: readonly Uint8Array[]): Trimming {
  const parser = new TrimmingParser();
  for (let at = 1; at < args.length;) {
    const next = parser.take(args, at);
    if (next === at) {
      throw new ErrorReply(syntaxError);
    }
    at = next;
  }
  return parser.finish(true) as Trimming;
}

function notNegative(arg: Uint8Array, option: string): number {
  const value = parseCount(arg);
  if (value < 0) {
    throw new ErrorReply(`ERR The ${option} argument must be >= 0.`);
  }
  return value;
}

/** `added` are the fields of an entry that was just added. Returns how many were deleted. */
export function trimStream(
  context: CommandContext,
  stream: Stream,
  { bound, isApproximate, limit, policy }: Trimming,
  added?: readonly Uint8Array[],
): number {
  const { entries } = stream;
  const { length } = entries;
  const excess =
    bound.kind === "length"
      ? Math.max(0, length - bound.length)
      : bound.id === 0n
        ? 0
        : entries.count(0n, bound.id - 1n);
  const perNode = context.streamNodeEntries || nodeEntriesDefault;
  const most = isApproximate ? (limit ?? Math.min(nodesMax * perNode, entriesMax)) : 0;
  const allowed = most === 0 ? excess : Math.min(excess, most);
  if (allowed > 0 && policy !== "KEEPREF") {
    return policy === "DELREF"
      ? trimWithReferences(stream, allowed)
      : trimAcknowledged(stream, allowed, bound.kind === "id" ? bound.id - 1n : undefined);
  }
  const count =
    isApproximate && allowed > 0 && allowed < length
      ? wholeNodes(allowed, entries, perNode, entriesThatFit(context, entries, added))
      : allowed;
  entries.trim(count);
  return count;
}

/** How many entries the bytes of a node hold. */
function entriesThatFit(
  { streamNodeBytes }: CommandContext,
  entries: StreamEntries,
  added: readonly Uint8Array[] | undefined,
): number {
  if (streamNodeBytes === 0) {
    return Number.POSITIVE_INFINITY;
  }
  const sizeBytes = added === undefined ? entries.firstEntryBytes() : fieldsBytes(added);
  return Math.max(1, Math.floor(streamNodeBytes / (sizeBytes + entryOverheadBytes)));
}

/** A node ends behind `nodeEntries` that were added, unless fewer are `fitting`. */
function wholeNodes(
  allowed: number,
  { length, state }: StreamEntries,
  nodeEntries: number,
  fitting: number,
): number {
  if (fitting < nodeEntries) {
    // Nodes end elsewhere than in Redis, so a short stream could be several times as long as it is
    // there, which fails BullMQ's tests. So the excess stays below half of what is kept.
    const step = Math.min(fitting, Math.ceil((length - allowed) / 2));
    return allowed - (allowed % step);
  }
  const gone = state.added - length;
  return Math.max(0, allowed - ((gone + allowed) % nodeEntries));
}
