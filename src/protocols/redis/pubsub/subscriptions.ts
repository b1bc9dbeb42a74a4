// The subscriptions of this member's clients. A message reaches all members through the log, and
// each delivers it to its own subscribers.
//
// Keyspace events become messages as `notify-keyspace-events` says. Until that is set they go to
// the clients that subscribe to such channels by name, since the setting of one member would not
// apply on the others.

import type { StateBudget } from "../../../admission/index.ts";
import { type Clock, type Steps, utf8 } from "../../../base/index.ts";
import { budgets } from "../../../net/listener/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import type { KeyEvent } from "../commands/execution/execution.ts";
import type { MissedKey } from "../commands/execution/key-uses.ts";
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
import { SubscriberAnnouncer } from "./subscriber-announcer.ts";
import { nameBytes, subscriberBytes, subscriptionKinds } from "./subscription-kinds.ts";
import { UnreadMessages } from "./unread-messages.ts";

/** A client with the names that it is subscribed to, which have a character for each byte. */
export interface Subscriber extends Readonly<Record<SubscriptionKind, Set<string>>> {
  readonly link: PushTarget;
}

type Node = Pick<NodeHandle, "peers" | "reportFault">;

interface Topic {
  readonly name: Uint8Array;
  readonly subscribers: Set<Subscriber>;
  /** The subscriber whose budget pays for the name itself. */
  chargedTo: Subscriber;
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
  /** The subscribers of the other members. */
  readonly remote: RemoteSubscribers;
  readonly #announcer: SubscriberAnnouncer;
  readonly #changes: ChangeFeed;
  readonly #node: Node;
  readonly #keyspaceEvents: KeyspaceEvents;
  /** By name, with a character for each byte. */
  readonly #topics = {
    channels: new NameMap<Topic>(),
    patterns: new NameMap<Topic>(),
    shardChannels: new NameMap<Topic>(),
  } as const satisfies Record<SubscriptionKind, unknown>;
  /** The channels and patterns for keyspace events. Others cost a write nothing, however many. */
  readonly #keyspaceTopics = new Set<Topic>();
  readonly #patterns = new PatternIndex();
  readonly #keyspacePatterns = new PatternIndex();
  readonly #unread: UnreadMessages;
  readonly #fanOut: FanOut;
  readonly #deliveries: DeliveryQueue;
  readonly #budget: StateBudget;
  #unsubscribe: (() => void) | undefined;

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
    // Outside the budget, so that the memory of other clients disconnects no subscriber.
    this.#unread = new UnreadMessages(state.bytesMax * budgets.unreadMessages.shareOfState);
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
    this.#announcer = new SubscriberAnnouncer(this.#topics, node.peers, clock);
    node.peers.listener = (announcement) => this.remote.receive(announcement);
  }

  stop(): void {
    this.#node.peers.listener = undefined;
    this.remote.stop();
    this.#announcer.stop();
  }

  hasRoomFor(
    subscriber: Subscriber,
    kind: SubscriptionKind,
    names: readonly Uint8Array[],
  ): boolean {
    let bytes = 0;
    for (const text of names.map(latin1)) {
      const topic = this.#topics[kind].get(text);
      bytes += topic === undefined ? nameBytes(kind, text) : 0;
      bytes += topic?.subscribers.has(subscriber) === true ? 0 : subscriberBytes(text);
    }
    return this.#budget.hasCapacityFor(subscriber, bytes);
  }

  add(subscriber: Subscriber, kind: SubscriptionKind, name: Uint8Array): void {
    const text = latin1(name);
    const topics = this.#topics[kind];
    let topic = topics.get(text);
    if (topic === undefined) {
      const own = new Uint8Array(name);
      topic = { name: own, subscribers: new Set(), chargedTo: subscriber };
      topics.set(text, topic);
      this.#budget.charge(subscriber, nameBytes(kind, text));
      if (isKeyspaceChannel(own)) {
        this.#keyspaceTopics.add(topic);
      }
      if (kind === "patterns") {
        this.#indexOf(topic).add(text);
      }
    }
    this.#budget.charge(subscriber, topic.subscribers.has(subscriber) ? 0 : subscriberBytes(text));
    topic.subscribers.add(subscriber);
    subscriber[kind].add(text);
    this.#announcer.changed(kind, text);
    this.#unsubscribe ??= this.#changes.subscribe((changes) => this.#deliver(changes));
  }

  remove(subscriber: Subscriber, kind: SubscriptionKind, name: Uint8Array): void {
    this.#remove(subscriber, kind, latin1(name));
    this.#unsubscribeIfIdle();
  }

  /** Removes all subscriptions of a connection that is closed or reset. */
  forget(subscriber: Subscriber): void {
    this.#unread.forget(subscriber.link);
    for (const kind of subscriptionKinds) {
      for (const text of subscriber[kind]) {
        this.#remove(subscriber, kind, text);
      }
    }
    this.#unsubscribeIfIdle();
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
  countInOrder(count: () => number): number | Promise<number> {
    const isQuick = this.allNameCount("patterns") === 0 && this.delivered() === undefined;
    return isQuick ? count() : this.#deliveries.enqueue(count);
  }

  /** The names that have subscribers on any member, and match `pattern` if there is one. */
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
    return new Set([...this.#topics[kind].keys(), ...this.remote.names(kind)]);
  }

  /** The number of names with subscribers on this member. */
  nameCount(kind: SubscriptionKind): number {
    return this.#topics[kind].size;
  }

  /** The sum of that for all members. */
  allNameCount(kind: SubscriptionKind): number {
    return this.nameCount(kind) + this.remote.nameCount(kind);
  }

  /** The number of subscribers on this member. */
  count(kind: SubscriptionKind, name: Uint8Array): number {
    return this.#topics[kind].get(latin1(name))?.subscribers.size ?? 0;
  }

  /** The number of subscribers on all members. */
  allCount(kind: SubscriptionKind, name: Uint8Array): number {
    return this.count(kind, name) + this.remote.count(kind, name);
  }

  /** How many clients of all members a message would reach now. */
  allReceivers(message: Omit<Message, "text">): number {
    return this.receivers(message) + this.remote.receivers(message);
  }

  /** How many clients of this member a message would reach now. */
  receivers({ channel, isSharded }: Omit<Message, "text">): number {
    if (isSharded) {
      return this.count("shardChannels", channel);
    }
    let count = this.count("channels", channel);
    for (const { subscribers } of this.#matching(channel, false)) {
      count += subscribers.size;
    }
    return count;
  }

  #indexOf(pattern: Topic): PatternIndex {
    return this.#keyspaceTopics.has(pattern) ? this.#keyspacePatterns : this.#patterns;
  }

  #matching(channel: Uint8Array, isKeyspaceOnly: boolean): Topic[] {
    const ofKeyspace = this.#keyspacePatterns.matching(channel);
    const texts = isKeyspaceOnly ? ofKeyspace : ofKeyspace.concat(this.#patterns.matching(channel));
    return texts.map((text) => this.#topics.patterns.get(text) as Topic);
  }

  #remove(subscriber: Subscriber, kind: SubscriptionKind, text: string): void {
    const topic = this.#topics[kind].get(text);
    subscriber[kind].delete(text);
    if (topic?.subscribers.delete(subscriber) === true) {
      this.#budget.charge(subscriber, -subscriberBytes(text));
      this.#announcer.changed(kind, text);
    }
    if (topic?.chargedTo === subscriber) {
      this.#budget.charge(subscriber, -nameBytes(kind, text));
      const [successor] = topic.subscribers;
      if (successor !== undefined) {
        topic.chargedTo = successor;
        this.#budget.charge(successor, nameBytes(kind, text));
      }
    }
    if (topic?.subscribers.size === 0) {
      this.#topics[kind].delete(text);
      if (kind === "patterns") {
        this.#indexOf(topic).delete(text);
      }
      this.#keyspaceTopics.delete(topic);
    }
  }

  #unsubscribeIfIdle(): void {
    const { channels, patterns, shardChannels } = this.#topics;
    if (channels.size + patterns.size + shardChannels.size === 0) {
      this.#unsubscribe?.();
      this.#unsubscribe = undefined;
    }
  }

  /** Subscribers rely on getting every message for as long as they stay connected. */
  disconnectAll(): void {
    for (const kind of subscriptionKinds) {
      for (const [text, { subscribers }] of this.#topics[kind]) {
        // These get an invalidation of all keys instead.
        if (text !== invalidationChannel) {
          subscribers.forEach(({ link }) => link.end());
        }
      }
    }
  }

  /** Reads are not in the log, so only subscribers of this member get `keymiss` events. */
  notifyMisses(keys: readonly MissedKey[]): void {
    if (this.#keyspaceEvents.eventClasses?.includes("m") !== true) {
      return;
    }
    const events = keys.map((key): KeyEvent => ({ eventClass: "m", event: "keymiss", ...key }));
    this.#deliver({ events, messages: [] });
  }

  #deliver({ events, messages, isGap }: Changes): void {
    const { eventClasses } = this.#keyspaceEvents;
    const isNotified =
      eventClasses === undefined ? this.#keyspaceTopics.size > 0 : eventClasses !== "";
    const notified = isNotified ? events : [];
    if (isGap === true) {
      // The missed messages are lost, and disconnecting tells the subscribers so.
      this.disconnectAll();
    } else if (notified.length + messages.length > 0) {
      this.#deliveries.add(
        this.#stepsOf(notified, messages, eventClasses),
        sizeOf(notified, messages),
      );
    }
  }

  /**
   * Yields after each message. Keyspace events keep their position among the published messages.
   */
  *#stepsOf(
    events: Changes["events"],
    messages: Changes["messages"],
    eventClasses: string | undefined,
  ): Steps<void> {
    let notified = 0;
    for (const message of [...messages, undefined]) {
      for (; notified < Math.min(message?.eventCount ?? events.length, events.length); notified++) {
        for (const each of keyspaceMessages(events[notified] as KeyEvent, eventClasses ?? "AKE")) {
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

  /** With `isKeyspaceOnly` it skips patterns that match a keyspace channel only by chance. */
  #publish({ channel, text, isSharded }: Message, isKeyspaceOnly: boolean): void {
    const kind = isSharded ? "shardChannels" : "channels";
    const topic = this.#topics[kind].get(latin1(channel));
    if (topic !== undefined) {
      this.#fanOut.add(topic.subscribers, [
        utf8(isSharded ? "smessage" : "message"),
        channel,
        text,
      ]);
    }
    if (!isSharded) {
      for (const pattern of this.#matching(channel, isKeyspaceOnly)) {
        this.#fanOut.add(pattern.subscribers, [utf8("pmessage"), pattern.name, channel, text]);
      }
    }
  }
}
