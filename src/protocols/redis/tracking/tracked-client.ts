// A client that caches what it reads, and what it must be told.
//
// The promise: a change is told before the reply to any command that was executed after it, and
// after the reply to any that was executed before. So changes that come while a command is under
// way wait until it is known where the command stood among them. A write's place is told by its
// outcome, a read's by what had been told when it ran.

import type { StateBudget } from "../../../admission/index.ts";
import { type Clock, utf8 } from "../../../base/index.ts";
import type { ClientAccess } from "../acl/client-access.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import type { Command } from "../commands/command.ts";
import { loggedCommands as known } from "../commands/index.ts";
import { keysOf } from "../commands/rights.ts";
import type { Changes, DataCommand, OnExecuted } from "../executor/contract.ts";
import type { PushTarget } from "../resp/push-target.ts";
import { encodePush } from "../resp/reply-writer.ts";
import { Broadcast } from "./broadcast.ts";
import { Invalidation } from "./invalidation.ts";
import type { Change } from "./recent-changes.ts";
import type { CachingClient, Tracking } from "./tracking.ts";

const ofAllKeys = new Invalidation(null);
/** Changes that wait for a command. If there are more, the client is told that all has changed. */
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
  readonly budget: Pick<StateBudget, "add">;
  readonly clock: Pick<Clock, "soon">;
}

export interface TrackingOptions {
  readonly isBroadcast: boolean;
  /** Which reads count: all, those after CLIENT CACHING yes, or all but those after `no`. */
  readonly choice: "all" | "optin" | "optout";
  /** The client does not hear of its own changes. */
  readonly isNoLoop: boolean;
  /** The id of the client that hears instead; 0 for this one. */
  readonly redirect: number;
}

/** Of the events of a command among those told at that time. */
interface Place {
  readonly time: number;
  readonly from: number;
  readonly to: number;
}

