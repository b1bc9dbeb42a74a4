// The state of one client between its commands.

import type { ClientOrigin } from "../../../admission/index.ts";
import type { Caller } from "../../../base/index.ts";
import type { ClientAccess } from "../acl/client-access.ts";
import type { Requester } from "../executor/contract.ts";
import type { PushTarget } from "../resp/push-target.ts";
import type { ProtocolVersion } from "../resp/reply-writer.ts";
import type { TrackedClient } from "../tracking/tracked-client.ts";
import type { WatchedKeys, WatchRegistry } from "./watched-keys.ts";
import type { QueuedCommands } from "./queued-commands.ts";

/** The connection, as commands see it. */
export interface Link extends ClientOrigin, PushTarget, Requester {
  /** The address at which the client connected. */
  readonly localAddress: string;
  readonly isEncrypted: boolean;
  protocolVersion: ProtocolVersion;
  /** The size of the last read from the socket. */
  readonly readBytes: number;
  /** Whether the member has no memory now for this much of a request. */
  refuses(sizeBytes: number): boolean;
}

/** As set by CLIENT REPLY; "skip" suppresses the reply to the next command. */
export type ReplyMode = "on" | "off" | "skip";

export class Session {
  readonly id: number;
  readonly link: Link;
  readonly access: ClientAccess;
  readonly sinceMs: number = performance.now();
  databaseIndex = 0;
  /** From CLIENT SETNAME and SETINFO. */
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
  /** It has had a timeout during an outage, and is being disconnected (outage.ts). */
  isDraining = false;
  /** Since MULTI. */
  transaction: QueuedCommands | undefined;
  readonly watched: WatchedKeys;
  /** Its subscriptions. Names have a character for each byte. */
  readonly channels = new Set<string>();
  readonly patterns = new Set<string>();
  readonly shardChannels = new Set<string>();
  /** The commands that are not executed yet include scripts. */
  runsScripts = false;
  /** Set while CLIENT TRACKING is on. */
  tracked: TrackedClient | undefined;
  /** The name of its last command, and when that came. */
  lastCommand = "";
  lastMs: number = this.sinceMs;

  constructor(id: number, link: Link, access: ClientAccess, watches: WatchRegistry) {
    this.id = id;
    this.link = link;
    this.access = access;
    this.watched = watches.open(this);
  }

  /** Throws QuorateError when the login is void, as after a change of the password. */
  get caller(): Caller {
    return this.access.caller;
  }

  get subscriptionCount(): number {
    return this.channels.size + this.patterns.size;
  }

  /** In RESP2 a subscriber may send only a few commands. */
  get isSubscriber(): boolean {
    return this.subscriptionCount + this.shardChannels.size > 0;
  }

  /** Restores the defaults of a new connection. */
  reset(): void {
    this.endTracking();
    this.access.login = undefined;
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
}
