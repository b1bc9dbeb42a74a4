// Reference model of authentication: applies the log and predicts the reply to each change, which
// callers are refused, and who owns each token.

import { fromUtf8, isSystem } from "../../../src/base/index.ts";
import type { Caller } from "../../../src/base/index.ts";
import type { CommandKind } from "../../../src/state/apply/index.ts";
import type { DecodedCommand } from "../../support/decode-command.ts";
import {
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
  AuthUserDeleteRequest,
  AuthUserGrantRoleRequest,
  AuthUserRevokeRoleRequest,
  DeleteRangeRequest,
  LeaseRevokeRequest,
  PasswordChange,
  PutRequest,
  TokenIssue,
  TxnRequest,
  UserCreation,
} from "../../../src/wire/index.ts";
import type { RequestOp } from "../../../src/wire/index.ts";
import { AuthState, grantOf } from "./auth-state.ts";
import type { AuthParts, AuthUser, Verdict } from "./auth-state.ts";
import type { Model } from "../model.ts";
import { text } from "../model.ts";

interface Token {
  readonly user: string;
  readonly fromIndex: number;
  /** Where it ceased to be good. */
  untilIndex: number;
}

/** Verdicts on one caller's requests; the first refusal counts. */
class Judge {
  readonly #state: AuthState;
  readonly #caller: Caller;
  /** For the keys of leases; a txn that only reads has none. */
  readonly #model: Model | undefined;

  constructor(state: AuthState, caller: Caller, model: Model | undefined) {
    this.#state = state;
    this.#caller = caller;
    this.#model = model;
  }

