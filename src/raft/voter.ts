// Handles vote and pre-vote requests, in every role.

import { must, noMember } from "../base/index.ts";
import type { Term } from "../base/index.ts";
import type { CoreState, Transitions } from "./core-state.ts";
import type { Message, VoteRequest } from "./message.ts";

/** Decides on a vote or pre-vote request. */
export function onVoteRequest(
  core: CoreState,
  transitions: Transitions,
  message: VoteRequest,
): void {
  // Whoever hears a leader keeps it (dissertation 4.2.3), unless that leader asked for this.
  const isKept = core.keepsLeader && !message.transfer;
  if (message.term > core.term && isKept) {
    core.counters.messagesIgnored++;
    return;
  }
  const upToDate =
    message.lastTerm > core.log.lastTerm ||
    (message.lastTerm === core.log.lastTerm && message.lastIndex >= core.log.lastIndex);
  if (message.preVote) {
    const granted = message.term > core.term && upToDate;
    if (message.term > core.term && !upToDate && core.leader !== noMember) {
      // Both miss the leader, and of the two only this one can win: it campaigns at its next tick.
      core.electionTimeout = core.limits.electionTicks;
    }
    answerVote(core, message, granted, granted ? message.term : core.term);
    return;
  }
  if (message.term > core.term) {
    transitions.becomeFollower(message.term, noMember);
  }
  const isFree = core.vote === noMember && core.leader === noMember && !isKept;
  const free = core.vote === message.from || isFree;
  const granted = message.term === core.term && free && upToDate;
  if (granted) {
    core.vote = message.from;
    core.electionElapsed = 0;
  }
  answerVote(core, message, granted, core.term);
}

function answerVote(core: CoreState, message: VoteRequest, granted: boolean, term: Term): void {
  const response: Message = {
    kind: "voteResponse",
    from: core.self,
    to: message.from,
    term,
    preVote: message.preVote,
    granted,
    commit: core.log.commit,
    commitTerm: must(core.log.termAt(core.log.commit)),
  };
  // Only a vote given is a promise, and waits for the disk.
  if (granted && !message.preVote) {
    core.persistence.sendAfter(response);
  } else {
    core.sendNow.push(response);
  }
}
