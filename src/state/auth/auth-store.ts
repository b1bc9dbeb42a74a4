// AuthStore: users, roles, and whether authentication is on. It is replicated state. Changes and
// their errors are etcd's (server/auth/store.go). A refused change changes nothing.

import { compareBytes, copyBytes, emptyBytes, isSystem, utf8 } from "../../base/index.ts";
import type { Caller, ErrorCode } from "../../base/index.ts";
import type { BatchOperation, Row } from "../../storage/engine/engine.ts";
import type { AccessKey, AclChange, Permission } from "../../wire/index.ts";
import { accessKeysById, type OwnedAccessKey } from "./access-keys.ts";
import { withAccessKey, withoutAccessKey } from "./access-keys.ts";
import { type AclFault, changedAcl } from "./acl-changes.ts";
import type { AuthReader, HasKeyIn, Refusal } from "./auth-reader.ts";
import {
  authKey,
  decodeAuth,
  decodeRole,
  decodeUser,
  encodeAuth,
  encodeRole,
  encodeUser,
  roleKey,
  userKey,
} from "./auth-records.ts";
import type { Role, User } from "./auth-records.ts";
import { covers, gapsOf, type Interval, intervalOf } from "./intervals.ts";
import { type Permissions, permissionsOf, rootRole, rootUser } from "./permissions.ts";
import { withoutPermission, withPermission } from "./role-changes.ts";
import { SimpleTokens } from "./simple-tokens.ts";

const authRevisionFirst = 1;
const signedOutMax = 1_024;
const everyKey: readonly Interval[] = [{ begin: emptyBytes, end: undefined }];

/** Names in the order of their bytes, which is not that of JavaScript's strings. */
function sortedNames(names: Iterable<string>): string[] {
  return [...names]
    .map((name) => ({ name, bytes: utf8(name) }))
    .sort((a, b) => compareBytes(a.bytes, b.bytes))
    .map(({ name }) => name);
}

export class AuthStore implements AuthReader {
  /** Not replicated as records: a member that restarts knows none. */
  readonly tokens = new SimpleTokens();
  readonly signedOut = new Set<string>();
  readonly #users = new Map<string, User>();
  readonly #roles = new Map<string, Role>();
  readonly #permissions = new Map<string, Permissions>();
  /** By user: it has existed with the same password at least since this revision. */
  readonly #loginRevisions = new Map<string, number>();
  readonly #dirtyUsers = new Set<string>();
  readonly #dirtyRoles = new Set<string>();
  #accessKeys: ReadonlyMap<string, OwnedAccessKey> | undefined;
  #dirty = false;
  #enabled = false;
  #revision = authRevisionFirst;

  get enabled(): boolean {
    return this.#enabled;
  }

  get revision(): number {
    return this.#revision;
  }

  user(name: string): User | undefined {
    return this.#users.get(name);
  }

  role(name: string): Role | undefined {
    return this.#roles.get(name);
  }

  accessKey(id: string): OwnedAccessKey | undefined {
    this.#accessKeys ??= accessKeysById(this.#users.values());
    return this.#accessKeys.get(id);
  }

