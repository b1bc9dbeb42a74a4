// The permissions that a command needs. Roles know etcd's keys only, so the keys of Memcached
// clients have names there: the key `k` is "memcached/k".

import { concatBytes, emptyBytes, utf8 } from "../../../base/index.ts";
import type { KeyRange } from "../../../state/mvcc/contract.ts";
import type { PermissionChecker } from "../../../node/handle.ts";
import { type MemcachedCommand, MemcachedCommandAction } from "../../../wire/index.ts";
import { isRead } from "./execution.ts";

const prefix = utf8("memcached/");
export const everything: KeyRange = { key: prefix, rangeEnd: utf8("memcached0") };

export function rangeOf({ action, key }: MemcachedCommand): KeyRange {
  return action === MemcachedCommandAction.FLUSH
    ? everything
    : { key: concatBytes([prefix, key]), rangeEnd: emptyBytes };
}

/** The first permission that the caller lacks. A write needs both: it reveals the old value. */
export function refusalOf(
  caller: Pick<PermissionChecker, "read" | "write">,
  command: MemcachedCommand,
): ReturnType<PermissionChecker["read"]> {
  const { key, rangeEnd } = rangeOf(command);
  const isOnlyRead = isRead(command) && !command.creates;
  return caller.read(key, rangeEnd) ?? (isOnlyRead ? undefined : caller.write(key, rangeEnd));
}
