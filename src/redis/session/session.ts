// What a connection remembers between its commands.

import { type Caller, QuorateError } from "../../base/index.ts";
import type { Client, PasswordLogin } from "../../requests/index.ts";
import { rangeOfKey } from "../commands/rights.ts";
import type { Requester } from "../data-access.ts";
import type { ProtocolVersion } from "../protocol/reply-writer.ts";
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
  /** Whole messages, at once. */
  send(encoded: Uint8Array): void;
  /** Ends the connection after the answer that is due. */
  end(): void;
  /** Cuts it. */
  drop(): void;
}

/** Whether the client wants replies; "skip": not to its next command. */
export type ReplyMode = "on" | "off" | "skip";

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
  /** After SCRIPT DEBUG YES or SYNC. */
  expectsDebugger = false;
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
    this.watched = new WatchedKeys(member.missingKeys);
    this.#client = this.#stranger();
  }

  get client(): Client {
    return this.#client;
  }

  /** Throws QuorateError when the login is void, as after a change of the password. */
  get caller(): Caller {
    return this.member.requests.callers.of(this.#client);
  }

  /** Always while authentication is off. */
  get isLoggedIn(): boolean {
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
    return isKnown ? this.caller.user : "default";
  }

  /** Whether it may change the member and see other clients; everybody may without users. */
  get isRoot(): boolean {
    const { auth } = this.member.requests.handle;
    return !auth.enabled || (this.isLoggedIn && auth.checkRoot(this.caller) === undefined);
  }

  mayHear(kind: SubscriptionKind, name: Uint8Array): boolean {
    const { auth } = this.member.requests.handle;
    if (!auth.enabled || !this.isLoggedIn) {
      return !auth.enabled;
    }
    const { key, rangeEnd } = rangeOfSubscription(kind, name);
    return auth.checkRead(this.caller, key, rangeEnd) === undefined;
  }

  mayRead(databaseIndex: number, key: Uint8Array): boolean {
    const { auth } = this.member.requests.handle;
    if (!auth.enabled || !this.isLoggedIn) {
      return !auth.enabled;
    }
    const range = rangeOfKey(databaseIndex, key);
    return auth.checkRead(this.caller, range.key, range.rangeEnd) === undefined;
  }

  get subscriptionCount(): number {
    return this.channels.size + this.patterns.size;
  }

  /** In version 2 of the protocol subscribers may send few commands. */
  get isSubscriber(): boolean {
    return this.subscriptionCount + this.shardChannels.size > 0;
  }

  logIn(login: PasswordLogin): void {
    this.#client = { ...this.#stranger(), login };
  }

  /** As when it connected. MONITOR has ended before (dispatch.ts). */
  reset(): void {
    this.endTracking();
    this.member.subscriptions.forget(this);
    this.#client = this.#stranger();
    this.link.protocolVersion = 2;
    this.databaseIndex = 0;
    this.name = "";
    this.replyMode = "on";
    this.seesReplica = false;
    this.touches = true;
    this.expectsDebugger = false;
    this.transaction = undefined;
    this.watched.clear();
  }

  endTracking(): void {
    this.tracked?.close();
    this.tracked = undefined;
  }

  #stranger(): Client {
    const { address, certificateName } = this.link;
    return { address, certificateName };
  }
}
