// Stalls a follower's reads, so that it is still applying old entries when a snapshot arrives.
// Without that it has nearly always finished by then.

import type { Rng } from "../../../src/base/index.ts";
import type { SimMember } from "../member.ts";
import type { World } from "../world.ts";

/** `cutOff` breaks its links for so long, unless the faults have ended. */
export function stallReads(
  world: World,
  rng: Rng,
  member: SimMember | undefined,
  cutOff: (member: SimMember, forMs: number) => void,
): boolean {
  const device = member?.device;
  if (member === undefined || device === undefined) {
    return false;
  }
  const { scheduler, options } = world;
  const timeouts = (least: number, spread: number): number =>
    options.electionTimeoutMs * (least + rng.below(spread));
  const [takingMs, awayMs, backMs] = [timeouts(1, 2), timeouts(4, 8), timeouts(2, 6)];
  world.trace(`the reads of ${member.name} hang`);
  device.stallReads();
  scheduler.after(takingMs, () => cutOff(member, awayMs));
  scheduler.after(takingMs + awayMs + backMs, () => device.resumeReads());
  return true;
}
