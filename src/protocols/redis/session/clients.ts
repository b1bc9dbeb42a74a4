// The Redis clients of this member: opens their sessions, and releases what these hold.

import type { Admission } from "../../../admission/index.ts";
import type { MemberId } from "../../../base/index.ts";
import { ClientAccess } from "../acl/client-access.ts";
import type { Monitors } from "./monitors.ts";
import type { BlockedClients } from "../blocking/blocked-clients.ts";
import { notLoggedIn } from "../errors.ts";
import type { Exports } from "../export/exports.ts";
import { subscriptionKinds } from "../pubsub/subscription-kinds.ts";
import type { Subscriptions } from "../pubsub/subscriptions.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { Pause } from "../executor/pause.ts";
import { type Link, Session } from "./session.ts";
import type { WatchRegistry } from "./watched-keys.ts";

const idPrefixes = 1_000_000n;
export const idsPerPrefix = 1_000_000_000;

interface Parts {
  readonly admission: Admission;
  readonly watches: WatchRegistry;
  readonly subscriptions: Pick<Subscriptions, "disconnectAll" | "forget">;
  readonly blocked: Pick<BlockedClients, "has" | "lose" | "unblock">;
  readonly monitors: Pick<Monitors, "has" | "hasLostPermission" | "remove">;
  readonly exports: Pick<Exports, "end">;
  readonly pause: Pick<Pause, "clients">;
}

export class Clients {
  readonly #parts: Parts;
  readonly #sessions = new Map<number, Session>();
  #lastId: number;

  constructor(memberId: MemberId, parts: Parts) {
    this.#parts = parts;
    // Behind one address a client may send an id to another member than the one that gave it, where
    // it must not name somebody else. So ids begin with digits of the member's id.
    this.#lastId = Number(memberId % idPrefixes) * idsPerPrefix;
  }

  get size(): number {
    return this.#sessions.size;
  }

  get(id: number): Session | undefined {
    return this.#sessions.get(id);
  }

  /** In the order in which they connected. */
  all(): Session[] {
    return [...this.#sessions.values()];
  }

  open(link: Link): Session {
    const { admission, watches } = this.#parts;
    const session = new Session(++this.#lastId, link, new ClientAccess(admission, link), watches);
    this.#sessions.set(session.id, session);
    return session;
  }

  /** For RESET. MONITOR has ended before, so that it does not show that command. */
  reset(session: Session): void {
    session.reset();
    this.#parts.subscriptions.forget(session);
    this.#parts.exports.end(session.access);
  }

  close(session: Session): void {
    const { blocked, exports, monitors, pause, subscriptions } = this.#parts;
    this.#sessions.delete(session.id);
    pause.clients.delete(session);
    session.endTracking();
    session.watched.clear();
    subscriptions.forget(session);
    monitors.remove(session);
    blocked.lose(session);
    exports.end(session.access);
  }

  /** For a long outage: blocked clients and subscribers get no timeout that would tell of it. */
  failWaiting(refusal: ErrorReply): void {
    const { blocked, subscriptions } = this.#parts;
    for (const session of this.#sessions.values()) {
      if (blocked.has(session)) {
        void blocked.unblock(session, refusal);
      }
    }
    subscriptions.disconnectAll();
  }

  /**
   * After a change of users or roles: ends the subscriptions, MONITOR, tracking and blocking
   * commands that are no longer permitted. As in Redis, clients that only listen are disconnected,
   * since they would not notice otherwise that they miss messages.
   */
  enforcePermissions(): void {
    const { blocked, monitors } = this.#parts;
    for (const session of this.#sessions.values()) {
      const { access, tracked } = session;
      const isMonitor = monitors.has(session);
      const isBlocked = blocked.has(session);
      const isListening = session.isSubscriber || isMonitor || isBlocked || tracked !== undefined;
      if (
        access.isUserDeleted ||
        (access.isDenied && isListening) ||
        monitors.hasLostPermission(session) ||
        tracked?.hasLostKeys() === true ||
        !mayKeepSubscriptions(session)
      ) {
        session.link.end();
      } else if (isBlocked && !access.isLoggedIn) {
        void blocked.unblock(session, new ErrorReply(notLoggedIn));
      }
    }
  }
}

function mayKeepSubscriptions(session: Session): boolean {
  return subscriptionKinds.every((kind) =>
    session[kind]
      .values()
      .every((name) => session.access.maySubscribe(kind, Buffer.from(name, "latin1"))),
  );
}
