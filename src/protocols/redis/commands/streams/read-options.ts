// Parses the arguments of XREAD and XREADGROUP.

import { ErrorReply } from "../../resp/reply.ts";
import { type Args, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";

function unbalanced(isGroupRead: boolean): string {
  const [name, sign] = isGroupRead ? ["xreadgroup", ">"] : ["xread", "$"];
  return `ERR Unbalanced '${name}' list of streams: for each stream key an ID or '${sign}' must be specified.`;
}

export interface StreamRead {
  readonly keys: Args;
  /** One for each key. */
  readonly ids: Args;
  /** Entries of each stream; 0 for all. */
  readonly count: number;
  /** Entries and bytes of all streams together; Infinity for no bound. */
  readonly totalCountMax: number;
  readonly totalBytesMax: number;
  /** Undefined without BLOCK; 0 for ever. */
  readonly blockMs: number | undefined;
  readonly group: { readonly name: Uint8Array; readonly consumer: Uint8Array } | undefined;
  readonly isAcknowledged: boolean;
  /** Undefined without CLAIM. */
  readonly idleMsMin: number | undefined;
}

function parseTimeout(arg: Uint8Array): number {
  const timeoutMs = parseCount(arg, "ERR timeout is not an integer or out of range");
  if (timeoutMs < 0) {
    throw new ErrorReply("ERR timeout is negative");
  }
  return timeoutMs;
}

function parseIdle(arg: Uint8Array): number {
  const idleMs = parseCount(arg, "ERR min-idle-time is not an integer or out of range");
  if (idleMs < 0) {
    throw new ErrorReply("ERR min-idle-time must be a positive integer");
  }
  return idleMs;
}

function parseBound(option: string, arg: Uint8Array): number {
  const bound = parseCount(arg);
  if (bound < 1) {
    throw new ErrorReply(`ERR ${option} must be a positive integer`);
  }
  return bound;
}

function refuseForRead(option: string, isGroupRead: boolean): void {
  if (!isGroupRead) {
    throw new ErrorReply(
      `ERR The ${option} option is only supported by XREADGROUP. You called XREAD instead.`,
    );
  }
}

/** The arguments from `first` on. */
function parseStreams(
  args: Args,
  first: number,
  isGroupRead: boolean,
): Pick<StreamRead, "keys" | "ids"> {
  const size = (args.length - first) / 2;
  if (!Number.isInteger(size)) {
    throw new ErrorReply(unbalanced(isGroupRead));
  }
  return { keys: args.slice(first, -size), ids: args.slice(-size) };
}

function checked(read: StreamRead, isGroupRead: boolean): StreamRead {
  if (isGroupRead && read.group === undefined) {
    throw new ErrorReply("ERR Missing GROUP option for XREADGROUP");
  }
  if (read.totalCountMax < read.count) {
    throw new ErrorReply("ERR MAXCOUNT must be greater than or equal to COUNT");
  }
  return read;
}

/** `isGroupRead` for XREADGROUP. Throws ErrorReply. */
export function parseStreamRead(args: Args, isGroupRead: boolean): StreamRead {
  let count = 0;
  let totalCountMax = Number.POSITIVE_INFINITY;
  let totalBytesMax = Number.POSITIVE_INFINITY;
  let blockMs: number | undefined;
  let group: StreamRead["group"];
  let isAcknowledged = false;
  let idleMsMin: number | undefined;
  for (let at = 0; at < args.length; at++) {
    const option = optionOf(args[at]);
    const one = args[at + 1];
    const other = args[at + 2];
    if (option === "BLOCK" && one !== undefined) {
      blockMs = parseTimeout(one);
      at++;
    } else if (option === "COUNT" && one !== undefined) {
      count = Math.max(0, parseCount(one));
      at++;
    } else if (option === "MAXCOUNT" && one !== undefined) {
      totalCountMax = parseBound(option, one);
      at++;
    } else if (option === "MAXSIZE" && one !== undefined) {
      totalBytesMax = parseBound(option, one);
      at++;
    } else if (option === "STREAMS" && one !== undefined) {
      const { keys, ids } = parseStreams(args, at + 1, isGroupRead);
      return checked(
        {
          keys,
          ids,
          count,
          totalCountMax,
          totalBytesMax,
          blockMs,
          group,
          isAcknowledged,
          idleMsMin,
        },
        isGroupRead,
      );
    } else if (option === "GROUP" && one !== undefined && other !== undefined) {
      refuseForRead(option, isGroupRead);
      group = { name: one, consumer: other };
      at += 2;
    } else if (option === "CLAIM" && one !== undefined) {
      refuseForRead(option, isGroupRead);
      idleMsMin = parseIdle(one);
      at++;
    } else if (option === "NOACK") {
      refuseForRead(option, isGroupRead);
      isAcknowledged = true;
    } else {
      break;
    }
  }
  throw new ErrorReply(syntaxError);
}

/** How many entries one stream gives at most. */
export function limitOf({ count, totalCountMax }: StreamRead): number {
  return Math.min(count === 0 ? Number.MAX_SAFE_INTEGER : count, totalCountMax);
}
