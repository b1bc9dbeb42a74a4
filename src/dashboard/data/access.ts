// The user's own permissions, and the users and roles that it may list: all for root and its own
// for others, as in etcd.

import { type Caller, permit } from "../../base/index.ts";
import type { AuthReader, NodeHandle } from "../../node/handle.ts";
import { PermissionType } from "../../wire/index.ts";
import type { PermissionsRow, SpanRow, Users } from "./replies.ts";
import { toBase64 } from "./request.ts";

export function permissionsOf(
  handle: NodeHandle,
  caller: Caller,
  isReadOnly: boolean,
): PermissionsRow {
  const { auth, standing } = handle;
  permit(auth.checkLogin(caller));
  return {
    isOn: auth.enabled,
    user: auth.enabled ? caller.user : "",
    read: auth.permitted(caller, "read").map(spanRow),
    write: isReadOnly || standing.isLearner ? [] : auth.permitted(caller, "write").map(spanRow),
  };
}

export function usersOf({ auth }: NodeHandle, caller: Caller): Users {
  permit(auth.checkLogin(caller));
  const isRoot = auth.checkRoot(caller) === undefined;
  const users = (isRoot ? auth.userNames() : [caller.user]).flatMap((name) => {
    const user = auth.user(name);
    return user === undefined
      ? []
      : [{ name, roles: user.roles, ...(user.acl && { hasAcl: true }) }];
  });
  const roleNames = isRoot ? auth.roleNames() : users.flatMap(({ roles }) => roles);
  return { users, roles: roleNames.map((name) => roleRow(auth, name)) };
}

function spanRow({ begin, end }: ReturnType<AuthReader["permitted"]>[number]): SpanRow {
  return { begin: toBase64(begin), ...(end === undefined ? {} : { end: toBase64(end) }) };
}

function roleRow(auth: AuthReader, name: string): Users["roles"][number] {
  const permissions = (auth.role(name)?.permissions ?? []).map(({ permType, key, rangeEnd }) => ({
    access: accessName(permType),
    key: toBase64(key),
    rangeEnd: toBase64(rangeEnd),
  }));
  return { name, permissions };
}

function accessName(type: number): "read" | "write" | "read and write" {
  switch (type) {
    case PermissionType.READ:
      return "read";
    case PermissionType.WRITE:
      return "write";
    default:
      return "read and write";
  }
}
