// Who hears which messages. A message comes to all members; each gives it to its own subscribers.
// Changes of keys become messages too, as `notify-keyspace-events` says. Until that is set, they
// reach whoever asks for such channels by name, since a setting of one member would not count on
// the others.

import type { StateBudget } from "../../../admission/index.ts";
import { type Clock, type Steps, utf8 } from "../../../base/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import type { KeyEvent } from "../commands/execution.ts";
import type { MissedKey } from "../commands/key-uses.ts";
import type { ChangeFeed, Changes, Message, SubscriptionKind } from "../executor/contract.ts";
import { Glob } from "../glob.ts";
import { NameMap } from "../name-map.ts";
import type { PushTarget } from "../resp/push-target.ts";
import { invalidationChannel } from "../tracking/invalidation.ts";
import { DeliveryQueue } from "./delivery-queue.ts";
import { FanOut } from "./fan-out.ts";
import { isKeyspaceChannel, type KeyspaceEvents, keyspaceMessages } from "./keyspace-events.ts";
import { PatternIndex } from "./pattern-index.ts";
import { RemoteSubscribers } from "./remote-subscribers.ts";
import { SubscriberNews } from "./subscriber-news.ts";
import { nameBytes, subscriberBytes, subscriptionKinds } from "./subscription-kinds.ts";
import { UnreadMessages } from "./unread-messages.ts";

/** A client with the names that it is subscribed to, which have a character for each byte. */
export interface Subscriber extends Readonly<Record<SubscriptionKind, Set<string>>> {
  readonly link: PushTarget;
}

type Node = Pick<NodeHandle, "peers" | "reportFault">;

interface Audience {
  readonly name: Uint8Array;
  readonly sessions: Set<Subscriber>;
  /** The one of them for whom the name itself is counted. */
  payer: Subscriber;
}

/** About what the objects of an event or a message take. */
const itemOverheadBytes = 250;

function sizeOf(events: Changes["events"], messages: Changes["messages"]): number {
  return (
    (events.length + messages.length) * itemOverheadBytes +
    events.reduce((sum, { key }) => sum + key.length, 0) +
    messages.reduce((sum, { channel, text }) => sum + channel.length + text.length, 0)
  );
}

