// What a connection remembers between its commands.

import { type Caller, QuorateError } from "../../../base/index.ts";
import { AclLogin, type Client } from "../../../admission/index.ts";
import { Acl, aclOf } from "../commands/acl.ts";
import { rangeOfKey } from "../commands/rights.ts";
import type { Checked, Requester } from "../executor/data-access.ts";
import type { ProtocolVersion } from "../resp/reply-writer.ts";
import { rangeOfSubscription } from "../pubsub/channel-rights.ts";
import type { SubscriptionKind } from "../pubsub/subscription-kinds.ts";
import type { TrackedClient } from "../tracking/tracked-client.ts";
import type { RedisMember } from "./member.ts";
import type { QueuedCommands } from "./transaction.ts";
import { WatchedKeys } from "./watched-keys.ts";

/** The connection, as commands see it. */
export interface Link extends Requester {
  /** Of the client, and the address at which it came in: "10.0.0.7:52100". */
  readonly address: string;
  readonly localAddress: string;
  readonly isEncrypted: boolean;
  readonly isLocalOrCertified: boolean;
  readonly certificateName: string | undefined;
  protocolVersion: ProtocolVersion;
  /** Bytes that wait to be read by the client. */
  readonly unsentBytes: number;
  /** What came last. */
  readonly readBytes: number;
  /** Nothing more can be sent. */
  readonly isEnding: boolean;
  /** Whether the member has no memory now for so much of a request. */
  refuses(sizeBytes: number): boolean;
  /** Whole messages. Unless `isInPlace` they wait for the reply to a write that is under way. */
  send(encoded: Uint8Array, isInPlace?: boolean): void;
  /** Ends the connection after the answer that is due. */
  end(): void;
  /** Cuts it. A `cause` is logged. */
  drop(cause?: string): void;
}

/** Whether the client wants replies; "skip": not to its next command. */
export type ReplyMode = "on" | "off" | "skip";

/** The user of a client that has not logged in, and of a password without a name. */
export const defaultUser = "default";

export class Session {
  readonly id: number;
  readonly member: RedisMember;
  readonly link: Link;
  readonly sinceMs: number = performance.now();
  databaseIndex = 0;
  /** As the client calls itself, and its library. */
  name = "";
  libraryName = "";
  libraryVersion = "";
  replyMode: ReplyMode = "on";
  /** It has sent READONLY to a follower, as cluster clients do to what they take for a replica. */
  seesReplica = false;
  /** False after CLIENT NO-TOUCH. */
  touches = true;
  /** After CLIENT NO-EVICT. Only CLIENT LIST shows it. */
  refusesEviction = false;
  /** After SCRIPT DEBUG YES or SYNC. */
  expectsDebugger = false;
  /** It has had a timeout in an outage (outage.ts). */
  isSentAway = false;
  /** Since MULTI. */
  transaction: QueuedCommands | undefined;
  readonly watched: WatchedKeys;
  /** What it is subscribed to, with a character for each byte of the names. */
  readonly channels = new Set<string>();
  readonly patterns = new Set<string>();
  readonly shardChannels = new Set<string>();
  /** Scripts are among the commands that were sent and are not executed yet. */
  runsScripts = false;
  /** While it is told which keys change. */
  tracked: TrackedClient | undefined;
  /** The name of its last command, and when that came. */
  lastCommand = "";
  lastMs: number = this.sinceMs;
  #client: Client;

  constructor(id: number, member: RedisMember, link: Link) {
    this.id = id;
    this.member = member;
    this.link = link;
    this.watched = new WatchedKeys(member.missingKeys, member.swaps, member.requests.state, this);
    this.#client = this.#stranger();
  }

  get client(): Client {
    return this.#client;
  }

  /** Throws QuorateError when the login is void, as after a change of the password. */
  get caller(): Caller {
    const { callers, handle } = this.member.requests;
    return this.#aclLogin()?.callerNow(handle.auth) ?? callers.of(this.#client);
  }

  /** The rules of its user, if ACL SETUSER has made that. They hold with authentication off too. */
  get acl(): Acl | undefined {
    const user = this.#aclLogin()?.user;
    if (user === undefined) {
      return undefined;
    }
    return this.hasLostUser
      ? new Acl({ user, selectors: [] })
      : aclOf(this.member.requests.handle.auth, user);
  }

  /** Such a user was deleted, or takes no strangers any more. */
  get hasLostUser(): boolean {
    return this.#aclLogin()?.isVoid(this.member.requests.handle.auth) === true;
  }