  userNames(): string[] {
    return sortedNames(this.#users.keys());
  }

  roleNames(): string[] {
    return sortedNames(this.#roles.keys());
  }

  renewed(caller: Caller): Caller {
    const { user, authRevision, accessKeyId } = caller;
    const isRenewed =
      authRevision < this.#revision &&
      (accessKeyId === undefined
        ? authRevision >= (this.#loginRevisions.get(user) ?? this.#revision)
        : this.accessKey(accessKeyId)?.user === user);
    return isRenewed ? { ...caller, authRevision: this.#revision } : caller;
  }

  // Checks.

  checkRead(caller: Caller | undefined, key: Uint8Array, rangeEnd: Uint8Array): Refusal {
    return this.#enabled ? this.#checkKeys(caller, "read", key, rangeEnd) : undefined;
  }

  checkWrite(caller: Caller | undefined, key: Uint8Array, rangeEnd: Uint8Array): Refusal {
    return this.#enabled ? this.#checkKeys(caller, "write", key, rangeEnd) : undefined;
  }

  checkWriteAll(caller: Caller | undefined, hasKeyIn: HasKeyIn): Refusal {
    if (!this.#enabled || isSystem(caller) || !hasKeyIn(emptyBytes, undefined)) {
      return undefined;
    }
    const permissions = this.#permissionsNow(caller);
    if (typeof permissions === "string" || permissions.isRoot) {
      return typeof permissions === "string" ? permissions : undefined;
    }
    return gapsOf(permissions.write).some(({ begin, end }) => hasKeyIn(begin, end))
      ? "permissionDenied"
      : undefined;
  }

  checkLogin(caller: Caller | undefined): Refusal {
    return this.#enabled && (caller === undefined || caller.authRevision === 0)
      ? "userEmpty"
      : undefined;
  }

  checkRoot(caller: Caller | undefined): Refusal {
    if (!this.#enabled || isSystem(caller)) {
      return undefined;
    }
    if (caller === undefined || caller.user === "") {
      return "userEmpty";
    }
    const permissions = this.#permissionsOf(caller.user);
    if (permissions === undefined) {
      return "userNotFound";
    }
    return permissions.isRoot ? undefined : "permissionDenied";
  }

  permitted(caller: Caller, access: "read" | "write"): readonly Interval[] {
    if (!this.#enabled || isSystem(caller)) {
      return everyKey;
    }
    const permissions = this.#permissionsNow(caller);
    if (typeof permissions === "string") {
      return [];
    }
    return permissions.isRoot ? everyKey : permissions[access];
  }

  #checkKeys(
    caller: Caller | undefined,
    access: "read" | "write",
    key: Uint8Array,
    rangeEnd: Uint8Array,
  ): Refusal {
    if (isSystem(caller)) {
      return undefined;
    }
    const permissions = this.#permissionsNow(caller);
    if (typeof permissions === "string") {
      return permissions;
    }
    // An empty interval is covered where its key is, and needs no copy of that.
    const interval = rangeEnd.length === 0 ? { begin: key, end: key } : intervalOf(key, rangeEnd);
    const isPermitted = permissions.isRoot || covers(permissions[access], interval);
    return isPermitted ? undefined : "permissionDenied";
  }

  /** The permissions of a caller other than `system`, or why it has none. */
  #permissionsNow(caller: Caller | undefined): Permissions | ErrorCode {
    if (caller === undefined || caller.authRevision === 0) {
      return "userEmpty";
    }
    if (caller.authRevision < this.#revision) {
      return "authOldRevision";
    }
    return this.#permissionsOf(caller.user) ?? "permissionDenied";
  }

  #permissionsOf(name: string): Permissions | undefined {
    const kept = this.#permissions.get(name);
    if (kept !== undefined) {
      return kept;
    }
    const user = this.#users.get(name);
    if (user === undefined) {
      return undefined;
    }
    const made = permissionsOf(user, (role) => this.#roles.get(role));
    this.#permissions.set(name, made);
    return made;
  }

  // Changes: the same calls in the same order on every member.

  enable(): Refusal {
    if (this.#enabled) {
      return undefined;
    }
    const root = this.#users.get(rootUser);
    if (root === undefined) {
      return "rootUserNotExist";
    }
    if (!root.roles.includes(rootRole)) {
      return "rootRoleNotExist";
    }
    // As in etcd, this alone does not raise the revision.
    this.#enabled = true;
    this.#dirty = true;
    return undefined;
  }

  disable(): void {
    if (this.#enabled) {
      this.#enabled = false;
      this.tokens.clear();
      this.#changed();
    }
  }

  /** Gives `user` a token if nothing has changed since its password was found right. */
  issueToken(user: string, token: string, authRevision: number): Refusal {
    if (!this.#enabled) {
      return "authNotEnabled";
    }
    if (authRevision !== this.#revision) {
      return "authOldRevision";
    }
    const known = this.#users.get(user);
    if (known === undefined || known.noPassword) {
      return "authFailed";
    }
    this.tokens.issue(token, user);
    return undefined;
  }

  signOut(tokenId: string): void {
    if (this.signedOut.size >= signedOutMax) {
      // A new revision ends all signed tokens, so none of them need be remembered.
      this.signedOut.clear();
      this.#changed();
    }
    this.tokens.drop(tokenId);
    this.signedOut.add(tokenId);
    this.#dirty = true;
  }

  addUser(name: string, passwordHash: Uint8Array, noPassword: boolean): Refusal {
    if (name === "") {
      return "userEmpty";
    }
    if (this.#users.has(name)) {
      return "userAlreadyExists";
    }
    this.#putUser({ name, passwordHash: copyBytes(passwordHash), noPassword, roles: [] });
    this.#loginRevisions.set(name, this.#revision);
    return undefined;
  }

  deleteUser(name: string): Refusal {
    if (this.#enabled && name === rootUser) {
      return "invalidAuthManagement";
    }
    if (!this.#users.delete(name)) {
      return "userNotFound";
    }
    this.#dirtyUsers.add(name);
    this.tokens.dropUser(name);
    this.#loginRevisions.delete(name);
    this.#changed();
    return undefined;
  }

  /** A user without a password stays so. */
  changePassword(name: string, passwordHash: Uint8Array): Refusal {
    const user = this.#users.get(name);
    if (user === undefined) {
      return "userNotFound";
    }
    if (user.acl !== undefined) {
      return "invalidAuthManagement";
    }
    this.tokens.dropUser(name);
    const kept = user.noPassword ? user.passwordHash : copyBytes(passwordHash);
    this.#putUser({ ...user, passwordHash: kept });
    this.#loginRevisions.set(name, this.#revision);
    return undefined;
  }

  changeAclUser(change: AclChange): Refusal | AclFault {
    const { name } = change;
    if (name === "" || name === rootUser || this.#isEtcdUser(name)) {
      return "invalidAuthManagement";
    }
    const acl = changedAcl(this.#users.get(name)?.acl, change, this.#revision + 1);
    if ("reason" in acl) {
      return acl;
    }
    this.#putUser({ name, passwordHash: emptyBytes, noPassword: true, roles: [], acl });
    this.#loginRevisions.set(name, acl.createdRevision);
    return undefined;
  }

  /** Returns how many of them there were. */
  deleteAclUsers(names: readonly string[]): ErrorCode | number {
    return names.some((name) => this.#isEtcdUser(name))
      ? "invalidAuthManagement"
      : names.filter((name) => this.deleteUser(name) === undefined).length;
  }

  #isEtcdUser(name: string): boolean {
    return this.#users.has(name) && this.#users.get(name)?.acl === undefined;
  }

  grantRole(userName: string, roleName: string): Refusal {
    const user = this.#users.get(userName);
    if (user === undefined) {
      return "userNotFound";
    }
    // Else whoever may run ACL SETUSER could get that role.
    if (user.acl !== undefined) {
      return "invalidAuthManagement";
    }
    if (roleName !== rootRole && !this.#roles.has(roleName)) {
      return "roleNotFound";
    }
    if (!user.roles.includes(roleName)) {
      this.#putUser({ ...user, roles: sortedNames([...user.roles, roleName]) });
    }
    return undefined;
  }

  revokeRole(userName: string, roleName: string): Refusal {
    if (this.#enabled && userName === rootUser && roleName === rootRole) {
      return "invalidAuthManagement";
    }
    const user = this.#users.get(userName);
    if (user === undefined) {
      return "userNotFound";
    }
    if (!user.roles.includes(roleName)) {
      return "roleNotGranted";
    }
    this.#putUser({ ...user, roles: user.roles.filter((role) => role !== roleName) });
    return undefined;
  }

  addRole(name: string): Refusal {
    if (name === "") {
      return "roleEmpty";
    }
    if (this.#roles.has(name)) {
      return "roleAlreadyExists";
    }
    this.#putRole({ name, permissions: [] });
    return undefined;
  }

  /** Takes the role from its users too. */
  deleteRole(name: string): Refusal {
    if (this.#enabled && name === rootRole) {
      return "invalidAuthManagement";
    }
    if (!this.#roles.delete(name)) {
      return "roleNotFound";
    }
    this.#dirtyRoles.add(name);
    for (const user of this.#users.values()) {
      if (user.roles.includes(name)) {
        this.#dirtyUsers.add(user.name);
        const roles = user.roles.filter((role) => role !== name);
        this.#users.set(user.name, { ...user, roles });
      }
    }
    this.#changed();
    return undefined;
  }

  grantPermission(roleName: string, permission: Permission | undefined): Refusal {
    return this.#changeRole(withPermission(this.#roles.get(roleName), permission));
  }

  revokePermission(roleName: string, key: Uint8Array, rangeEnd: Uint8Array): Refusal {
    return this.#changeRole(withoutPermission(this.#roles.get(roleName), key, rangeEnd));
  }

  addAccessKey(userName: string, key: AccessKey | undefined): Refusal {
    return key === undefined || this.accessKey(key.id) !== undefined
      ? "invalidAuthManagement"
      : this.#changeUser(withAccessKey(this.#users.get(userName), key));
  }

  deleteAccessKey(id: string): Refusal {
    const key = this.accessKey(id);
    return this.#changeUser(withoutAccessKey(key && this.#users.get(key.user), id));
  }

  #changeUser(user: User | ErrorCode): Refusal {
    if (typeof user === "string") {
      return user;
    }
    this.#putUser(user);
    return undefined;
  }

  #changeRole(role: Role | ErrorCode): Refusal {
    if (typeof role === "string") {
      return role;
    }
    this.#putRole(role);
    return undefined;
  }

  #putUser(user: User): void {
    this.#users.set(user.name, user);
    this.#dirtyUsers.add(user.name);
    this.#changed();
  }

