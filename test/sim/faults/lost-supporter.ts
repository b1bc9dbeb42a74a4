// The worst for a lease on reading: one member does not hear the leader and wants to be elected.
// The leader relies on another one, which then does not hear it either. That one may also restart
// at once, and so forget whom it has heard while the lease lasts.

import type { Rng } from "../../../src/base/index.ts";
import type { SimMember } from "../member.ts";
import { healthyLink } from "../devices/network.ts";
import type { World } from "../world.ts";

export function loseSupporter(
  world: World,
  rng: Rng,
  pair: { readonly leader: SimMember; readonly other: SimMember } | undefined,
): boolean {
  const { members, network, options, scheduler } = world;
  const candidate = members.find((member) => member !== pair?.leader && member !== pair?.other);
  if (pair === undefined || candidate === undefined) {
    return false;
  }
  const { leader, other } = pair;
  const setCut = (member: SimMember, cut: boolean): void => {
    network.setFault(leader.id, member.id, { ...healthyLink, cut });
    network.setFault(member.id, leader.id, { ...healthyLink, cut });
  };
  /** Once faults have ended, others say which links work. */
  const later = (afterMs: number, run: () => void): void => {
    scheduler.after(afterMs, () => {
      if (scheduler.nowMs < options.faultSecs * 1000) {
        run();
      }
    });
  };
  const restarts = rng.below(2) === 0;
  setCut(candidate, true);
  later(2 * options.electionTimeoutMs + rng.below(options.electionTimeoutMs), () => {
    setCut(other, true);
    if (restarts && other.isUp) {
      world.kill(other, false);
      world.start(other);
    }
  });
  later(5 * options.electionTimeoutMs, () => {
    setCut(candidate, false);
    setCut(other, false);
  });
  return true;
}
