// Who a client is and what it may do: its login, and its permissions by ACL rules or by roles.

import {
  AclLogin,
  type Admission,
  type ClientOrigin,
  ConnectedClient,
} from "../../../admission/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import { Acl, aclOf } from "../commands/permissions/acl.ts";
import { rangeOfKey } from "../commands/permissions/roles.ts";
import type { CommandSpec } from "../commands/spec.ts";
import type { Checked, SubscriptionKind } from "../executor/contract.ts";
import { rangeOfSubscription } from "./channel-permissions.ts";

/** The user of a client that has not logged in, and of a password without a name. */
export const defaultUser = "default";

export class ClientAccess extends ConnectedClient {
  readonly #node: Pick<NodeHandle, "auth">;

  constructor(admission: Admission, origin: ClientOrigin) {
    super(admission, origin);
    this.#node = admission.handle;
  }

  /** The rules of its user, if ACL SETUSER has made that. They hold with authentication off too. */
  get acl(): Acl | undefined {
    const user = this.aclLogin?.user;
    if (user === undefined) {
      return undefined;
    }
    return this.hasLostUser ? new Acl({ user, selectors: [] }) : aclOf(this.#node.auth, user);
  }

  /** Its ACL user was deleted, or is the default user and now needs a password. */
  get hasLostUser(): boolean {
    return this.aclLogin?.isVoid(this.#node.auth) === true;
  }

  /** Gives `sent` its `recheck`. `permitting` are rules that are known to permit it. */
  checked<T extends Checked>(
    sent: T,
    command: CommandSpec,
    args: readonly Uint8Array[],
    permitting?: Acl,
  ): T {
    if (this.aclLogin === undefined) {
      return sent;
    }
    let last = permitting;
    const recheck: Checked["recheck"] = () => {
      const { acl } = this;
      const denial = acl === last ? undefined : acl?.denialOf(command, args);
      last = denial === undefined ? acl : last;
      return denial;
    };
    return Object.assign(sent, { recheck });
  }

  /** The name of its user, as Redis shows it. */
  get user(): string {
    const isKnown = this.#node.auth.enabled && this.isLoggedIn;
    return this.aclLogin?.user ?? (isKnown ? this.caller.user : defaultUser);
  }

  /** Empty for a client that has not logged in. */
  get auditedUser(): string {
    return this.aclLogin?.user ?? (this.#node.auth.enabled && this.isLoggedIn ? this.user : "");
  }

  /** For a command that changes the member or shows other clients: everybody may without users. */
  mayAdminister(command: CommandSpec, args: readonly Uint8Array[]): boolean {
    const { auth } = this.#node;
    const { isLoggedIn, acl } = this;
    if (acl !== undefined) {
      return acl.missingPermission(command, args) === undefined;
    }
    return !auth.enabled || (isLoggedIn && auth.checkRoot(this.caller) === undefined);
  }

  maySubscribe(kind: SubscriptionKind, name: Uint8Array): boolean {
    const { auth } = this.#node;
    const { isLoggedIn, acl } = this;
    if (acl !== undefined || !auth.enabled || !isLoggedIn) {
      return acl?.maySubscribe(name, kind === "patterns") ?? !auth.enabled;
    }
    const { key, rangeEnd } = rangeOfSubscription(kind, name);
    return auth.checkRead(this.caller, key, rangeEnd) === undefined;
  }

  mayRead(databaseIndex: number, key: Uint8Array): boolean {
    const { auth } = this.#node;
    const { isLoggedIn, acl } = this;
    if (acl !== undefined || !auth.enabled || !isLoggedIn) {
      return acl?.mayRead(key) ?? !auth.enabled;
    }
    const range = rangeOfKey(databaseIndex, key);
    return auth.checkRead(this.caller, range.key, range.rangeEnd) === undefined;
  }

  /** The patterns or ranges of the keys that it may read, as texts; "all" for any. */
  get readableKeys(): readonly string[] | "all" {
    const { auth } = this.#node;
    if (!this.isLoggedIn) {
      return [];
    }
    const selectors = auth.user(this.aclLogin?.user ?? "")?.acl?.selectors;
    if (selectors !== undefined) {
      const patterns = selectors.flatMap(({ keys }) => keys);
      return patterns.includes("~*") ? "all" : patterns;
    }
    const { caller } = this;
    return auth.checkRoot(caller) === undefined
      ? "all"
      : auth.permitted(caller, "read").map(({ begin, end }) => `${begin.join()} ${end?.join()}`);
  }

  /** Equal for clients that may read the same keys. */
  get permissionsId(): string {
    const { enabled, revision } = this.#node.auth;
    return enabled || this.acl !== undefined ? `${revision} ${this.isLoggedIn} ${this.user}` : "";
  }

  /** Its user was deleted. A client of the default user whose password is new may still send it. */
  get isUserDeleted(): boolean {
    return this.hasLostUser && this.#node.auth.user(this.user) === undefined;
  }

  /** Logs an anonymous client in as the default user, if that needs no password. */
  logInAsDefault(): void {
    const { auth } = this.#node;
    if (auth.enabled && this.login === undefined && !this.isLoggedIn) {
      this.login = AclLogin.whileOpen(auth, defaultUser);
    }
  }
}