  put({ key, lease, prevKv }: PutRequest): Verdict {
    const name = text(key);
    return (
      this.#keys("w", name, "") ??
      (lease === 0n ? undefined : this.lease(lease)) ??
      (prevKv ? this.#keys("r", name, "") : undefined)
    );
  }

  deleteRange({ key, rangeEnd, prevKv }: DeleteRangeRequest): Verdict {
    const [from, end] = [text(key), text(rangeEnd)];
    return this.#keys("w", from, end) ?? (prevKv ? this.#keys("r", from, end) : undefined);
  }

  lease(id: bigint): Verdict {
    if (this.#state.root(this.#caller) === undefined) {
      return undefined;
    }
    const keys = [...(this.#model?.pairs.values() ?? [])].filter((pair) => pair.lease === id);
    return first(keys, ({ key }) => this.#keys("w", key, ""));
  }

  txn({ compare, success, failure }: TxnRequest): Verdict {
    return (
      first(compare, (each) => this.#keys("r", text(each.key), text(each.rangeEnd))) ??
      first([...success, ...failure], (each) => this.#operation(each))
    );
  }

  #operation({ request }: RequestOp): Verdict {
    switch (request?.kind) {
      case "requestRange":
        return this.#keys("r", text(request.value.key), text(request.value.rangeEnd));
      case "requestPut":
        return this.put(request.value);
      case "requestDeleteRange":
        return this.deleteRange(request.value);
      case "requestTxn":
        return this.txn(request.value);
      default:
        return undefined;
    }
  }

  #keys(access: "r" | "w", from: string, rangeEnd: string): Verdict {
    return this.#state.keys(this.#caller, access, from, rangeEnd);
  }
}

function first<T>(list: readonly T[], judge: (each: T) => Verdict): Verdict {
  for (const each of list) {
    const verdict = judge(each);
    if (verdict !== undefined) {
      return verdict;
    }
  }
  return undefined;
}

/** Whether the caller may make a txn that only reads. */
export function judgeReads(state: AuthState, caller: Caller, txn: TxnRequest): Verdict {
  return new Judge(state, caller, undefined).txn(txn);
}

export class AuthModel {
  #state = new AuthState({ enabled: false, revision: 1, users: new Map(), roles: new Map() });
  readonly tokens = new Map<string, Token>();

  /** As of now; it stays as it is. */
  get state(): AuthState {
    return this.#state;
  }

  /** Why a command is refused before it is looked at any further. */
  refusal(command: DecodedCommand, model: Model): Verdict {
    if (!this.#state.enabled || isSystem(command)) {
      return undefined;
    }
    const judge = new Judge(this.#state, command, model);
    const { kind, body } = command;
    switch (kind) {
      case "put":
        return judge.put(PutRequest.decode(body));
      case "deleteRange":
        return judge.deleteRange(DeleteRangeRequest.decode(body));
      case "txn":
        return judge.txn(TxnRequest.decode(body));
      case "leaseGrant":
        return this.#state.login(command);
      case "leaseRevoke":
        return this.#state.login(command) ?? judge.lease(LeaseRevokeRequest.decode(body).id);
      case "tokenIssue":
      case "operation":
        return undefined;
      default:
        return this.#state.root(command);
    }
  }

  /** The right answer, without the store's revision; undefined for a command of another kind. */
  apply(kind: CommandKind, body: Uint8Array, index: number): string | undefined {
    const changed = this.#change(kind, body, index);
    if (changed instanceof AuthState) {
      this.#state = changed;
      return "done";
    }
    return changed;
  }

  /** The state after the change, or an answer when there is none. */
  #change(kind: CommandKind, body: Uint8Array, index: number): AuthState | string | undefined {
    switch (kind) {
      case "authEnable":
        return this.#enable();
      case "authDisable":
        this.#dropTokens(index, () => true);
        return this.#state.enabled ? this.#next({ enabled: false }) : "done";
      case "tokenIssue":
        return this.#issue(TokenIssue.decode(body), index);
      case "userAdd":
        return this.#addUser(UserCreation.decode(body));
      case "userDelete":
        return this.#deleteUser(AuthUserDeleteRequest.decode(body).name, index);
      case "userChangePassword":
        return this.#changePassword(PasswordChange.decode(body), index);
      case "userGrantRole":
        return this.#grantRole(AuthUserGrantRoleRequest.decode(body));
      case "userRevokeRole":
        return this.#revokeRole(AuthUserRevokeRoleRequest.decode(body));
      case "roleAdd":
        return this.#addRole(AuthRoleAddRequest.decode(body).name);
      case "roleDelete":
        return this.#deleteRole(AuthRoleDeleteRequest.decode(body).role);
      case "roleGrantPermission":
        return this.#grantPermission(AuthRoleGrantPermissionRequest.decode(body));
      case "roleRevokePermission":
        return this.#revokePermission(AuthRoleRevokePermissionRequest.decode(body));
      default:
        return undefined;
    }
  }

  #next(parts: Partial<AuthParts>): AuthState {
    const { enabled, revision, users, roles } = this.#state;
    return new AuthState({ enabled, revision: revision + 1, users, roles, ...parts });
  }

  #withUser(name: string, user: AuthUser): AuthState {
    return this.#next({ users: new Map(this.#state.users).set(name, user) });
  }

  #enable(): AuthState | string {
    const { enabled, revision, users } = this.#state;
    if (enabled) {
      return "done";
    }
    if (!users.has("root")) {
      return "error rootUserNotExist";
    }
    return this.#state.isRoot("root")
      ? this.#next({ enabled: true, revision })
      : "error rootRoleNotExist";
  }

  #issue({ name, prefix, authRevision }: TokenIssue, index: number): string {
    const { enabled, revision, users } = this.#state;
    if (!enabled) {
      return "error authNotEnabled";
    }
    if (authRevision !== revision) {
      return "error authOldRevision";
    }
    if (users.get(name)?.noPassword !== false) {
      return "error authFailed";
    }
    const token = `${prefix}.${index}`;
    this.tokens.set(token, { user: name, fromIndex: index, untilIndex: Infinity });
    return `token ${token}`;
  }

