// Access keys: the secrets with which users sign the requests of DynamoDB's API.
//
// A signature can be checked only with the secret itself, so it is not hashed as a password is. The
// keys of a user are stored with it, so a backup has them, and they end with it.

import type { ErrorCode } from "../../base/index.ts";
import type { AccessKey } from "../../wire/index.ts";
import type { User } from "./auth-records.ts";

/** @limit dynamodb: Access keys of a user. Creating another one fails. */
const accessKeysMax = 16;

export interface OwnedAccessKey extends AccessKey {
  readonly user: string;
}

export function accessKeysById(users: Iterable<User>): ReadonlyMap<string, OwnedAccessKey> {
  return new Map(
    [...users].flatMap(({ name, accessKeys = [] }) =>
      accessKeys.map((key) => [key.id, { ...key, user: name }] as const),
    ),
  );
}

export function withAccessKey(user: User | undefined, key: AccessKey): User | ErrorCode {
  if (user === undefined) {
    return "userNotFound";
  }
  // Only the Redis front end knows the rules of such a user.
  if (user.acl !== undefined) {
    return "invalidAuthManagement";
  }
  const accessKeys = [...(user.accessKeys ?? []), key];
  return accessKeys.length > accessKeysMax ? "tooManyAccessKeys" : { ...user, accessKeys };
}

export function withoutAccessKey(user: User | undefined, id: string): User | ErrorCode {
  return user === undefined
    ? "accessKeyNotFound"
    : { ...user, accessKeys: (user.accessKeys ?? []).filter((key) => key.id !== id) };
}