  /** Gives `sent` its `recheck`. `permitting` are rules that are known to permit it. */
  checked<T extends Checked>(
    sent: T,
    name: string,
    args: readonly Uint8Array[],
    permitting?: Acl,
  ): T {
    if (this.#aclLogin() === undefined) {
      return sent;
    }
    let last = permitting;
    const recheck: Checked["recheck"] = () => {
      const { acl } = this;
      const denial = acl === last ? undefined : acl?.denialOf(name, args);
      last = denial === undefined ? acl : last;
      return denial;
    };
    return Object.assign(sent, { recheck });
  }

  /** By protected mode. */
  get isDenied(): boolean {
    return !this.link.isLocalOrCertified && this.member.requests.isProtected;
  }

  /** Nobody needs to while authentication is off. */
  get isLoggedIn(): boolean {
    if (this.#aclLogin() !== undefined) {
      return !this.hasLostUser;
    }
    if (!this.member.requests.handle.auth.enabled) {
      return true;
    }
    try {
      return this.caller.user !== "";
    } catch (error) {
      if (error instanceof QuorateError) {
        return false;
      }
      throw error;
    }
  }

  /** The name that Redis has for it. */
  get user(): string {
    const isKnown = this.member.requests.handle.auth.enabled && this.isLoggedIn;
    return this.#aclLogin()?.user ?? (isKnown ? this.caller.user : defaultUser);
  }

  /** For a command that changes the member or shows other clients: everybody may without users. */
  mayAdminister(name: string, args: readonly Uint8Array[]): boolean {
    const { auth } = this.member.requests.handle;
    const { isLoggedIn, acl } = this;
    if (acl !== undefined) {
      return acl.missingRight(name, args) === undefined;
    }
    return !auth.enabled || (isLoggedIn && auth.checkRoot(this.caller) === undefined);
  }

  mayHear(kind: SubscriptionKind, name: Uint8Array): boolean {
    const { auth } = this.member.requests.handle;
    const { isLoggedIn, acl } = this;
    if (acl !== undefined || !auth.enabled || !isLoggedIn) {
      return acl?.mayHear(name, kind === "patterns") ?? !auth.enabled;
    }
    const { key, rangeEnd } = rangeOfSubscription(kind, name);
    return auth.checkRead(this.caller, key, rangeEnd) === undefined;
  }

  mayRead(databaseIndex: number, key: Uint8Array): boolean {
    const { auth } = this.member.requests.handle;
    const { isLoggedIn, acl } = this;
    if (acl !== undefined || !auth.enabled || !isLoggedIn) {
      return acl?.mayRead(key) ?? !auth.enabled;
    }
    const range = rangeOfKey(databaseIndex, key);
    return auth.checkRead(this.caller, range.key, range.rangeEnd) === undefined;
  }

  /** The patterns or ranges of the keys that it may read, as texts; "all" for any. */
  get readableKeys(): readonly string[] | "all" {
    const { auth } = this.member.requests.handle;
    if (!this.isLoggedIn) {
      return [];
    }
    const selectors = auth.user(this.#aclLogin()?.user ?? "")?.acl?.selectors;
    if (selectors !== undefined) {
      const patterns = selectors.flatMap(({ keys }) => keys);
      return patterns.includes("~*") ? "all" : patterns;
    }
    const { caller } = this;
    return auth.checkRoot(caller) === undefined
      ? "all"
      : auth.permitted(caller, "read").map(({ begin, end }) => `${begin.join()} ${end?.join()}`);
  }

  get subscriptionCount(): number {
    return this.channels.size + this.patterns.size;
  }

  /** In version 2 of the protocol subscribers may send few commands. */
  get isSubscriber(): boolean {
    return this.subscriptionCount + this.shardChannels.size > 0;
  }

  /** Undefined ends a login. */
  logIn(login: Client["login"]): void {
    this.#client = { ...this.#stranger(), login };
  }

  /** Logs a stranger in as the default user, if that is open. Only before a request is checked. */
  admitStranger(): void {
    const { auth } = this.member.requests.handle;
    if (auth.enabled && this.#client.login === undefined && !this.isLoggedIn) {
      this.logIn(AclLogin.whileOpen(auth, defaultUser));
    }
  }

  /** As when it connected. MONITOR has ended before (dispatch.ts). */
  reset(): void {
    this.endTracking();
    this.member.subscriptions.forget(this);
    this.logIn(undefined);
    this.link.protocolVersion = 2;
    this.databaseIndex = 0;
    this.name = "";
    this.replyMode = "on";
    this.seesReplica = false;
    this.touches = true;
    this.refusesEviction = false;
    this.expectsDebugger = false;
    this.transaction = undefined;
    this.watched.clear();
  }

  endTracking(): void {
    this.tracked?.close();
    this.tracked = undefined;
  }

  #aclLogin(): AclLogin | undefined {
    const { login } = this.#client;
    return login instanceof AclLogin ? login : undefined;
  }

  #stranger(): Client {
    const { address, certificateName } = this.link;
    return { address, certificateName };
  }
}
