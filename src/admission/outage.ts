// Detects that this member cannot serve anybody, as opposed to being busy. A majority may go on
// without it, so protocols disconnect their clients, which then look for another member.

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
