// The commands by which a member of release 0.2 stores a result that is too large for one entry. It
// is written in parts to a staging key, which no client can see, and that then replaces the target.
// Nothing else proposes them.
//
// DRAFTADD and DRAFTSTORE begin with the same arguments: the target, its database, the version that
// it had when the result was read, and the name of the staging key.

import { concatBytes, emptyBytes, utf8 } from "../../../../base/index.ts";
import { dataTypes, transientDatabase } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, latin1, parseCount, syntaxError } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands, type EventClass } from "../command.ts";
import { databaseIndexOf, rangeIn } from "../keys/keys.ts";

const targetChanged: ErrorReply = new ErrorReply(
  "TRYAGAIN the destination was changed while its large new value was made, so that was not stored",
);
const stagingKeyExpired: ErrorReply = new ErrorReply(
  "TRYAGAIN storing a large value was interrupted for too long, and nothing was changed",
);

/** A staging key expires after so long without a further part, as when its member has failed. */
const stagingTtlMs = 60_000;

const stagingPrefix = utf8("draft ");

/** Changes with the target, and when its database or the selected one is emptied or swapped. */
function versionOf(context: CommandContext, target: Uint8Array, targetIndex: number): string {
  const database = context.keySpace.database(targetIndex);
  // Commands before this one in its entry may have changed the target.
  database.flush();
  return `${context.database.space}.${database.space}.${database.revisionOf(target)}`;
}

function stagingKeyOf(name: Uint8Array): Uint8Array {
  return concatBytes([stagingPrefix, name]);
}

/** Throws `targetChanged`. */
function open(context: CommandContext, args: Args) {
  const [target, index, version, name] = args as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
  const targetIndex = databaseIndexOf(index);
  if (versionOf(context, target, targetIndex) !== latin1(version)) {
    throw targetChanged;
  }
  const database = context.keySpace.database(targetIndex);
  const staging = context.keySpace.database(transientDatabase);
  return { target, targetIndex, database, staging, key: stagingKeyOf(name) };
}

/** Further arguments: the number of the part from 0, the type, and the key and value of rows. */
function add(context: CommandContext, args: Args): Reply {
  const { staging, key } = open(context, args);
  const [part, typeName] = args.slice(4, 6) as [Uint8Array, Uint8Array];
  const type = dataTypes.find((name) => name === latin1(typeName));
  if (type === undefined || type === "string") {
    throw new ErrorReply(syntaxError);
  }
  if (parseCount(part) > 0 && !staging.has(key)) {
    throw stagingKeyExpired;
  }
  const collection = staging.collection(key, type);
  for (let at = 6; at + 1 < args.length; at += 2) {
    collection.set(args[at] as Uint8Array, args[at + 1] as Uint8Array);
  }
  staging.setDeadline(key, context.nowMs + stagingTtlMs);
  return "OK";
}

/**
 * Further arguments: the number of parts, the class and name of the event, the deadline, and the
 * due time and counter of the collection. Without parts the target is deleted.
 */
function store(context: CommandContext, args: Args): Reply {
  const { target, targetIndex, database, staging, key } = open(context, args);
  const [eventClass, event] = args.slice(5, 7).map(latin1) as [EventClass, string];
  const numberAt = (at: number): number => parseCount(args[at] as Uint8Array);
  const [deadlineMs, dueMs, counter] = [numberAt(7), numberAt(8), numberAt(9)];
  if (numberAt(4) === 0) {
    if (database.delete(target)) {
      context.notify("g", "del", target, targetIndex);
    }
    return "OK";
  }
  const type = staging.typeOf(key);
  if (type === undefined || type === "string") {
    throw stagingKeyExpired;
  }
  const collection = staging.collection(key, type);
  collection.dueMs = dueMs;
  collection.counter = counter;
  staging.move(key, database, target);
  database.setDeadline(target, deadlineMs);
  context.notify(eventClass, event, target, targetIndex);
  return "OK";
}

const onTarget = {
  traits: ["internal"],
  rangesOf: (_: number, [target = emptyBytes, index]: Args) => rangeIn(index, target),
} as const;

export const draftCommands: readonly Command[] = defineCommands("generic", [
  { name: "draftadd", arity: -9, flags: ["write", "denyoom"], ...onTarget, execute: add },
  { name: "draftstore", arity: 11, flags: ["write"], ...onTarget, execute: store },
  {
    name: "draftdrop",
    arity: 2,
    flags: ["write"],
    traits: ["internal", "notPaused"],
    keys: [],
    execute: ({ keySpace }, [name]) =>
      keySpace.database(transientDatabase).delete(stagingKeyOf(name as Uint8Array)) ? 1 : 0,
  },
]);