  #putRole(role: Role): void {
    this.#roles.set(role.name, role);
    this.#dirtyRoles.add(role.name);
    this.#changed();
  }

  /** Continues at a later revision, at which no token that was signed before is valid. */
  skipTo(revision: number): void {
    this.#revision = revision - 1;
    this.#changed();
    this.#users.forEach(({ name }) => this.#loginRevisions.set(name, revision));
  }

  #changed(): void {
    this.#revision++;
    this.#dirty = true;
    this.#permissions.clear();
    this.#accessKeys = undefined;
  }

  // Records.

  /** Installs the value of `authKey`, if there is one. Throws CorruptionError, as the next two. */
  load(value: Uint8Array | undefined): void {
    if (value !== undefined) {
      const { enabled, revision, signedOut } = decodeAuth(value);
      signedOut.forEach((tokenId) => this.signedOut.add(tokenId));
      this.#enabled = enabled;
      this.#revision = revision;
    }
  }

  /** After `load`. */
  loadUsers(rows: readonly Row[]): void {
    for (const [key, value] of rows) {
      const user = decodeUser(key, value);
      this.#users.set(user.name, user);
      this.#loginRevisions.set(user.name, this.#revision);
    }
    this.#accessKeys = undefined;
  }

  loadRoles(rows: readonly Row[]): void {
    for (const [key, value] of rows) {
      const role = decodeRole(key, value);
      this.#roles.set(role.name, role);
    }
  }

  /** What changed since the last call, for the next batch to the engine. */
  collectDirty(): BatchOperation[] {
    if (!this.#dirty) {
      return [];
    }
    this.#dirty = false;
    const operations: BatchOperation[] = [{ kind: "put", key: authKey, value: encodeAuth(this) }];
    for (const name of sortedNames(this.#dirtyRoles)) {
      const role = this.#roles.get(name);
      operations.push(written(roleKey(name), role && encodeRole(role)));
    }
    for (const name of sortedNames(this.#dirtyUsers)) {
      const user = this.#users.get(name);
      operations.push(written(userKey(name), user && encodeUser(user)));
    }
    this.#dirtyRoles.clear();
    this.#dirtyUsers.clear();
    return operations;
  }
}

function written(key: Uint8Array, value: Uint8Array | undefined): BatchOperation {
  return value === undefined ? { kind: "delete", key } : { kind: "put", key, value };
}