  #dropTokens(index: number, isOver: (token: Token) => boolean): void {
    for (const token of this.tokens.values()) {
      if (isOver(token)) {
        token.untilIndex = Math.min(token.untilIndex, index);
      }
    }
  }

  #addUser({ name, passwordHash, noPassword }: UserCreation): AuthState | string {
    if (name === "") {
      return "error userEmpty";
    }
    return this.#state.users.has(name)
      ? "error userAlreadyExists"
      : this.#withUser(name, { hash: fromUtf8(passwordHash), noPassword, roles: [] });
  }

  #deleteUser(name: string, index: number): AuthState | string {
    const users = new Map(this.#state.users);
    if (this.#state.enabled && name === "root") {
      return "error invalidAuthManagement";
    }
    if (!users.delete(name)) {
      return "error userNotFound";
    }
    this.#dropTokens(index, ({ user }) => user === name);
    return this.#next({ users });
  }

  #changePassword({ name, passwordHash }: PasswordChange, index: number): AuthState | string {
    const user = this.#state.users.get(name);
    if (user === undefined) {
      return "error userNotFound";
    }
    this.#dropTokens(index, (token) => token.user === name);
    const hash = user.noPassword ? user.hash : fromUtf8(passwordHash);
    return this.#withUser(name, { ...user, hash });
  }

  #grantRole({ user: name, role }: AuthUserGrantRoleRequest): AuthState | string {
    const user = this.#state.users.get(name);
    if (user === undefined) {
      return "error userNotFound";
    }
    if (role !== "root" && !this.#state.roles.has(role)) {
      return "error roleNotFound";
    }
    return user.roles.includes(role)
      ? "done"
      : this.#withUser(name, { ...user, roles: [...user.roles, role] });
  }

  #revokeRole({ name, role }: AuthUserRevokeRoleRequest): AuthState | string {
    const user = this.#state.users.get(name);
    if (this.#state.enabled && name === "root" && role === "root") {
      return "error invalidAuthManagement";
    }
    if (user === undefined) {
      return "error userNotFound";
    }
    return user.roles.includes(role)
      ? this.#withUser(name, { ...user, roles: user.roles.filter((each) => each !== role) })
      : "error roleNotGranted";
  }

  #addRole(name: string): AuthState | string {
    const { roles } = this.#state;
    if (name === "") {
      return "error roleEmpty";
    }
    return roles.has(name)
      ? "error roleAlreadyExists"
      : this.#next({ roles: new Map(roles).set(name, []) });
  }

  #deleteRole(name: string): AuthState | string {
    const roles = new Map(this.#state.roles);
    if (this.#state.enabled && name === "root") {
      return "error invalidAuthManagement";
    }
    if (!roles.delete(name)) {
      return "error roleNotFound";
    }
    const users = [...this.#state.users].map(
      ([each, user]) =>
        [each, { ...user, roles: user.roles.filter((role) => role !== name) }] as const,
    );
    return this.#next({ roles, users: new Map(users) });
  }

  #grantPermission({ name, perm }: AuthRoleGrantPermissionRequest): AuthState | string {
    if (perm === undefined) {
      return "error permissionNotGiven";
    }
    const grant = grantOf(perm);
    const { from, rangeEnd } = grant;
    const isBackward = rangeEnd !== "" && rangeEnd !== "\0" && rangeEnd <= from;
    if (from === "" || isBackward) {
      return "error invalidAuthManagement";
    }
    const { roles } = this.#state;
    const grants = roles.get(name);
    if (grants === undefined) {
      return "error roleNotFound";
    }
    const others = grants.filter((each) => each.from !== from || each.rangeEnd !== rangeEnd);
    return this.#next({ roles: new Map(roles).set(name, [...others, grant]) });
  }

  #revokePermission(request: AuthRoleRevokePermissionRequest): AuthState | string {
    const { roles } = this.#state;
    const [from, rangeEnd] = [text(request.key), text(request.rangeEnd)];
    const grants = roles.get(request.role);
    if (grants === undefined) {
      return "error roleNotFound";
    }
    const left = grants.filter((each) => each.from !== from || each.rangeEnd !== rangeEnd);
    return left.length === grants.length
      ? "error permissionNotGranted"
      : this.#next({ roles: new Map(roles).set(request.role, left) });
  }
}
