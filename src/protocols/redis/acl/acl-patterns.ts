// Shows the permissions of roles as ACL patterns, as far as these can express them: single names
// and prefixes, of channels and of the keys of database 0.

import { compareBytes, emptyBytes, equalBytes, prefixEnd } from "../../../base/index.ts";
import { type Permission, PermissionType } from "../../../wire/index.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import { rangeOfChannel, rangeOfKey } from "../commands/permissions/roles.ts";

const keySigns: Readonly<Record<number, string>> = {
  [PermissionType.READ]: "%R~",
  [PermissionType.WRITE]: "%W~",
  [PermissionType.READWRITE]: "~",
};

/** With a character for each byte. */
export function keyPatterns(permissions: readonly Permission[]): string[] {
  const space = rangeOfKey(0, emptyBytes).key;
  return patternsIn(space, permissions, ({ permType }) => keySigns[permType]);
}

export function channelPatterns(permissions: readonly Permission[]): string[] {
  return patternsIn(rangeOfChannel(emptyBytes).key, permissions, () => "&");
}

function patternsIn(
  space: Uint8Array,
  permissions: readonly Permission[],
  signOf: (permission: Permission) => string | undefined,
): string[] {
  const patterns = permissions.flatMap((permission) => {
    const [sign, pattern] = [signOf(permission), patternOf(space, permission)];
    return sign === undefined || pattern === undefined ? [] : [sign + pattern];
  });
  return [...new Set(patterns)];
}

/** The pattern for the names that the permission covers below the prefix `space`. */
function patternOf(space: Uint8Array, { key, rangeEnd }: Permission): string | undefined {
  const isOpen = equalBytes(rangeEnd, Uint8Array.of(0));
  if (
    compareBytes(key, space) <= 0 &&
    (isOpen || compareBytes(rangeEnd, prefixEnd(space) as Uint8Array) >= 0)
  ) {
    return "*";
  }
  if (!equalBytes(key.subarray(0, space.length), space)) {
    return undefined;
  }
  const name = latin1(key.subarray(space.length))
    .replace(/[*?[\]\\]/g, "\\$&")
    // A blank would end the pattern.
    .replace(/[^!-\xff]/g, "?");
  if (rangeEnd.length === 0) {
    return name;
  }
  return equalBytes(rangeEnd, prefixEnd(key) as Uint8Array) ? `${name}*` : undefined;
}
