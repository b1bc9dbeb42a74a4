// Names the permission that a user with roles lacks for a command, for ACL DRYRUN and ACL LOG. It
// denies nothing itself: permissions are checked where commands are executed.

import { permissionsOf } from "../../../../admission/index.ts";
import { type Caller, utf8 } from "../../../../base/index.ts";
import type { AuthReader } from "../../../../node/handle.ts";
import { rangeOfSubscription } from "../../acl/channel-permissions.ts";
import type { MissingPermission } from "../../commands/permissions/denial.ts";
import { isWrite } from "../../commands/command.ts";
import { rangeOfKey, refusalOf, refusalOfMessages } from "../../commands/permissions/roles.ts";
import { calledCommand, channelsOf, keysOf } from "../../commands/spec.ts";
import type { CommandEntry } from "../command.ts";

/** The number of `args` must fit the command. */
export function missingPermission(
  auth: AuthReader,
  databaseIndex: number,
  caller: Caller,
  entry: CommandEntry,
  args: readonly Uint8Array[],
): MissingPermission | undefined {
  if (!auth.enabled || auth.checkRoot(caller) === undefined) {
    return undefined;
  }
  const { spec, onData } = entry;
  const permissions = permissionsOf(auth, caller);
  const deniedKey = (keys: readonly Uint8Array[], writes: boolean): MissingPermission | undefined =>
    firstDenied("key", keys, (each) => {
      const { key, rangeEnd } = rangeOfKey(databaseIndex, each);
      return (
        permissions.read(key, rangeEnd) ?? (writes ? permissions.write(key, rangeEnd) : undefined)
      );
    });
  if (onData !== undefined) {
    // It may reach further than its keys, as KEYS and MOVE do.
    return refusalOf(permissions, onData, databaseIndex, args) === undefined
      ? undefined
      : (deniedKey(keysOf(spec, args), isWrite(onData, args)) ?? deniedCommand(spec.name));
  }
  const { flags, fullName, channels } = calledCommand(spec, args);
  if (flags.includes("admin")) {
    return deniedCommand(fullName);
  }
  if (channels?.use === "publish") {
    return firstDenied("channel", channelsOf(spec, args), (channel) =>
      refusalOfMessages(permissions, [{ channel }]),
    );
  }
  if (channels?.use === "subscribe") {
    return firstDenied("channel", args, (each) => {
      const { key, rangeEnd } = rangeOfSubscription(channels.kind, each);
      return permissions.read(key, rangeEnd);
    });
  }
  return deniedKey(keysOf(spec, args), false);
}

function firstDenied(
  reason: MissingPermission["reason"],
  names: readonly Uint8Array[],
  refusalFor: (name: Uint8Array) => string | undefined,
): MissingPermission | undefined {
  const name = names.find((each) => refusalFor(each) !== undefined);
  return name && { reason, name };
}

function deniedCommand(name: string): MissingPermission {
  return { reason: "command", name: utf8(name) };
}
