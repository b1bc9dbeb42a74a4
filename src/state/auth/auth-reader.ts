// The read-only interface to users and roles that front ends use.

import type { Caller, ErrorCode } from "../../base/index.ts";
import type { OwnedAccessKey } from "./access-keys.ts";
import type { Role, User } from "./auth-records.ts";
import type { Interval } from "./intervals.ts";

/** All checks answer undefined for "yes", else why not. */
export interface AuthReader {
  readonly enabled: boolean;
  /** Rises with each change of users, roles or permissions; 1 at first. */
  readonly revision: number;
  /** Tokens that were ended before their time, as the command `signOut` names them. */
  readonly signedOut: ReadonlySet<string>;
  user(name: string): User | undefined;
  role(name: string): Role | undefined;
  accessKey(id: string): OwnedAccessKey | undefined;
  userNames(): string[];
  roleNames(): string[];
  /**
   * The caller at the present revision, unless its login may be void: then the same object. Members
   * may answer differently, so it is not for commands that are applied.
   */
  renewed(caller: Caller): Caller;
  /** Whether the caller may read the keys that `key` and `rangeEnd` name. */
  checkRead(caller: Caller | undefined, key: Uint8Array, rangeEnd: Uint8Array): Refusal;
  checkWrite(caller: Caller | undefined, key: Uint8Array, rangeEnd: Uint8Array): Refusal;
  /**
   * Whether the caller may write every key of a set of any size: `hasKeyIn` tells whether the set
   * has one in an interval. It is asked for the gaps between what the caller may write, not for
   * each key.
   */
  checkWriteAll(caller: Caller | undefined, hasKeyIn: HasKeyIn): Refusal;
  /** Whether the caller is authenticated. */
  checkLogin(caller: Caller | undefined): Refusal;
  /** Whether the caller holds the root role. */
  checkRoot(caller: Caller | undefined): Refusal;
  /** What the caller may read or write, as disjoint intervals in order; nothing for nobody. */
  permitted(caller: Caller, access: "read" | "write"): readonly Interval[];
}

export type Refusal = ErrorCode | undefined;

/** Whether a set of keys has one in [begin, end); no `end` means all from `begin` on. */
export type HasKeyIn = (begin: Uint8Array, end: Uint8Array | undefined) => boolean;
