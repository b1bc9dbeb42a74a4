// Ready: the work that the core returns to its caller. Everything that must wait for the disk is
// inside `persist`.

import type {
  ConfState,
  Entry,
  HardState,
  LogIndex,
  LogSlice,
  MemberId,
  SnapshotMeta,
  Term,
} from "../base/index.ts";
import type { Message } from "./message.ts";

/** Two clocks of this member, read together. */
export interface ClockReading {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

/** One durable write. At most one is in flight; `RaftNode.persisted()` ends it. */
export interface Persist {
  /** Present when term, vote or commit changed since the last write. */
  readonly hardState: HardState | undefined;
  /** Contiguous; the first may overwrite an older, conflicting entry of the log on disk. */
  readonly entries: readonly Entry[];
  /** Present when a received snapshot replaces the log; write it before `entries`. */
  readonly snapshot: SnapshotMeta | undefined;
  /** Leave only after everything above is durable (votes, append acknowledgements). */
  readonly thenSend: readonly Message[];
}

/** A read may be served once applied >= index. */
export interface ReadReady {
  readonly context: number;
  readonly index: LogIndex;
}

export interface Ready {
  /** Undefined when there is nothing to write or `canPersist` was false. */
  readonly persist: Persist | undefined;
  /** May leave at once, in parallel with the write. */
  readonly sendNow: readonly Message[];
  /** Committed, durable here, in order, each handed out exactly once. */
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadReady[];
  /** Contexts of reads that will never be answered (leader lost or changed): fail or retry them. */
  readonly readsDropped: readonly number[];
}

/** A membership change (dissertation 4.3): several steps go through a joint configuration. */
export interface ConfChange {
  readonly steps: readonly ConfChangeStep[];
}

export interface ConfChangeStep {
  readonly kind: "addVoter" | "addLearner" | "remove";
  readonly member: MemberId;
}

export type Role = "follower" | "preCandidate" | "candidate" | "leader";

/** What an observer may know of the core. */
export interface RaftStatus {
  readonly self: MemberId;
  readonly role: Role;
  readonly term: Term;
  /** 0n when no leader is known. */
  readonly leader: MemberId;
  readonly commit: LogIndex;
  readonly applied: LogIndex;
  /** The last entry on this member's disk. */
  readonly durable: LogIndex;
  /** The log in memory, and the size of its entries. */
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly logSizeBytes: number;
  readonly conf: ConfState;
  /**
   * Whether this member would still know after a crash that `conf` is committed. Until then it may
   * need the vote of whoever `conf` left out.
   */
  readonly confIsDurable: boolean;
  readonly isLearner: boolean;
  /** Who is being handed the leadership by this leader; 0n for nobody. */
  readonly transferee: MemberId;
  /** Leader only: match index and state of each other member. Made when read, as of then. */
  readonly progress: ReadonlyMap<
    MemberId,
    {
      readonly match: LogIndex;
      readonly next: LogIndex;
      readonly state: "probe" | "replicate" | "snapshot";
      readonly recentlyActive: boolean;
      readonly isLearner: boolean;
    }
  >;
}

export type ProposeOutcome =
  | { readonly kind: "appended"; readonly index: LogIndex; readonly term: Term }
  | { readonly kind: "forwarded" }
  | {
      readonly kind: "refused";
      readonly reason:
        | "noLeader"
        | "transferring"
        | "backlog"
        | "notMember"
        | "pendingChange"
        /** The change would be void: it leaves no voter, or has no step. */
        | "invalidChange";
    };

/** Counters of what the core dropped without failing, for metrics and logs. */
export interface RaftCounters {
  /** Messages that break the protocol's rules: a faulty or foreign peer. */
  readonly messagesInvalid: number;
  /** Messages without meaning here and now: stale terms, votes asked while a leader is heard. */
  readonly messagesIgnored: number;
  /** Forwarded proposals that found no leader to take them, or found too many before them. */
  readonly proposalsDropped: number;
  /** Other members' reads rejected because too many waited. */
  readonly readsRefused: number;
}

/**
 * The interface of the core; `RaftNode` implements it.
 *
 * The caller's loop: feed `tick`, `step`, `propose`, `readIndex`; then, while `hasReady()`, take
 * `ready()`, send `sendNow`, start the write, apply `committed` and tell `appliedTo`. When the
 * write is durable call `persisted()`, send its `thenSend`, and look again.
 */
export interface RaftCore {
  tick(): void;
  /** Takes a peer's message. A bad one is counted and ignored, it never throws. */
  step(message: Message): void;
  /** `data` is owned by the core from here on. A forwarded proposal may still be lost. */
  propose(data: Uint8Array): ProposeOutcome;
  /**
   * `listener` is called before this member, as the leader, appends proposals that it has held for
   * whoever would lead. It may propose what must stand before them.
   */
  onHeldProposals(listener: (proposals: readonly Uint8Array[]) => void): void;
  /**
   * Appends a membership change as a `confChange` entry holding `data`, the caller's encoding of
   * `change` (not empty: an empty one leaves a joint state). Leader only; refused while another
   * is not applied.
   */
  proposeConfChange(change: ConfChange, data: Uint8Array): ProposeOutcome;
  /**
   * Tells that the next committed `confChange` entry is being applied, before `appliedTo` covers
   * it; empty entry data means "leave the joint state", passed as undefined. A change that the
   * state machine vetoes is passed with no steps. Returns the configuration now in force.
   */
  applyConfChange(change: ConfChange | undefined): ConfState;
  /** Asks for a read index; the answer comes in `Ready.reads` or `Ready.readsDropped`. */
  readIndex(context: number): void;
  /**
   * A leader's answer to a read that needs no round: it may be served once this index is applied.
   * Undefined when the read must ask by `readIndex`. `now` is read after the read has arrived;
   * without it no lease is used.
   */
  readAtOnce(now: ClockReading | undefined): LogIndex | undefined;
  /**
   * Another member has introduced itself. Having heard a leader it elects nobody else for
   * `promiseMs` by its own clock; 0 if it does not promise that.
   */
  introduced(from: MemberId, promiseMs: number, saysThatItFollows: boolean): void;
  /** Best effort: watch `status()` for the outcome. Given up after one election timeout. */
  transferLeadership(to: MemberId): void;
  /**
   * `canPersist`: no write is in flight. `tellCommit` (true unless said): a commit index that rose
   * is told at once; false lets it wait for entries to go along with, for a moment that the caller
   * bounds. `now`: the time just before the call, once all members know how to keep a leader's
   * lease; without it there is none.
   */
  hasReady(canPersist: boolean, tellCommit?: boolean): boolean;
  ready(canPersist: boolean, tellCommit?: boolean, now?: ClockReading): Ready;
  /**
   * The write handed out last is durable. If it carried a snapshot, the state machine stands at
   * that snapshot from now on.
   */
  persisted(): void;
  /** Everything up to `index` is applied. */
  appliedTo(index: LogIndex): void;
  /** Drops the entries before `keepFrom`, which is at most one beyond the applied index. */
  compactTo(keepFrom: LogIndex): void;
  /** False for a leader that would drop some of so many bytes of forwarded proposals. */
  hasCapacityFor(bytes: number): boolean;
  /** Size of the entries in memory. */
  readonly logSizeBytes: number;
  /** The least index from which on the entries in memory take at most `bytesMax`. */
  firstWithin(bytesMax: number): LogIndex;
  /** Of those in memory: up to `bytesMax` of data but at least one, none beyond `through`. */
  entries(from: LogIndex, bytesMax: number, through: LogIndex): readonly Entry[];
  /**
   * Whether a snapshot at `index` that was stepped in is still to come in a `persist`. Once false
   * it stays so until another is stepped in: the state that came with it is of no use.
   */
  wantsSnapshot(index: LogIndex): boolean;
  /** The snapshot for `to` was delivered whole, or failed: resume probing. */
  reportSnapshot(to: MemberId, delivered: boolean): void;
  /**
   * Answers a snapshot request with entries that the core has dropped, and that begin at the
   * member's `next`. It asks again when the member has them.
   */
  supplyEntries(to: MemberId, slice: LogSlice): void;
  /** The link to `to` broke: replication falls back to probing. */
  reportUnreachable(to: MemberId): void;
  status(): RaftStatus;
  counters(): RaftCounters;
}
