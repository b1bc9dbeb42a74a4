// Immutable model of users, roles and permissions, one for each auth revision. Second opinion to
// src/state/auth.

import { fromUtf8, isSystem } from "../../../src/base/index.ts";
import type { Caller } from "../../../src/base/index.ts";
import type { AuthReader } from "../../../src/node/index.ts";
import type { Permission } from "../../../src/wire/index.ts";
import { PermissionType } from "../../../src/wire/index.ts";
import { isIn, text } from "../model.ts";

export interface AuthGrant {
  /** "r", "w" or "rw". */
  readonly access: string;
  readonly from: string;
  readonly rangeEnd: string;
}

export interface AuthUser {
  readonly hash: string;
  readonly noPassword: boolean;
  readonly roles: readonly string[];
}

export interface AuthParts {
  readonly enabled: boolean;
  readonly revision: number;
  readonly users: ReadonlyMap<string, AuthUser>;
  readonly roles: ReadonlyMap<string, readonly AuthGrant[]>;
}

/** A code, or undefined for "yes". */
export type Verdict = string | undefined;

/** What a check of permissions may answer; nothing else in an answer comes from one. */
export const refusals: ReadonlySet<string> = new Set([
  "userEmpty",
  "userNotFound",
  "authOldRevision",
  "permissionDenied",
]);

const accessOf = new Map<number, string>([
  [PermissionType.READ, "r"],
  [PermissionType.WRITE, "w"],
  [PermissionType.READWRITE, "rw"],
]);

export function grantOf({ permType, key, rangeEnd }: Permission): AuthGrant {
  return { access: accessOf.get(permType) ?? "", from: text(key), rangeEnd: text(rangeEnd) };
}

export class AuthState implements AuthParts {
  readonly enabled: boolean;
  readonly revision: number;
  readonly users: ReadonlyMap<string, AuthUser>;
  readonly roles: ReadonlyMap<string, readonly AuthGrant[]>;
  #rendered: string | undefined;

  constructor({ enabled, revision, users, roles }: AuthParts) {
    this.enabled = enabled;
    this.revision = revision;
    this.users = users;
    this.roles = roles;
  }

  isRoot(user: string): boolean {
    return this.users.get(user)?.roles.includes("root") === true;
  }

  /** Of a request for keys. */
  keys(caller: Caller, access: "r" | "w", from: string, rangeEnd: string): Verdict {
    if (!this.enabled || isSystem(caller)) {
      return undefined;
    }
    const stranger = this.login(caller);
    if (stranger !== undefined) {
      return stranger;
    }
    if (caller.authRevision < this.revision) {
      return "authOldRevision";
    }
    const mayAll = this.isRoot(caller.user);
    return mayAll || this.#reaches(caller.user, access, from, rangeEnd)
      ? undefined
      : "permissionDenied";
  }

  /** Of a request that any authenticated user may make. */
  login(caller: Caller): Verdict {
    return this.enabled && caller.authRevision === 0 ? "userEmpty" : undefined;
  }

  /** Of a request that is root's alone. */
  root(caller: Caller): Verdict {
    if (!this.enabled || isSystem(caller)) {
      return undefined;
    }
    if (caller.user === "") {
      return "userEmpty";
    }
    if (!this.users.has(caller.user)) {
      return "userNotFound";
    }
    return this.isRoot(caller.user) ? undefined : "permissionDenied";
  }

  /** What comes of a password, when it is looked at on this state. */
  password(user: string, hash: string): string {
    const known = this.users.get(user);
    if (!this.enabled) {
      return "authNotEnabled";
    }
    if (known?.noPassword === true) {
      return "noPasswordUser";
    }
    return known?.hash === hash ? `right at ${this.revision}` : "authFailed";
  }

  /**
   * The first key that is asked for and not granted, if there is one, is the first of the request
   * or follows right behind a grant.
   */
  #reaches(user: string, access: string, from: string, rangeEnd: string): boolean {
    const grants = (this.users.get(user)?.roles ?? [])
      .flatMap((role) => this.roles.get(role) ?? [])
      .filter((grant) => grant.access.includes(access));
    const behind = grants
      .filter((grant) => grant.rangeEnd !== "\0")
      .map((grant) => (grant.rangeEnd === "" ? `${grant.from}\0` : grant.rangeEnd));
    return [from, ...behind.filter((key) => isIn(key, from, rangeEnd))].every((key) =>
      grants.some((grant) => isIn(key, grant.from, grant.rangeEnd)),
    );
  }

  render(): string {
    this.#rendered ??= render(this);
    return this.#rendered;
  }
}

/** What a member has, to be compared with what is right. */
export function authStateOf(auth: AuthReader): AuthState {
  const users = new Map<string, AuthUser>();
  for (const name of auth.userNames()) {
    const { passwordHash, noPassword = false, roles = [] } = auth.user(name) ?? {};
    users.set(name, { hash: fromUtf8(passwordHash ?? new Uint8Array(0)), noPassword, roles });
  }
  const roles = new Map<string, readonly AuthGrant[]>();
  for (const name of auth.roleNames()) {
    roles.set(name, (auth.role(name)?.permissions ?? []).map(grantOf));
  }
  const { enabled, revision } = auth;
  return new AuthState({ enabled, revision, users, roles });
}

function render({ enabled, revision, users, roles }: AuthParts): string {
  const ofUsers = [...users].map(([name, { hash, noPassword, roles: has }]) => {
    const password = noPassword ? "none" : hash;
    return `${name}:${password}(${[...has].sort().join(",")})`;
  });
  const ofRoles = [...roles].map(([name, grants]) => {
    const ranges = grants.map(({ access, from, rangeEnd }) => `${from}..${rangeEnd}=${access}`);
    return `${name}(${ranges.sort().join(",")})`;
  });
  const lists = [...ofUsers.sort(), "/", ...ofRoles.sort()];
  return `${enabled ? "on" : "off"} ${revision} ${JSON.stringify(lists.join(" "))}`;
}
