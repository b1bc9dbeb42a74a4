// Caches the addresses at which each member takes Redis clients. The member list has only those of
// etcd's API, so members ask each other.

import { type Clock, fromUtf8, type MemberId } from "../../../../base/index.ts";
import type { PeerMessaging } from "../../../../node/handle.ts";
import { RedisCommand } from "../../../../wire/index.ts";
import type { Listener } from "./client-routes.ts";
import type { Question } from "../clients/other-members.ts";

export const listenersQuestion: Question<{
  readonly topology: { readonly listeners: MemberListeners };
}> = {
  name: "listeners",
  answer: ({ topology }) => JSON.stringify(topology.listeners.own),
};

/** How long the answers are used before the members are asked again. */
const validMs = 1_000;
/** How long a client waits for members that were asked before: one of them may hang. */
const waitMs = 100;

export class MemberListeners {
  readonly own: readonly Listener[];
  readonly #peers: PeerMessaging;
  readonly #clock: Clock;
  /** "none": the member serves no Redis clients. */
  readonly #known = new Map<MemberId, readonly Listener[] | "none">();
  readonly #asked = new Set<MemberId>();
  #round = { beganMs: Number.NEGATIVE_INFINITY, done: Promise.resolve() };

  constructor(own: readonly Listener[], peers: PeerMessaging, clock: Clock) {
    this.own = own;
    this.#peers = peers;
    this.#clock = clock;
  }

  /** Never rejects. */
  async refresh(): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#round.beganMs >= validMs) {
      const connected = this.#peers.connected();
      const { promise: done, resolve } = Promise.withResolvers<void>();
      const isRepeated = connected.every((id) => this.#asked.has(id));
      const timer = isRepeated ? this.#clock.after(waitMs, resolve) : undefined;
      void Promise.all(connected.map((id) => this.#ask(id))).then(() => {
        timer?.cancel();
        resolve();
      });
      this.#round = { beganMs: nowMs, done };
    }
    await this.#round.done;
  }

  /**
   * A member that has not answered, as those of 0.2 do not, is taken to be set up like this one.
   */
  of(id: MemberId): readonly Listener[] | "none" {
    if (id === this.#peers.own) {
      return this.own;
    }
    // Without listeners its advertised addresses apply.
    const isShared = this.own.some((each) => each.isShared);
    return this.#known.get(id) ?? (isShared ? [] : this.own.map((each) => ({ ...each, host: "" })));
  }

  async #ask(id: MemberId): Promise<void> {
    this.#asked.add(id);
    const question = RedisCommand.encode({
      databaseIndex: 0,
      name: listenersQuestion.name,
      args: [],
    });
    try {
      this.#known.set(id, JSON.parse(fromUtf8(await this.#peers.ask(id, question))) as Listener[]);
    } catch (error) {
      if (String(error).includes("serves no Redis clients")) {
        this.#known.set(id, "none");
      }
    }
  }
}
