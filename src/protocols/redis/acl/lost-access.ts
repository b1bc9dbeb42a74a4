// Ends what clients may no longer do without sending another command: subscriptions, MONITOR,
// tracking and waiting. As in Redis, listeners are disconnected, since they would not notice
// otherwise that they miss messages.

import { notLoggedIn } from "../errors.ts";
import { subscriptionKinds } from "../pubsub/subscription-kinds.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { Session } from "../connection/session.ts";

/** To be called for each session when access has changed. */
export function endLostAccess(session: Session): void {
  const { link, member, tracked } = session;
  const isMonitor = member.monitors.has(session);
  const isBlocked = member.blocked.has(session);
  // A stranger whose default user gets a password may stay, and send it.
  const isDeleted =
    session.hasLostUser && member.requests.handle.auth.user(session.user) === undefined;
  if (
    isDeleted ||
    (session.isDenied &&
      (session.isSubscriber || isMonitor || isBlocked || tracked !== undefined)) ||
    (isMonitor && !session.mayAdminister("monitor", [])) ||
    tracked?.hasLostKeys() === true ||
    !mayHearAll(session)
  ) {
    link.end();
  } else if (isBlocked && !session.isLoggedIn) {
    void member.blocked.unblock(session, new ErrorReply(notLoggedIn));
  }
}

function mayHearAll(session: Session): boolean {
  return subscriptionKinds.every((kind) =>
    session[kind].values().every((name) => session.mayHear(kind, Buffer.from(name, "latin1"))),
  );
}
