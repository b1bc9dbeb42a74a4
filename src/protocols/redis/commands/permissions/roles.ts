// Checks commands against etcd's roles. These know only etcd's keys, so the data of Redis clients
// has names there: the key `k` of database 0 is "redis/0/k", and the channel `c` is
// "redis-channel/c".

import { concatBytes, emptyBytes, utf8 } from "../../../../base/index.ts";
import type { PermissionChecker } from "../../../../node/handle.ts";
import type { KeyRange } from "../../../../state/mvcc/contract.ts";
import { type Command, isWrite, type KeyPermissions } from "../command.ts";
import { calledCommand, keysOf } from "../spec.ts";

export const everything: KeyRange = { key: utf8("redis/"), rangeEnd: utf8("redis0") };

const prefixes: Uint8Array[] = [];

export function rangeOfKey(databaseIndex: number, key: Uint8Array): KeyRange {
  prefixes[databaseIndex] ??= utf8(`redis/${databaseIndex}/`);
  return { key: concatBytes([prefixes[databaseIndex], key]), rangeEnd: emptyBytes };
}

/** Undefined for a range that has keys of several databases. */
export function databaseOfRange({ key }: KeyRange): number | undefined {
  const [, index] = /^redis\/(\d+)\//.exec(String.fromCharCode(...key.subarray(0, 9))) ?? [];
  return index === undefined ? undefined : Number(index);
}

export function rangeOfChannel(channel: Uint8Array): KeyRange {
  return { key: concatBytes([utf8("redis-channel/"), channel]), rangeEnd: emptyBytes };
}

/** The ranges of some keys. A command that names none needs all of them. */
function rangesOfKeys(databaseIndex: number, keys: readonly Uint8Array[]): readonly KeyRange[] {
  return keys.length === 0 ? [everything] : keys.map((key) => rangeOfKey(databaseIndex, key));
}

/** What the command reads or writes. */
export function rangesOf(
  command: Command,
  databaseIndex: number,
  args: readonly Uint8Array[],
): readonly KeyRange[] {
  const own = calledCommand(command, args).rangesOf?.(databaseIndex, args);
  const reachesAll = command.keyPattern?.(args) !== undefined;
  return own ?? rangesOfKeys(databaseIndex, reachesAll ? [] : keysOf(command, args));
}

/** The first permission that the caller lacks for a command. */
export function refusalOf(
  caller: KeyPermissions,
  command: Command,
  databaseIndex: number,
  args: readonly Uint8Array[],
): ReturnType<PermissionChecker["read"]> {
  if (command.channels !== undefined) {
    return refusalOfMessages(caller, [{ channel: args[0] as Uint8Array }]);
  }
  const changesData = isWrite(command, args);
  for (const { key, rangeEnd } of rangesOf(command, databaseIndex, args)) {
    // A write needs read permission too, since its reply mostly reveals the old value.
    const refusal =
      caller.read(key, rangeEnd) ?? (changesData ? caller.write(key, rangeEnd) : undefined);
    if (refusal !== undefined) {
      return refusal;
    }
  }
  return undefined;
}

/** The same for publishing. */
export function refusalOfMessages(
  caller: KeyPermissions,
  messages: readonly { readonly channel: Uint8Array }[],
): ReturnType<PermissionChecker["write"]> {
  return messages
    .map(({ channel }) => rangeOfChannel(channel))
    .map(({ key, rangeEnd }) => caller.write(key, rangeEnd))
    .find((refusal) => refusal !== undefined);
}
