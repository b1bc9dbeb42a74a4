// The permissions of one user, combined from its roles and cached until users or roles change.

import { utf8 } from "../../base/index.ts";
import { PermissionType } from "../../wire/index.ts";
import type { Role, User } from "./auth-records.ts";
import { type Interval, intervalOf, unionOf } from "./intervals.ts";

/** The role that may do everything. It can be granted without having been added. */
export const rootRole = "root";
/** The user that must exist, with the root role, for authentication to be turned on. */
export const rootUser = "root";

export interface Permissions {
  readonly isRoot: boolean;
  readonly read: readonly Interval[];
  readonly write: readonly Interval[];
}

/**
 * All that Redis clients reach (permissions/roles.ts). Their front end checks the user's rules.
 */
const ofRedis = unionOf(
  ["redis", "redis-channel"].map((space) => intervalOf(utf8(`${space}/`), utf8(`${space}0`))),
);

/** Roles that are not there any more grant nothing; neither do kinds of permission not known. */
export function permissionsOf(user: User, role: (name: string) => Role | undefined): Permissions {
  if (user.acl !== undefined) {
    return { isRoot: false, read: ofRedis, write: ofRedis };
  }
  const read: Interval[] = [];
  const write: Interval[] = [];
  for (const name of user.roles) {
    for (const { permType, key, rangeEnd } of role(name)?.permissions ?? []) {
      const interval = intervalOf(key, rangeEnd);
      if (permType === PermissionType.READ || permType === PermissionType.READWRITE) {
        read.push(interval);
      }
      if (permType === PermissionType.WRITE || permType === PermissionType.READWRITE) {
        write.push(interval);
      }
    }
  }
  return { isRoot: user.roles.includes(rootRole), read: unionOf(read), write: unionOf(write) };
}
