// The subscriber counts that the other members announce (subscriber-announcer.ts). Their names
// cannot be refused, but they are charged to this member's budget as they are to that of their own.

import type { StateBudget } from "../../../admission/index.ts";
import type { Clock, Timer } from "../../../base/index.ts";
import { RedisSubscribers } from "../../../wire/index.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import type { Message, SubscriptionKind } from "../executor/contract.ts";
import { NameMap } from "../name-map.ts";
import { PatternIndex } from "./pattern-index.ts";
import { announceIntervalMs } from "./subscriber-announcer.ts";
import { nameBytes, subscriberBytes, subscriptionKinds } from "./subscription-kinds.ts";

/** The subscribers of a member that is silent for this long are dropped. */
const silenceMsMax = 3 * announceIntervalMs;

class MemberCounts {
  sequence = 0;
  timer: Timer | undefined;
  /** By name, with a character for each byte. */
  readonly counts = {
    channels: new NameMap<number>(),
    patterns: new NameMap<number>(),
    shardChannels: new NameMap<number>(),
  } as const satisfies Record<SubscriptionKind, unknown>;
  readonly patterns = new PatternIndex();

  readonly #budget: StateBudget;

  constructor(budget: StateBudget) {
    this.#budget = budget;
  }

  /** Call it when the counts are replaced or dropped. */
  close(): void {
    this.timer?.cancel();
    this.#budget.discharge(this);
  }

  set(kind: SubscriptionKind, name: Uint8Array, count: number): void {
    const text = latin1(name);
    const added = Number(count > 0) - Number(this.counts[kind].has(text));
    this.#budget.charge(
      this,
      added * (kind === "patterns" ? nameBytes(kind, text) : subscriberBytes(text)),
    );
    if (count === 0) {
      this.counts[kind].delete(text);
    } else {
      this.counts[kind].set(text, count);
    }
    if (kind === "patterns" && count === 0) {
      this.patterns.delete(text);
    } else if (kind === "patterns") {
      this.patterns.add(text);
    }
  }
}

export class RemoteSubscribers {
  readonly #clock: Pick<Clock, "after">;
  readonly #members = new Map<bigint, MemberCounts>();

  readonly #budget: StateBudget;

  constructor(clock: Pick<Clock, "after">, budget: StateBudget) {
    this.#budget = budget;
    this.#clock = clock;
  }

  /** False if it does not follow the last announcement. Throws DecodeError. */
  receive(bytes: Uint8Array): boolean {
    const { member, sequence, previous, counts } = RedisSubscribers.decode(bytes);
    const known = this.#members.get(member);
    if (previous !== 0 && previous !== known?.sequence) {
      return false;
    }
    known?.timer?.cancel();
    const current = previous === 0 || known === undefined ? new MemberCounts(this.#budget) : known;
    if (current !== known) {
      known?.close();
    }
    current.sequence = sequence;
    current.timer = this.#clock.after(silenceMsMax, () => {
      current.close();
      this.#members.delete(member);
    });
    this.#members.set(member, current);
    for (const { kind, name, count } of counts) {
      const named = subscriptionKinds[kind];
      if (named !== undefined) {
        current.set(named, name, count);
      }
    }
    return true;
  }

  stop(): void {
    this.#members.forEach((counts) => counts.close());
    this.#members.clear();
  }

  /** Some more than once. */
  *names(kind: SubscriptionKind): Generator<string, void, undefined> {
    for (const { counts } of this.#members.values()) {
      yield* counts[kind].keys();
    }
  }

  /** How many `names` gives. */
  nameCount(kind: SubscriptionKind): number {
    let count = 0;
    for (const { counts } of this.#members.values()) {
      count += counts[kind].size;
    }
    return count;
  }

  count(kind: SubscriptionKind, name: Uint8Array): number {
    let count = 0;
    for (const { counts } of this.#members.values()) {
      count += counts[kind].get(latin1(name)) ?? 0;
    }
    return count;
  }

  /** How many of them a message would reach now. */
  receivers({ channel, isSharded }: Omit<Message, "text">): number {
    if (isSharded) {
      return this.count("shardChannels", channel);
    }
    let count = this.count("channels", channel);
    for (const { counts, patterns } of this.#members.values()) {
      for (const text of patterns.matching(channel)) {
        count += counts.patterns.get(text) as number;
      }
    }
    return count;
  }
}
