// Opens and replaces sorted sets, builds replies with scores, and emits the events for removed
// members.

import {
  type Database,
  type ScoredMember,
  ScoredMembers,
  type ScoredRun,
} from "../../../../state/keyspace/index.ts";
import { DoubleReply, interleave, PairsReply, type Reply } from "../../resp/reply.ts";
import type { CommandContext } from "../command.ts";

/** Throws WrongTypeError. */
export function scoredMembers(database: Database, key: Uint8Array): ScoredMembers {
  return new ScoredMembers(database.collection(key, "zset"));
}

export function nameOf({ member }: ScoredMember): Uint8Array {
  return member;
}

export function withScoresOf(members: readonly ScoredMember[]): Reply[] {
  return interleave(members, nameOf, ({ score }) => new DoubleReply(score));
}

export function membersReply(members: readonly ScoredMember[], withScores: boolean): Reply {
  return withScores ? new PairsReply(withScoresOf(members)) : members.map(nameOf);
}

/** Emits the event for removed members, and "del" if they were the last. */
export function notifyRemoval(
  { database, notify }: CommandContext,
  key: Uint8Array,
  event: string,
): void {
  notify("z", event, key);
  if (!database.has(key)) {
    notify("g", "del", key);
  }
}

/** Replaces `key`, whatever it was; without members it is gone. Returns how many there are. */
export function storeMembers(
  { database, notify }: CommandContext,
  key: Uint8Array,
  members: ScoredRun,
  event: string,
): number {
  const wasThere = database.delete(key);
  scoredMembers(database, key).fill(members);
  if (members.count > 0) {
    notify("z", event, key);
  } else if (wasThere) {
    notify("g", "del", key);
  }
  return members.count;
}