/** A command under way. */
interface Step {
  /** What its reply depends on, if the client may cache it. */
  keys: readonly string[] | "unknown";
  /** Whether it is a script whose reply may be cached. */
  readonly tellsReads: boolean;
  /** Undefined until it is known when it was executed. */
  place: Place | undefined;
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
  #steps: Step[] = [];
  #next = 0;
  #isUnderWay = false;
  #isClosed = false;
  #waiting: Change[] = [];
  #waitingBroadcasts: Broadcast[] = [];
  /** Keys of broadcasts that have come since the commands began. */
  #broadcastKeyCount = 0;
  /** When changes came that were too many to wait. Any reply of that time may be outdated. */
  #dropped: { readonly fromTime: number; readonly toTime: number } | undefined;
  /** Of the broadcasting way, by prefix: gathered until the next reply or turn. */
  readonly #gathered = new Map<string, Broadcast[]>();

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
      this.#parts.budget.add(this.#owner, prefixBytes(prefix));
    }
    this.prefixes.add(prefix);
    this.#tracking.addPrefix(prefix, this);
  }

  /** Tracking is off, or the connection is closed. */
  close(): void {
    this.end();
    this.#isClosed = true;
    for (const prefix of this.prefixes) {
      this.#parts.budget.add(this.#owner, -prefixBytes(prefix));
      this.#tracking.removePrefix(prefix, this);
    }
    this.#tracking.leave(this);
  }

  /** Commands on data are executed from now on. `end` must follow. */
  begin(commands: readonly DataCommand[], isTransaction = false): OnExecuted {
    this.#isUnderWay = true;
    this.#next = 0;
    this.#broadcastKeyCount = 0;
    this.#steps = commands.map((command, at) => {
      const isCached = this.#isCached(isTransaction || at === 0);
      const keys = isCached ? cacheableKeys(command) : [];
      for (const key of keys) {
        this.#tracking.beginReading(key, this);
      }
      const tellsReads = isCached && isScript(command);
      if (tellsReads) {
        this.#tracking.recent.clients.add(this);
      }
      return { keys, tellsReads, place: undefined };
    });
    return (at, changes, index, called) => {
      const step = this.#steps[at];
      if (step === undefined) {
        return;
      }
      step.place = changes === undefined ? this.#now() : this.#placeIn(changes, index);
      if (step.tellsReads) {
        const read = called?.reads.keysOf(index);
        step.keys = read === undefined ? [] : this.#follow(read, step.place);
      }
    };
  }

  /** The keys that a script has read are tracked, whatever it declares. */
  #follow(read: readonly Uint8Array[] | "tooMany", place: Place): Step["keys"] {
    if (read === "tooMany") {
      return "unknown";
    }
    const names = read.map(latin1);
    const unexpected = names.filter((name) => this.#tracking.beginReading(name, this));
    const missed = this.#tracking.recent.of(unexpected, place.time, place.to);
    if (missed === undefined || missed.length + this.#waiting.length > waitingMax) {
      this.#drop(place.time, this.#tracking.time);
    } else if (missed.length > 0) {
      this.#waiting = this.#waiting.concat(missed).sort((a, b) => a.time - b.time || a.at - b.at);
    }
    return names;
  }

  /** Before the reply to the command that is next. */
  beforeReply(): void {
    const place = this.#steps[this.#next]?.place;
    if (place !== undefined) {
      this.#tellUntil(place.time, place.from, false);
    }
    this.#tellGathered();
  }

  /** After it. */
  afterReply(): void {
    const step = this.#steps[this.#next++];
    if (step?.place === undefined) {
      return;
    }
    this.#tellUntil(step.place.time, step.place.to, true);
    if (step.keys === "unknown") {
      this.#send(ofAllKeys);
      return;
    }
    for (const key of step.keys) {
      this.#tracking.remember(key, this);
    }
  }

  /** Another command than CLIENT was answered, outside of MULTI: what was said of it is void. */
  forgetChoice(): void {
    this.caching = undefined;
  }

  /** Nothing is under way any more. */
  end(): void {
    if (this.#isUnderWay) {
      while (this.#next < this.#steps.length) {
        this.afterReply();
      }
      this.#tellUntil(Number.POSITIVE_INFINITY, 0, false);
      this.#tracking.endReading(this);
      this.#steps = [];
      this.#isUnderWay = false;
    }
    this.#tellGathered();
  }

  /** Of all keys, or of one that the client has read or is reading. */
  changed(change: Change): void {
    if (!this.#isUnderWay) {
      this.#tell(change, false);
    } else if (this.#waiting.length < waitingMax) {
      this.#waiting.push(change);
    } else {
      this.#drop(change.time);
    }
  }

  /** Of keys with one of its prefixes. */
  hear(broadcast: Broadcast): void {
    if (!this.#isUnderWay) {
      this.#gather(broadcast);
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

  /** Tells the client that a key which it has read may have changed. */
  invalidate(name: string): void {
    if (this.#tracking.forget(name, this)) {
      this.#send(new Invalidation([Buffer.from(name, "latin1")]));
    }
  }

  #isCached(isNext: boolean): boolean {
    const { choice, isBroadcast } = this.options;
    const said = isNext ? this.caching : undefined;
    return !isBroadcast && (choice === "optin" ? said === true : said !== false);
  }

  /** Of a read that runs at this moment. */
  #now(): Place {
    return { time: this.#tracking.time + 1, from: 0, to: 0 };
  }

  #placeIn(changes: Changes, index: number): Place {
    const ends = changes.eventEnds ?? [];
    const time = this.#tracking.timeOf(changes);
    return { time, from: index === 0 ? 0 : (ends[index - 1] ?? 0), to: ends[index] ?? 0 };
  }

  /** Tells what has waited and came before that place. */
  #tellUntil(time: number, at: number, isOwn: boolean): void {
    let told = 0;
    for (const change of this.#waiting) {
      if (change.time > time || (change.time === time && change.at >= at)) {
        break;
      }
      this.#tell(change, isOwn);
      told++;
    }
    if (told > 0) {
      this.#waiting.splice(0, told);
    }
    if (this.#waitingBroadcasts.length > 0) {
      this.#gatherUntil(time, at, isOwn);
    }
    if (this.#dropped !== undefined && time >= this.#dropped.fromTime) {
      this.#dropped = time > this.#dropped.toTime ? undefined : this.#dropped;
      this.#tell({ time, at, name: undefined }, false);
    }
  }

  #gatherUntil(time: number, at: number, isOwn: boolean): void {
    const waiting = this.#waitingBroadcasts;
    const later = waiting.findIndex((each) => each.time > time);
    const rests = waiting.splice(0, later < 0 ? waiting.length : later).flatMap((broadcast) => {
      const [before, rest] = broadcast.split(time, at);
      if (before !== undefined && !(isOwn && this.options.isNoLoop)) {
        this.#gather(before);
      }
      return rest ?? [];
    });
    if (rests.length > 0) {
      this.#waitingBroadcasts = [...rests, ...waiting];
    }
  }

  #tell({ name }: Change, isOwn: boolean): void {
    if (name === undefined) {
      this.#gathered.clear();
      this.#send(ofAllKeys);
    } else if (!(isOwn && this.options.isNoLoop)) {
      this.invalidate(name);
    }
  }

  #gather(broadcast: Broadcast): void {
    if (this.#gathered.size === 0 && !this.#isUnderWay) {
      this.#parts.clock.soon(() => this.#tellGathered());
    }
    const run = this.#gathered.get(broadcast.prefix) ?? [];
    run.push(broadcast);
    this.#gathered.set(broadcast.prefix, run);
  }

  #tellGathered(): void {
    for (const run of this.#gathered.values()) {
      const message = Broadcast.messageOf(run, this.#owner.access);
      if (message !== undefined) {
        this.#send(message);
      }
    }
    this.#gathered.clear();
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
