// A client with CLIENT TRACKING on: orders its invalidations among its replies.
//
// The guarantee: an invalidation is sent before the reply to any command that was executed after
// the change, and after the reply to any that was executed before. So changes that arrive while a
// command is pending wait until its position among them is known. That of a write comes from its
// outcome, that of a read from the changes that had been published when it ran.

import type { StateBudget } from "../../../admission/index.ts";
import { type Clock, utf8 } from "../../../base/index.ts";
import type { ClientAccess } from "../acl/client-access.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import type { Command } from "../commands/command.ts";
import { loggedCommands as known } from "../commands/index.ts";
import { keysOf } from "../commands/spec.ts";
import type { Changes, DataCommand, OnExecuted } from "../executor/contract.ts";
import type { PushTarget } from "../resp/push-target.ts";
import { encodePush } from "../resp/reply-writer.ts";
import { Broadcast } from "./broadcast.ts";
import { Invalidation } from "./invalidation.ts";
import type { Change } from "./recent-changes.ts";
import type { CachingClient, Tracking } from "./tracking.ts";

const ofAllKeys = new Invalidation(null);
/** Changes that wait for a command. With more, all keys of the client are invalidated. */
const waitingMax = 10_000;

/** A connection that may get invalidations, its own or redirected ones. */
interface Receiver {
  readonly link: PushTarget;
  readonly isSubscriber: boolean;
}

interface Owner extends Receiver {
  readonly access: Pick<ClientAccess, "mayRead" | "permissionsId" | "readableKeys">;
}

interface Parts {
  readonly tracking: Tracking;
  readonly clients: { get(id: number): Receiver | undefined };
  readonly budget: Pick<StateBudget, "charge">;
  readonly clock: Pick<Clock, "soon">;
}

export interface TrackingOptions {
  readonly isBroadcast: boolean;
  /** Which reads count: all, those after CLIENT CACHING yes, or all but those after `no`. */
  readonly choice: "all" | "optin" | "optout";
  /** NOLOOP: the client gets no invalidations for its own writes. */
  readonly isNoLoop: boolean;
  /** The id of the client that gets the invalidations; 0 for this one. */
  readonly redirect: number;
}

/** The range of a command's events among those of that time. */
interface LogPosition {
  readonly time: number;
  readonly from: number;
  readonly to: number;
}

/** A command whose reply has not been written. */
interface PendingCommand {
  /** What its reply depends on, if the client may cache it. */
  keys: readonly string[] | "unknown";
  /** Whether it is a script whose reply may be cached. */
  readonly reportsReads: boolean;
  /** Undefined until it is known when it was executed. */
  position: LogPosition | undefined;
}

/** About what a prefix of a client takes. */
export function prefixBytes(prefix: string): number {
  return 400 + prefix.length;
}

export class TrackedClient implements CachingClient {
  options: TrackingOptions;
  readonly prefixes = new Set<string>();
  /** As CLIENT CACHING has said of the next command. */
  caching: boolean | undefined;
  isRedirectBroken = false;
  readonly #owner: Owner;
  readonly #parts: Parts;
  readonly #tracking: Tracking;
  #readableKeys: ClientAccess["readableKeys"];
  #pending: PendingCommand[] = [];
  #next = 0;
  #isExecuting = false;
  #isClosed = false;
  #waiting: Change[] = [];
  #waitingBroadcasts: Broadcast[] = [];
  /** Keys of broadcasts that have come since the commands began. */
  #broadcastKeyCount = 0;
  /** When changes came that were too many to wait. Any reply of that time may be outdated. */
  #dropped: { readonly fromTime: number; readonly toTime: number } | undefined;
  /** For BCAST mode, by prefix: batched until the next reply or tick. */
  readonly #batched = new Map<string, Broadcast[]>();

  constructor(owner: Owner, parts: Parts, options: TrackingOptions) {
    this.#owner = owner;
    this.#parts = parts;
    this.#tracking = parts.tracking;
    this.options = options;
    this.#readableKeys = owner.access.readableKeys;
    parts.tracking.join(this);
  }

  /** Whether it may read less than at the last call: its cache could not be kept current then. */
  hasLostKeys(): boolean {
    const before = this.#readableKeys;
    const now = this.#owner.access.readableKeys;
    this.#readableKeys = now;
    return now !== "all" && (before === "all" || !new Set(before).isSubsetOf(new Set(now)));
  }