export class Subscriptions {
  /** Those of the other members. */
  readonly remote: RemoteSubscribers;
  readonly #news: SubscriberNews;
  readonly #changes: ChangeFeed;
  readonly #node: Node;
  readonly #keyspaceEvents: KeyspaceEvents;
  /** By name, with a character for each byte. */
  readonly #audiences = {
    channels: new NameMap<Audience>(),
    patterns: new NameMap<Audience>(),
    shardChannels: new NameMap<Audience>(),
  } as const satisfies Record<SubscriptionKind, unknown>;
  /** Channels and patterns for changes of keys. Others cost a write nothing, however many. */
  readonly #askers = new Set<Audience>();
  readonly #patterns = new PatternIndex();
  readonly #askerPatterns = new PatternIndex();
  readonly #unread: UnreadMessages;
  readonly #fanOut: FanOut;
  readonly #deliveries: DeliveryQueue;
  readonly #budget: StateBudget;
  #stopFollowing: (() => void) | undefined;

  constructor(
    changes: ChangeFeed,
    node: Node,
    state: StateBudget,
    keyspaceEvents: KeyspaceEvents,
    clock: Pick<Clock, "after" | "monotonicMs" | "soon">,
  ) {
    this.#changes = changes;
    this.#node = node;
    this.#budget = state;
    // Beside the budget, so that what others keep disconnects nobody.
    this.#unread = new UnreadMessages(state.bytesMax);
    this.#fanOut = new FanOut(this.#unread);
    this.#keyspaceEvents = keyspaceEvents;
    this.#deliveries = new DeliveryQueue(clock, {
      end: () => this.#fanOut.flush(),
      onFault: (error) => {
        node.reportFault("deliver", error);
        this.disconnectAll();
      },
    });
    this.remote = new RemoteSubscribers(clock, state);
    this.#news = new SubscriberNews(this.#audiences, node.peers, clock);
    node.peers.listener = (news) => this.remote.hear(news);
  }

  stop(): void {
    this.#node.peers.listener = undefined;
    this.remote.stop();
    this.#news.stop();
  }

  hasRoomFor(session: Subscriber, kind: SubscriptionKind, names: readonly Uint8Array[]): boolean {
    let bytes = 0;
    for (const text of names.map(latin1)) {
      const audience = this.#audiences[kind].get(text);
      bytes += audience === undefined ? nameBytes(kind, text) : 0;
      bytes += audience?.sessions.has(session) === true ? 0 : subscriberBytes(text);
    }
    return this.#budget.hasRoomFor(session, bytes);
  }

  add(session: Subscriber, kind: SubscriptionKind, name: Uint8Array): void {
    const text = latin1(name);
    const audiences = this.#audiences[kind];
    let audience = audiences.get(text);
    if (audience === undefined) {
      const own = new Uint8Array(name);
      audience = { name: own, sessions: new Set(), payer: session };
      audiences.set(text, audience);
      this.#budget.add(session, nameBytes(kind, text));
      if (isKeyspaceChannel(own)) {
        this.#askers.add(audience);
      }
      if (kind === "patterns") {
        this.#indexOf(audience).add(text);
      }
    }
    this.#budget.add(session, audience.sessions.has(session) ? 0 : subscriberBytes(text));
    audience.sessions.add(session);
    session[kind].add(text);
    this.#news.changed(kind, text);
    this.#stopFollowing ??= this.#changes.subscribe((changes) => this.#deliver(changes));
  }

  remove(session: Subscriber, kind: SubscriptionKind, name: Uint8Array): void {
    this.#remove(session, kind, latin1(name));
    this.#restIfIdle();
  }

  /** Of a connection that is closed or reset. */
  forget(session: Subscriber): void {
    this.#unread.forget(session.link);
    for (const kind of subscriptionKinds) {
      for (const text of session[kind]) {
        this.#remove(session, kind, text);
      }
    }
    this.#restIfIdle();
  }

  /**
   * What a change of subscriptions must wait for, if anything: a message reaches those who had
   * subscribed when it was published.
   */
  delivered(): Promise<void> | undefined {
    return this.#deliveries.delivered();
  }

  /**
   * Counts the receivers of a message behind the deliveries that wait, so that publishers do not
   * run ahead. With many patterns it takes as long as a delivery, too.
   */
  countInTurn(count: () => number): number | Promise<number> {
    const isQuick = this.allNameCount("patterns") === 0 && this.delivered() === undefined;
    return isQuick ? count() : this.#deliveries.inTurn(count);
  }

  /** Those that have subscribers on any member, and match `pattern` if there is one. */
  names(kind: SubscriptionKind, pattern?: Uint8Array): Uint8Array[] {
    const glob = pattern === undefined ? undefined : new Glob(pattern);
    const literal = glob?.literal;
    if (literal !== undefined) {
      return this.allCount(kind, literal) > 0 ? [literal] : [];
    }
    const all = [...this.#texts(kind)].map((text) => Buffer.from(text, "latin1"));
    return glob === undefined ? all : all.filter((name) => glob.matches(name));
  }

  /** How many `names` returns without a pattern. */
  distinctNameCount(kind: SubscriptionKind): number {
    return this.remote.nameCount(kind) === 0 ? this.nameCount(kind) : this.#texts(kind).size;
  }

  #texts(kind: SubscriptionKind): Set<string> {
    return new Set([...this.#audiences[kind].keys(), ...this.remote.names(kind)]);
  }

  /** How many have subscribers on this member. */
  nameCount(kind: SubscriptionKind): number {
    return this.#audiences[kind].size;
  }

  /** The sum of that for all members. */
  allNameCount(kind: SubscriptionKind): number {
    return this.nameCount(kind) + this.remote.nameCount(kind);
  }

  /** Of subscribers on this member. */
  count(kind: SubscriptionKind, name: Uint8Array): number {
    return this.#audiences[kind].get(latin1(name))?.sessions.size ?? 0;
  }

  /** The same for all members. */
  allCount(kind: SubscriptionKind, name: Uint8Array): number {
    return this.count(kind, name) + this.remote.count(kind, name);
  }

  /** How many clients of all members a message would reach now. */
  allReceivers(message: Omit<Message, "text">): number {
    return this.receivers(message) + this.remote.receivers(message);
  }

  /** The same for this member. */
  receivers({ channel, isSharded }: Omit<Message, "text">): number {
    if (isSharded) {
      return this.count("shardChannels", channel);
    }
    let count = this.count("channels", channel);
    for (const { sessions } of this.#matching(channel, false)) {
      count += sessions.size;
    }
    return count;
  }

  #indexOf(pattern: Audience): PatternIndex {
    return this.#askers.has(pattern) ? this.#askerPatterns : this.#patterns;
  }

  #matching(channel: Uint8Array, isForAskers: boolean): Audience[] {
    const asked = this.#askerPatterns.matching(channel);
    const texts = isForAskers ? asked : asked.concat(this.#patterns.matching(channel));
    return texts.map((text) => this.#audiences.patterns.get(text) as Audience);
  }

  #remove(session: Subscriber, kind: SubscriptionKind, text: string): void {
    const audience = this.#audiences[kind].get(text);
    session[kind].delete(text);
    if (audience?.sessions.delete(session) === true) {
      this.#budget.add(session, -subscriberBytes(text));
      this.#news.changed(kind, text);
    }
    if (audience?.payer === session) {
      this.#budget.add(session, -nameBytes(kind, text));
      const [heir] = audience.sessions;
      if (heir !== undefined) {
        audience.payer = heir;
        this.#budget.add(heir, nameBytes(kind, text));
      }
    }
    if (audience?.sessions.size === 0) {
      this.#audiences[kind].delete(text);
      if (kind === "patterns") {
        this.#indexOf(audience).delete(text);
      }
      this.#askers.delete(audience);
    }
  }

  #restIfIdle(): void {
    const { channels, patterns, shardChannels } = this.#audiences;
    if (channels.size + patterns.size + shardChannels.size === 0) {
      this.#stopFollowing?.();
      this.#stopFollowing = undefined;
    }
  }

  /** Subscribers rely on getting every message for as long as they stay connected. */
  disconnectAll(): void {
    for (const kind of subscriptionKinds) {
      for (const [text, { sessions }] of this.#audiences[kind]) {
        // These are told that any key may have changed.
        if (text !== invalidationChannel) {
          sessions.forEach(({ link }) => link.end());
        }
      }
    }
  }

  /** Reads are not in the log, so only subscribers of this member hear of them. */
  notifyMisses(keys: readonly MissedKey[]): void {
    if (this.#keyspaceEvents.eventClasses?.includes("m") !== true) {
      return;
    }
    const events = keys.map((key): KeyEvent => ({ eventClass: "m", event: "keymiss", ...key }));
    this.#deliver({ events, messages: [] });
  }

  #deliver({ events, messages, isGap }: Changes): void {
    const { eventClasses } = this.#keyspaceEvents;
    const isTold = eventClasses === undefined ? this.#askers.size > 0 : eventClasses !== "";
    const told = isTold ? events : [];
    if (isGap === true) {
      // What still waits is not made up for: they learn that they have missed something.
      this.disconnectAll();
    } else if (told.length + messages.length > 0) {
      this.#deliveries.add(this.#stepsOf(told, messages, eventClasses), sizeOf(told, messages));
    }
  }

  /** One for each message. Those of events stand where the commands have caused them. */
  *#stepsOf(
    events: Changes["events"],
    messages: Changes["messages"],
    eventClasses: string | undefined,
  ): Steps<void> {
    let told = 0;
    for (const message of [...messages, undefined]) {
      for (; told < Math.min(message?.eventCount ?? events.length, events.length); told++) {
        for (const each of keyspaceMessages(events[told] as KeyEvent, eventClasses ?? "AKE")) {
          this.#publish(each, eventClasses === undefined);
          yield;
        }
      }
      if (message !== undefined) {
        this.#publish(message, false);
        yield;
      }
    }
  }

  /** `isForAskers`: not to patterns that fit its channel by chance. */
  #publish({ channel, text, isSharded }: Message, isForAskers: boolean): void {
    const kind = isSharded ? "shardChannels" : "channels";
    const audience = this.#audiences[kind].get(latin1(channel));
    if (audience !== undefined) {
      this.#fanOut.add(audience.sessions, [
        utf8(isSharded ? "smessage" : "message"),
        channel,
        text,
      ]);
    }
    if (!isSharded) {
      for (const pattern of this.#matching(channel, isForAskers)) {
        this.#fanOut.add(pattern.sessions, [utf8("pmessage"), pattern.name, channel, text]);
      }
    }
  }
}
