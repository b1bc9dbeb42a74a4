// Names what a user with roles lacks for a command, for ACL DRYRUN and ACL LOG. It denies nothing
// itself: rights are checked where commands are executed.

import { type Caller, utf8 } from "../../../../base/index.ts";
import type { AuthReader } from "../../../../node/handle.ts";
import type { CommandEntry } from "../command.ts";
import { keysAmong, subcommandOf } from "../command-table.ts";
import type { MissingRight } from "../../commands/acl-denial.ts";
import {
  isWrite,
  rangeOfKey,
  refusalOf,
  refusalOfMessages,
  rightsOf,
} from "../../commands/rights.ts";
import type { SubscriptionKind } from "../../executor/contract.ts";
import { rangeOfSubscription } from "../../acl/channel-permissions.ts";

const subscriptionKinds: ReadonlyMap<string, SubscriptionKind> = new Map([
  ["subscribe", "channels"],
  ["psubscribe", "patterns"],
  ["ssubscribe", "shardChannels"],
]);

/** The number of `args` must fit the command. */
export function missingRight(
  auth: AuthReader,
  databaseIndex: number,
  caller: Caller,
  entry: CommandEntry,
  args: readonly Uint8Array[],
): MissingRight | undefined {
  if (!auth.enabled || auth.checkRoot(caller) === undefined) {
    return undefined;
  }
  const { name, onData, onSession } = entry;
  const rights = rightsOf(auth, caller);
  const deniedKey = (keys: readonly Uint8Array[], writes: boolean): MissingRight | undefined =>
    firstDenied("key", keys, (each) => {
      const { key, rangeEnd } = rangeOfKey(databaseIndex, each);
      return rights.read(key, rangeEnd) ?? (writes ? rights.write(key, rangeEnd) : undefined);
    });
  if (onData !== undefined) {
    // It may reach further than its keys, as KEYS and MOVE do.
    return refusalOf(rights, onData, databaseIndex, args) === undefined
      ? undefined
      : (deniedKey(keysAmong(entry, args), isWrite(onData, args)) ?? deniedCommand(name));
  }
  const subcommand = subcommandOf(entry, args);
  if (onSession?.flags.includes("admin") === true || subcommand?.isForRoot === true) {
    return deniedCommand(subcommand === undefined ? name : `${name}|${subcommand.name}`);
  }
  if (name === "publish" || name === "spublish") {
    return firstDenied("channel", args.slice(0, 1), (channel) =>
      refusalOfMessages(rights, [{ channel }]),
    );
  }
  const kind = subscriptionKinds.get(name);
  if (kind !== undefined) {
    return firstDenied("channel", args, (each) => {
      const { key, rangeEnd } = rangeOfSubscription(kind, each);
      return rights.read(key, rangeEnd);
    });
  }
  return deniedKey(keysAmong(entry, args), false);
}

function firstDenied(
  reason: MissingRight["reason"],
  names: readonly Uint8Array[],
  refusalFor: (name: Uint8Array) => string | undefined,
): MissingRight | undefined {
  const name = names.find((each) => refusalFor(each) !== undefined);
  return name && { reason, name };
}

function deniedCommand(name: string): MissingRight {
  return { reason: "command", name: utf8(name) };
}
