// The entries of the raft log. raft orders them, storage stores them and peer transports them;
// none of these folders may import another, so the types are here.

import type { LogIndex, MemberId, Term } from "./ids.ts";

/** `noop` opens a term; `command` is for apply; `confChange` is an encoded membership change. */
export type EntryKind = "noop" | "command" | "confChange";

/** One position of the log. Immutable once made; `data` is empty for a noop. */
export interface Entry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** Raft's persistent state (section 5.2): durable before any message that depends on it is sent. */
export interface HardState {
  readonly term: Term;
  /** The candidate voted for in `term`; 0n for none. */
  readonly vote: MemberId;
  /** Highest index known committed. May lag behind on disk: it is a hint, never a promise. */
  readonly commit: LogIndex;
}

/**
 * The voting configuration (joint consensus, Raft dissertation 4.3). Lists are sorted ascending.
 * `votersOutgoing` is empty unless a joint change is under way.
 */
export interface ConfState {
  readonly voters: readonly MemberId[];
  readonly votersOutgoing: readonly MemberId[];
  readonly learners: readonly MemberId[];
  /** Voters of the outgoing configuration that become learners when the joint state is left. */
  readonly learnersNext: readonly MemberId[];
  /** Whether the leader leaves the joint state by itself as soon as it is committed. */
  readonly autoLeave: boolean;
}

/** The position of a snapshot: the state after applying `index`. */
export interface SnapshotMeta {
  readonly index: LogIndex;
  readonly term: Term;
  readonly conf: ConfState;
}

/** Consecutive log entries, and the position of the entry before them. */
export interface LogSlice {
  readonly previousIndex: LogIndex;
  readonly previousTerm: Term;
  readonly entries: readonly Entry[];
}