  addPrefix(prefix: string): void {
    if (!this.prefixes.has(prefix)) {
      this.#parts.budget.charge(this.#owner, prefixBytes(prefix));
    }
    this.prefixes.add(prefix);
    this.#tracking.addPrefix(prefix, this);
  }

  /** Tracking is off, or the connection is closed. */
  close(): void {
    this.end();
    this.#isClosed = true;
    for (const prefix of this.prefixes) {
      this.#parts.budget.charge(this.#owner, -prefixBytes(prefix));
      this.#tracking.removePrefix(prefix, this);
    }
    this.#tracking.leave(this);
  }

  /** Commands on data are executed from now on. `end` must follow. */
  begin(commands: readonly DataCommand[], isTransaction = false): OnExecuted {
    this.#isExecuting = true;
    this.#next = 0;
    this.#broadcastKeyCount = 0;
    this.#pending = commands.map((command, at) => {
      const isCached = this.#isCached(isTransaction || at === 0);
      const keys = isCached ? cacheableKeys(command) : [];
      for (const key of keys) {
        this.#tracking.beginReading(key, this);
      }
      const reportsReads = isCached && isScript(command);
      if (reportsReads) {
        this.#tracking.recent.clients.add(this);
      }
      return { keys, reportsReads, position: undefined };
    });
    return (at, changes, index, called) => {
      const pending = this.#pending[at];
      if (pending === undefined) {
        return;
      }
      pending.position = changes === undefined ? this.#now() : this.#positionIn(changes, index);
      if (pending.reportsReads) {
        const read = called?.reads.keysOf(index);
        pending.keys = read === undefined ? [] : this.#trackReads(read, pending.position);
      }
    };
  }

  /** The keys that a script has read are tracked, whatever it declares. */
  #trackReads(
    read: readonly Uint8Array[] | "tooMany",
    position: LogPosition,
  ): PendingCommand["keys"] {
    if (read === "tooMany") {
      return "unknown";
    }
    const names = read.map(latin1);
    const unexpected = names.filter((name) => this.#tracking.beginReading(name, this));
    const missed = this.#tracking.recent.of(unexpected, position.time, position.to);
    if (missed === undefined || missed.length + this.#waiting.length > waitingMax) {
      this.#drop(position.time, this.#tracking.time);
    } else if (missed.length > 0) {
      this.#waiting = this.#waiting.concat(missed).sort((a, b) => a.time - b.time || a.at - b.at);
    }
    return names;
  }

  /** Before the reply to the command that is next. */
  beforeReply(): void {
    const position = this.#pending[this.#next]?.position;
    if (position !== undefined) {
      this.#notifyUntil(position.time, position.from, false);
    }
    this.#flushBroadcasts();
  }

  /** After it. */
  afterReply(): void {
    const pending = this.#pending[this.#next++];
    if (pending?.position === undefined) {
      return;
    }
    this.#notifyUntil(pending.position.time, pending.position.to, true);
    if (pending.keys === "unknown") {
      this.#send(ofAllKeys);
      return;
    }
    for (const key of pending.keys) {
      this.#tracking.remember(key, this);
    }
  }

  /** Resets CLIENT CACHING, after any other command than CLIENT outside of MULTI. */
  forgetChoice(): void {
    this.caching = undefined;
  }

  /** No command is pending any more. */
  end(): void {
    if (this.#isExecuting) {
      while (this.#next < this.#pending.length) {
        this.afterReply();
      }
      this.#notifyUntil(Number.POSITIVE_INFINITY, 0, false);
      this.#tracking.endReading(this);
      this.#pending = [];
      this.#isExecuting = false;
    }
    this.#flushBroadcasts();
  }

  /** All keys have changed, or one that the client has read or is reading. */
  changed(change: Change): void {
    if (!this.#isExecuting) {
      this.#notify(change, false);
    } else if (this.#waiting.length < waitingMax) {
      this.#waiting.push(change);
    } else {
      this.#drop(change.time);
    }
  }

  /** Keys with one of its prefixes have changed. */
  onBroadcast(broadcast: Broadcast): void {
    if (!this.#isExecuting) {
      this.#batch(broadcast);
    } else if (this.#broadcastKeyCount < waitingMax) {
      this.#broadcastKeyCount += broadcast.keys.length;
      this.#waitingBroadcasts.push(broadcast);
    } else {
      this.#drop(broadcast.time);
    }
  }

  #drop(fromTime: number, toTime: number = fromTime): void {
    this.#dropped = { fromTime: Math.min(fromTime, this.#dropped?.fromTime ?? fromTime), toTime };
  }

  /** Invalidates a key that the client has read. */
  invalidate(name: string): void {
    if (this.#tracking.forget(name, this)) {
      this.#send(new Invalidation([Buffer.from(name, "latin1")]));
    }
  }

  #isCached(isNext: boolean): boolean {
    const { choice, isBroadcast } = this.options;
    const caching = isNext ? this.caching : undefined;
    return !isBroadcast && (choice === "optin" ? caching === true : caching !== false);
  }

  /** The position of a read that runs now. */
  #now(): LogPosition {
    return { time: this.#tracking.time + 1, from: 0, to: 0 };
  }

  #positionIn(changes: Changes, index: number): LogPosition {
    const ends = changes.eventEnds ?? [];
    const time = this.#tracking.timeOf(changes);
    return { time, from: index === 0 ? 0 : (ends[index - 1] ?? 0), to: ends[index] ?? 0 };
  }

  /** Sends the waiting invalidations that come before that position. */
  #notifyUntil(time: number, at: number, isOwn: boolean): void {
    let count = 0;
    for (const change of this.#waiting) {
      if (change.time > time || (change.time === time && change.at >= at)) {
        break;
      }
      this.#notify(change, isOwn);
      count++;
    }
    if (count > 0) {
      this.#waiting.splice(0, count);
    }
    if (this.#waitingBroadcasts.length > 0) {
      this.#batchUntil(time, at, isOwn);
    }
    if (this.#dropped !== undefined && time >= this.#dropped.fromTime) {
      this.#dropped = time > this.#dropped.toTime ? undefined : this.#dropped;
      this.#notify({ time, at, name: undefined }, false);
    }
  }

  #batchUntil(time: number, at: number, isOwn: boolean): void {
    const waiting = this.#waitingBroadcasts;
    const later = waiting.findIndex((each) => each.time > time);
    const remainders = waiting
      .splice(0, later < 0 ? waiting.length : later)
      .flatMap((broadcast) => {
        const [before, rest] = broadcast.split(time, at);
        if (before !== undefined && !(isOwn && this.options.isNoLoop)) {
          this.#batch(before);
        }
        return rest ?? [];
      });
    if (remainders.length > 0) {
      this.#waitingBroadcasts = [...remainders, ...waiting];
    }
  }

  #notify({ name }: Change, isOwn: boolean): void {
    if (name === undefined) {
      this.#batched.clear();
      this.#send(ofAllKeys);
    } else if (!(isOwn && this.options.isNoLoop)) {
      this.invalidate(name);
    }
  }

  #batch(broadcast: Broadcast): void {
    if (this.#batched.size === 0 && !this.#isExecuting) {
      this.#parts.clock.soon(() => this.#flushBroadcasts());
    }
    const run = this.#batched.get(broadcast.prefix) ?? [];
    run.push(broadcast);
    this.#batched.set(broadcast.prefix, run);
  }

  #flushBroadcasts(): void {
    for (const run of this.#batched.values()) {
      const message = Broadcast.messageOf(run, this.#owner.access);
      if (message !== undefined) {
        this.#send(message);
      }
    }
    this.#batched.clear();
  }

  #send(message: Invalidation): void {
    if (this.#isClosed) {
      return;
    }
    const { link } = this.#owner;
    const { redirect } = this.options;
    const target = redirect === 0 ? this.#owner : this.#parts.clients.get(redirect);
    if (target === undefined || target.link.isEnding) {
      this.isRedirectBroken = redirect !== 0;
      if (this.isRedirectBroken && link.protocolVersion === 3) {
        link.send(encodePush(3, [utf8("tracking-redir-broken"), redirect]), true);
      }
      return;
    }
    const version = target.link.protocolVersion;
    if (version === 3 || (redirect !== 0 && target.isSubscriber)) {
      target.link.send(message.encode(version), true);
    }
  }
}

function isScript({ name }: DataCommand): boolean {
  return known.get(name)?.group === "scripting";
}

/** For a script those that it names, as it may call commands that read. */
function cacheableKeys(sent: DataCommand): readonly string[] {
  const command = known.get(sent.name) as Command;
  const isRead = command.flags.includes("readonly") || isScript(sent);
  return isRead ? keysOf(command, sent.args).map(latin1) : [];
}
