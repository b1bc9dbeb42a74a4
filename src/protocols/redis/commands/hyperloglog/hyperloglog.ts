// PFADD, PFCOUNT and PFMERGE: cardinality estimates in 12 kB, with an error of about 0.8 %.

import { totalLength } from "../../../../base/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import type { Args } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands } from "../command.ts";
import { keyAt, keysAt } from "../key-specs.ts";
import { HyperLogLog, isHyperLogLog, registersMax } from "./registers.ts";

/** To look at all registers of one. */
const workPerPass = registersMax / 2;

function read({ database }: CommandContext, key: Uint8Array): HyperLogLog | undefined {
  return parse(database.string(key));
}

function parse(bytes: Uint8Array | undefined): HyperLogLog | undefined {
  if (bytes === undefined) {
    return undefined;
  }
  if (!isHyperLogLog(bytes)) {
    throw new ErrorReply("WRONGTYPE Key is not a valid HyperLogLog string value.");
  }
  const counter = HyperLogLog.read(bytes);
  if (counter === undefined) {
    throw new ErrorReply("INVALIDOBJ Corrupted HLL object detected");
  }
  return counter;
}

function pfadd({ database, notify, work }: CommandContext, args: Args): Reply {
  const [key, ...elements] = args as [Uint8Array, ...Uint8Array[]];
  const bytes = database.stringToProbe(key);
  const old = parse(bytes);
  // Of a dense one only the registers of the elements are looked at.
  const isProbed = old?.isDense === true;
  work.read(0, isProbed ? 0 : (bytes?.length ?? 0));
  work.spend(totalLength(elements));
  const start = old ?? new HyperLogLog();
  const counter = start.with(elements) ?? start;
  if (counter === old) {
    return 0;
  }
  if (isProbed) {
    database.amendString(key, counter.bytes);
  } else {
    database.setString(key, counter.bytes, old === undefined ? 0 : undefined);
  }
  notify("$", "pfadd", key);
  return 1;
}

function unionOf(context: CommandContext, keys: Args): HyperLogLog {
  context.work.spend((keys.length + 2) * workPerPass);
  return HyperLogLog.unionOf(keys.map((key) => read(context, key) ?? new HyperLogLog()));
}

/** Shorter ones take little time, and a block may have hundreds of them. */
const rememberedBytesMin = 256;

/**
 * Caches what PFCOUNT has estimated, by buffer and offset. Redis stores that in the value, which
 * here would make a write of each read. A committed value is a view of its history block, in which
 * it never changes, so its estimate goes when the block leaves memory.
 */
const estimates = new WeakMap<ArrayBufferLike, Map<number, number>>();

/** Not for what a transaction has written: after a rollback another value takes its place. */
function rememberedEstimate(
  committed: Uint8Array,
  estimate: (bytes: Uint8Array) => number,
): number {
  if (committed.length < rememberedBytesMin) {
    return estimate(committed);
  }
  const { buffer, byteOffset } = committed;
  const ofBuffer = estimates.get(buffer) ?? new Map<number, number>();
  let count = ofBuffer.get(byteOffset);
  if (count === undefined) {
    count = estimate(committed);
    estimates.set(buffer, ofBuffer.set(byteOffset, count));
  }
  return count;
}

function estimateOf(bytes: Uint8Array | undefined): number {
  return parse(bytes)?.estimate ?? 0;
}

function pfcount(context: CommandContext, args: Args): Reply {
  if (args.length > 1) {
    return unionOf(context, args).estimate;
  }
  const { database } = context;
  const bytes = database.string(args[0] as Uint8Array);
  return bytes && database.isReadOnly ? rememberedEstimate(bytes, estimateOf) : estimateOf(bytes);
}

function pfmerge(context: CommandContext, args: Args): Reply {
  const [target] = args as [Uint8Array];
  const { bytes } = unionOf(context, args);
  context.database.setString(target, bytes, context.database.has(target) ? undefined : 0);
  context.notify("$", "pfadd", target);
  return "OK";
}

export const hyperLogLogCommands: readonly Command[] = defineCommands("hyperloglog", [
  {
    name: "pfadd",
    arity: -2,
    flags: ["write", "denyoom", "fast"],
    keys: "RW insert",
    execute: pfadd,
  },
  {
    name: "pfcount",
    arity: -2,
    flags: ["readonly"],
    // In Redis it may write its estimate.
    traits: ["pausedAsWrite"],
    keys: [keysAt(1, -1, "RO access")],
    execute: pfcount,
  },
  {
    name: "pfmerge",
    arity: -2,
    flags: ["write", "denyoom"],
    keys: [keyAt(1, "RW access insert"), keysAt(2, -1, "RO access")],
    sourceKeys: (args) => args,
    execute: pfmerge,
  },
]);
