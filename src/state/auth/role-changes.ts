// Grants permissions to a role and revokes them, with etcd's errors.

import { compareBytes, copyBytes, equalBytes, type ErrorCode } from "../../base/index.ts";
import type { Permission } from "../../wire/index.ts";
import type { Role } from "./auth-records.ts";
import { isOpenEnd } from "./intervals.ts";

/** A permission on the same range is replaced. */
export function withPermission(
  role: Role | undefined,
  permission: Permission | undefined,
): Role | ErrorCode {
  if (permission === undefined) {
    return "permissionNotGiven";
  }
  const { permType, key, rangeEnd } = permission;
  if (!isValidRange(key, rangeEnd)) {
    return "invalidAuthManagement";
  }
  if (role === undefined) {
    return "roleNotFound";
  }
  const others = role.permissions.filter((each) => !isOn(each, key, rangeEnd));
  const granted = { permType, key: copyBytes(key), rangeEnd: copyBytes(rangeEnd) };
  const permissions = [...others, granted].sort(
    (a, b) => compareBytes(a.key, b.key) || compareBytes(a.rangeEnd, b.rangeEnd),
  );
  return { name: role.name, permissions };
}

export function withoutPermission(
  role: Role | undefined,
  key: Uint8Array,
  rangeEnd: Uint8Array,
): Role | ErrorCode {
  if (role === undefined) {
    return "roleNotFound";
  }
  const permissions = role.permissions.filter((each) => !isOn(each, key, rangeEnd));
  return permissions.length === role.permissions.length
    ? "permissionNotGranted"
    : { name: role.name, permissions };
}

function isOn(permission: Permission, key: Uint8Array, rangeEnd: Uint8Array): boolean {
  return equalBytes(permission.key, key) && equalBytes(permission.rangeEnd, rangeEnd);
}

/** A key, a range that ends after it begins, or everything from a key on. */
function isValidRange(key: Uint8Array, rangeEnd: Uint8Array): boolean {
  if (key.length === 0) {
    return false;
  }
  return rangeEnd.length === 0 || isOpenEnd(rangeEnd) || compareBytes(key, rangeEnd) < 0;
}
