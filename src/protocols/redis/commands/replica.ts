// The logged commands behind IMPORT (admin/import-command.ts), and what a replica refuses to others
// (docs/decisions/replicas.md).

import { fromUtf8, release03Level, utf8 } from "../../../base/index.ts";
import {
  Abort,
  commonDatabase,
  databasesMax,
  fromUnixMs,
  functionDatabase,
  hasDatabase,
  isOutdated,
  type KeySpace,
  noMetadata,
  readReplica,
  type Replica,
} from "../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import { type Args, parseCount } from "./arguments/arguments.ts";
import {
  type Command,
  type CommandContext,
  defineCommands,
  deletionBy,
  isWrite,
} from "./command.ts";
import { AbortingError } from "./limits.ts";
import { databaseOfRange, rangesOf } from "./permissions/roles.ts";

const readOnly = new ErrorReply(
  "READONLY You can't write against a read only replica. Stop quoratectl import --follow or make-mirror, or send REPLICAOF NO ONE",
);

/** The first command of each transaction that the owner of a replica sends. */
export const stepName = "replicastep";

function abort(text: string): never {
  throw new Abort(new AbortingError(text));
}

/** Answers the position. Databases that clients have written to are taken only by force. */
function claim({ keySpace }: CommandContext, args: Args): Reply {
  const [name, bits, force] = args as [Uint8Array, Uint8Array, Uint8Array?];
  const [owner, databases] = [fromUtf8(name), parseCount(bits)];
  const stored = readReplica(keySpace.reader);
  const old = stored?.databases === databases ? stored : undefined;
  if (old === undefined && force === undefined) {
    if (stored !== undefined && stored.owner !== "") {
      throw new ErrorReply("ERR other databases are replicas already");
    }
    const all = Array.from({ length: commonDatabase + 1 }, (_, index) => index);
    const claimed = all.filter((index) => hasDatabase({ databases }, index));
    // Whoever has all of Redis' databases replaces the libraries of functions too.
    const replaced = claimed.length < databasesMax ? claimed : [...claimed, functionDatabase];
    if (replaced.some((index) => keySpace.database(index).liveKeyCount > 0)) {
      throw new ErrorReply("NOTEMPTY there are keys or libraries of functions");
    }
  }
  const kept = old === undefined || isOutdated(old, keySpace.clockMs) ? undefined : old;
  const { position = "", heldMs = 0 } = kept ?? {};
  const sequence = old?.owner === owner ? old.sequence : 0;
  keySpace.setReplica({ owner, databases, sequence, position, heldMs });
  return utf8(position);
}

/** With an owner, for that one alone, and the position stays until somebody else writes. */
function release({ keySpace }: CommandContext, [owner]: Args): Reply {
  const replica = readReplica(keySpace.reader);
  if (owner === undefined) {
    keySpace.setReplica(undefined);
  } else if (replica?.owner === fromUtf8(owner)) {
    keySpace.setReplica({ ...replica, owner: "" });
  }
  return "OK";
}

/** It never throws, since it is also called outside a command. */
function stepOf(keySpace: KeySpace, args: Args): Omit<Replica, "databases"> {
  const [owner = "", sequence, unixMs, position = ""] = args.map((arg) => fromUtf8(arg));
  const heldMs = fromUnixMs(keySpace, Number(unixMs) || 0);
  return { owner, sequence: Number(sequence) || 0, position, heldMs };
}

/**
 * Before any transaction. `step` are the arguments of a step, which then runs at the time of its
 * source. False if that was applied before. Throws Abort.
 */
export function enter(keySpace: KeySpace, replica: Replica | undefined, step?: Args): boolean {
  if (step === undefined) {
    keySpace.spare(replica?.databases ?? 0);
    return true;
  }
  const { owner, sequence, heldMs } = stepOf(keySpace, step);
  if (replica?.owner !== owner || sequence > replica.sequence + 1) {
    abort("ERR the replica was ended by REPLICAOF NO ONE, or taken over by another process");
  }
  if (isOutdated(replica, keySpace.clockMs)) {
    abort("ERR the replica has been behind its source for more than a day");
  }
  keySpace.rewind(heldMs || keySpace.clockMs);
  return sequence > replica.sequence;
}

/** A step takes effect whole, or its replica would differ from the source. */
export function abortStep({ name }: Command, { message }: ErrorReply): never {
  abort(`UNSUPPORTED ${name.toUpperCase()} fails with: ${message}`);
}

/** Memcached's items: none stands for all, and a key alone is deleted. */
function writeItem(context: CommandContext, [key, value, ...rest]: Args): Reply {
  const { keySpace } = context;
  const database = keySpace.database(commonDatabase);
  const [flags = 0, unixMs = 0, isStale] = rest.map((word) => parseCount(word));
  if (key === undefined) {
    keySpace.clear([commonDatabase], deletionBy(context, "flush_all"));
  } else if (value === undefined) {
    database.delete(key);
  } else {
    database.setString(key, value, fromUnixMs(keySpace, unixMs));
    database.setMetadata(key, { ...noMetadata, flags: flags >>> 0, isStale: isStale === 1 });
  }
  return "OK";
}

/** For a command of another client than the owner. Throws ErrorReply. */
export function guardReplica(
  keySpace: KeySpace,
  replica: Replica,
  databaseIndex: number,
  command: Command,
  args: Args,
): void {
  const { name, group, traits } = command;
  // The calls of a script come one by one.
  const usesNoKeys = group === "pubsub" || (group === "scripting" && name !== "function");
  const writes = isWrite(command, args) && !usesNoKeys && !traits.includes("internal");
  const ranges = writes ? rangesOf(command, databaseIndex, args) : [];
  const isOfReplica = ranges
    .map(databaseOfRange)
    .some((index) => index === undefined || hasDatabase(replica, index));
  if (isOfReplica && !keySpace.takeOver(replica)) {
    throw readOnly;
  }
}

const internal = {
  flags: ["write"],
  traits: ["internal"],
  keys: [],
  featureLevel: release03Level,
} as const;

export const replicaCommands: readonly Command[] = defineCommands("generic", [
  { ...internal, name: "replicaclaim", arity: -3, execute: claim },
  { ...internal, name: "replicarelease", arity: -1, execute: release },
  {
    ...internal,
    name: stepName,
    arity: 5,
    execute: ({ keySpace }, args) => {
      const replica = readReplica(keySpace.reader);
      keySpace.setReplica(replica && { ...replica, ...stepOf(keySpace, args) });
      return "OK";
    },
  },
  {
    ...internal,
    name: "replicaitem",
    arity: -1,
    flags: ["write", "denyoom"],
    isTakenWhenFull: (args) => args.length < 2,
    execute: writeItem,
  },
]);
