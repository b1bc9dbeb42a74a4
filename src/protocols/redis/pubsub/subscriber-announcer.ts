// Announces this member's subscriber counts to the other members (remote-subscribers.ts), so that
// PUBLISH and PUBSUB count those of the whole cluster.
//
// Subscriptions end with their connection, so they are not in the log. Each member gets all counts
// first and then the changes, one call at a time. After a failed call it gets all counts again.

import type { Clock, MemberId, Timer } from "../../../base/index.ts";
import type { PeerMessaging } from "../../../node/handle.ts";
import { type RedisSubscriberCount, RedisSubscribers } from "../../../wire/index.ts";
import type { SubscriptionKind } from "../executor/contract.ts";
import { subscriptionKinds } from "./subscription-kinds.ts";

/** The interval of heartbeats while there are subscribers. */
export const announceIntervalMs = 1_000;
/** In one call: a few milliseconds, and little beside the entries on the same link. */
const countsMax = 2_000;
const nameBytesMax = 256 * 1024;

/** By kind and name, with a character for each byte. */
export type Topics = Readonly<
  Record<SubscriptionKind, ReadonlyMap<string, { readonly subscribers: { readonly size: number } }>>
>;

type Peers = Pick<PeerMessaging, "own" | "connected" | "tell">;

interface Receiver {
  /** The sequence number of the last call; 0 before the first. */
  sequence: number;
  isPending: boolean;
  /** The names of the full announcement that it has not got yet. */
  readonly rest: Iterator<string>;
  readonly changed: Set<string>;
}

/** The number of the kind, and the name. */
function keyOf(kind: SubscriptionKind, name: string): string {
  return `${subscriptionKinds.indexOf(kind)}${name}`;
}

export class SubscriberAnnouncer {
  readonly #topics: Topics;
  readonly #peers: Peers;
  readonly #clock: Pick<Clock, "after" | "soon">;
  readonly #receivers = new Map<MemberId, Receiver>();
  /** No number is used twice, so the call after one that came late is refused, and all is sent. */
  #sequence = 0;
  #isDue = false;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(topics: Topics, peers: Peers, clock: Pick<Clock, "after" | "soon">) {
    this.#topics = topics;
    this.#peers = peers;
    this.#clock = clock;
  }

  changed(kind: SubscriptionKind, name: string): void {
    for (const { changed } of this.#receivers.values()) {
      changed.add(keyOf(kind, name));
    }
    if (!this.#isDue) {
      this.#isDue = true;
      this.#clock.soon(() => {
        this.#isDue = false;
        if (this.#timer === undefined) {
          this.#announceToAll();
        } else {
          this.#receivers.forEach((receiver, id) => this.#announce(id, receiver));
        }
      });
    }
  }

  /** Changes are still sent to the members that have had an announcement. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Includes new members, and those whose last call has failed. */
  #announceToAll(): void {
    const isOn = subscriptionKinds.some((kind) => this.#topics[kind].size > 0);
    for (const id of isOn ? this.#peers.connected() : []) {
      if (!this.#receivers.has(id)) {
        this.#begin(id);
      }
    }
    this.#receivers.forEach((receiver, id) => this.#announce(id, receiver));
    this.#timer =
      isOn && !this.#isStopped
        ? this.#clock.after(announceIntervalMs, () => this.#announceToAll())
        : undefined;
  }

  #begin(id: MemberId): Receiver {
    const receiver = {
      sequence: 0,
      isPending: false,
      rest: this.#keys(),
      changed: new Set<string>(),
    };
    this.#receivers.set(id, receiver);
    return receiver;
  }

  *#keys(): Generator<string, void, undefined> {
    for (const kind of subscriptionKinds) {
      for (const name of this.#topics[kind].keys()) {
        yield keyOf(kind, name);
      }
    }
  }

  /** Does nothing while a call is pending. Without changes it is a heartbeat. */
  #announce(id: MemberId, receiver: Receiver): void {
    if (!receiver.isPending) {
      this.#call(id, receiver, this.#take(receiver));
    }
  }

  #call(id: MemberId, receiver: Receiver, counts: RedisSubscriberCount[]): void {
    const previous = receiver.sequence;
    const sequence = ++this.#sequence;
    receiver.sequence = sequence;
    receiver.isPending = true;
    const announcement = RedisSubscribers.encode({
      member: this.#peers.own,
      sequence,
      previous,
      counts,
    });
    this.#peers.tell(id, announcement).then(
      (isTaken) => {
        receiver.isPending = false;
        const next = isTaken ? receiver : this.#begin(id);
        const more = this.#take(next);
        if (more.length > 0) {
          this.#call(id, next, more);
        }
      },
      () => this.#receivers.delete(id),
    );
  }

  #take({ rest, changed }: Receiver): RedisSubscriberCount[] {
    const counts: RedisSubscriberCount[] = [];
    const first = changed.values();
    for (let bytes = 0; counts.length < countsMax && bytes < nameBytesMax;) {
      const key = (first.next().value ?? rest.next().value) as string | undefined;
      if (key === undefined) {
        break;
      }
      changed.delete(key);
      const kind = Number(key[0]);
      const name = key.slice(1);
      const topic = this.#topics[subscriptionKinds[kind] as SubscriptionKind].get(name);
      counts.push({ kind, name: Buffer.from(name, "latin1"), count: topic?.subscribers.size ?? 0 });
      bytes += name.length;
    }
    return counts;
  }
}
