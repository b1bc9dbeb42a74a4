// Tells a member that cannot serve anybody from one that is only busy. A majority may go on without
// the former, so doors send its clients away.

import { type MemberId, noMember } from "../base/index.ts";

/** No request times out sooner. */
export const timeoutMsMin = 5_000;

export interface WatchedMember {
  readonly standing: { readonly leader: MemberId };
  readonly isStalled: boolean;
}

export function outageOf(member: WatchedMember): "diskStalled" | "noLeader" | undefined {
  if (member.isStalled) {
    return "diskStalled";
  }
  return member.standing.leader === noMember ? "noLeader" : undefined;
}

/** Of a request that has failed after so long. */
export function showsOutage(member: WatchedMember, elapsedMs: number): boolean {
  return elapsedMs >= timeoutMsMin && outageOf(member) !== undefined;
}
