// Encodes users and roles for the engine. Each has a record of its own, so a change writes one
// small record.
//
//   "e"         whether authentication is on, the auth revision, sign-outs (quoratepb.AuthRecord)
//   "r" name    a role (authpb.Role)
//   "u" name    a user (authpb.User, then quoratepb.UserExtension)

import {
  concatBytes,
  CorruptionError,
  equalBytes,
  fromUtf8Exactly,
  utf8,
} from "../../base/index.ts";
import { AuthRecord, Role as WireRole, User as WireUser, UserExtension } from "../../wire/index.ts";
import type { AccessKey, AclUser, Permission } from "../../wire/index.ts";

export interface User {
  readonly name: string;
  /** bcrypt, as text; empty for a user who cannot log in by password. */
  readonly passwordHash: Uint8Array;
  readonly noPassword: boolean;
  /** Ascending by their bytes. */
  readonly roles: readonly string[];
  /** Of a user for Redis clients alone, which has `noPassword` and no roles. */
  readonly acl?: AclUser;
  /** Oldest first. */
  readonly accessKeys?: readonly AccessKey[];
}

export interface Role {
  readonly name: string;
  /** Ascending by key and range end; no range stands twice. */
  readonly permissions: readonly Permission[];
}

type AuthState = Omit<AuthRecord, "signedOut"> & { readonly signedOut: Iterable<string> };

export const authKey: Uint8Array = Uint8Array.of(0x65);
const rolePrefix = 0x72;
const userPrefix = 0x75;

export const roleRange = {
  from: Uint8Array.of(rolePrefix),
  to: Uint8Array.of(rolePrefix + 1),
} as const;

export const userRange = {
  from: Uint8Array.of(userPrefix),
  to: Uint8Array.of(userPrefix + 1),
} as const;

function recordKey(prefix: number, name: string): Uint8Array {
  const bytes = utf8(name);
  const key = new Uint8Array(1 + bytes.length);
  key[0] = prefix;
  key.set(bytes, 1);
  return key;
}

export function roleKey(name: string): Uint8Array {
  return recordKey(rolePrefix, name);
}

export function userKey(name: string): Uint8Array {
  return recordKey(userPrefix, name);
}

export function encodeRole({ name, permissions }: Role): Uint8Array {
  return WireRole.encode({ name: utf8(name), keyPermission: permissions });
}

export function encodeUser(user: User): Uint8Array {
  const { name, passwordHash, noPassword, roles, acl, accessKeys = [] } = user;
  const encoded = WireUser.encode({
    name: utf8(name),
    password: passwordHash,
    roles,
    options: { noPassword },
  });
  return concatBytes([encoded, UserExtension.encode({ acl, accessKeys })]);
}

export function encodeAuth({ enabled, revision, signedOut }: AuthState): Uint8Array {
  return AuthRecord.encode({ enabled, revision, signedOut: [...signedOut] });
}

/** What a record holds, never shown: it may be a password's hash. */
function parsed<T>(what: string, decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw new CorruptionError(`the record of ${what} does not parse`, { cause: error });
  }
}

function checkKey(what: string, expected: Uint8Array, key: Uint8Array): void {
  if (!equalBytes(expected, key)) {
    throw new CorruptionError(`the record of ${what} lies under another name`);
  }
}

export function decodeRole(key: Uint8Array, value: Uint8Array): Role {
  const { name, keyPermission } = parsed("a role", () => WireRole.decode(value));
  const role = { name: fromUtf8Exactly(name), permissions: keyPermission };
  checkKey("a role", roleKey(role.name), key);
  return role;
}

export function decodeUser(key: Uint8Array, value: Uint8Array): User {
  const { name, password, roles, options } = parsed("a user", () => WireUser.decode(value));
  const user = {
    name: fromUtf8Exactly(name),
    passwordHash: password,
    noPassword: options?.noPassword ?? false,
    roles,
  };
  checkKey("a user", userKey(user.name), key);
  const { acl, accessKeys } = parsed("a user", () => UserExtension.decode(value));
  return { ...user, ...(acl && { acl }), ...(accessKeys.length > 0 && { accessKeys }) };
}

export function decodeAuth(value: Uint8Array): AuthRecord {
  return parsed("authentication", () => AuthRecord.decode(value));
}
