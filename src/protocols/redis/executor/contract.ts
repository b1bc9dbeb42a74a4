// The commands that the executor takes, what it reports of them, and the interfaces of its parts.

import type { OnReplies } from "../../../admission/index.ts";
import type { Caller } from "../../../base/index.ts";
import type { ExpiringKeys } from "../../../state/keyspace/index.ts";
import type { RedisPlace } from "../../../wire/index.ts";
import type { Popped } from "../commands/blocking/attempts.ts";
import type { WaitQueueChanges } from "../commands/blocking/wait-queues.ts";
import type { KeyEvent, PlacedMessage } from "../commands/execution/execution.ts";
import type { MissedKey } from "../commands/execution/key-uses.ts";
import type { CalledCommands } from "../commands/scripts/called-commands.ts";
import type { WatchedKey } from "../commands/execution/watched-keys.ts";
import type { Pause } from "./pause.ts";
import type { ErrorReply, Reply } from "../resp/reply.ts";

export type SubscriptionKind = "channels" | "patterns" | "shardChannels";

/** The client that waits for a reply. */
export interface Requester {
  /** Called when a long read begins. Returns a test for whether the client has given up since. */
  watchAbandonment(): () => boolean;
  /** Its reply to INFO, for scripts. The sections are in upper case. */
  information(sections: readonly string[]): Promise<string>;
}

/** The subscribers of all members, for PUBLISH and PUBSUB in scripts. */
export interface Subscribers {
  names(kind: SubscriptionKind, pattern: Uint8Array): Uint8Array[];
  allCount(kind: SubscriptionKind, name: Uint8Array): number;
  allNameCount(kind: SubscriptionKind): number;
  distinctNameCount(kind: SubscriptionKind): number;
  allReceivers(message: Omit<Message, "text">): number;
  countInOrder(count: () => number): number | Promise<number>;
}

/** A request of an ACL user is checked on arrival, but the rules may change before it runs. */
export interface Checked {
  /** Returns the denial if the rules no longer permit it. */
  readonly recheck?: () => ErrorReply | undefined;
}

/** A command of `loggedCommands` whose arity has been checked. */
export interface DataCommand extends Checked {
  readonly databaseIndex: number;
  /** In lower case. */
  readonly name: string;
  /** Without the name. */
  readonly args: readonly Uint8Array[];
  /** The name as the client spelled it, for SLOWLOG. */
  readonly typedName?: Uint8Array;
  /** False after CLIENT NO-TOUCH. Has no effect in an entry of the log. */
  readonly touches?: boolean;
  readonly requester?: Requester;
  /** It puts back an element that was just popped, so it must not time out. */
  readonly isReturn?: boolean;
  /**
   * Set for an attempt of a blocking command: the client's ticket in the wait queues, 0 if it has
   * none yet. The reply is then a `AttemptReply` or an error.
   */
  readonly ticket?: number;
  /**
   * Set for the commands of a transaction within a pipeline, which run atomically. If one is
   * refused beforehand, the reply to each is an `AbortedTransaction`; otherwise see `abortOf`.
   */
  readonly inTransaction?: "first" | "further";
}

/** The position of one of this member's clients in a wait queue. */
export type WaitPosition = Omit<RedisPlace, "member">;

export type { WatchedKey };

export interface Message extends Checked {
  readonly channel: Uint8Array;
  readonly text: Uint8Array;
  /** Sent by SPUBLISH, whose channels are separate from those of PUBLISH. */
  readonly isSharded: boolean;
}

/** The effects of an applied entry of the log, whichever member proposed it. */
export interface Changes {
  readonly events: readonly KeyEvent[];
  readonly messages: readonly PlacedMessage[];
  /** The number of events after each command, if the entry had commands. */
  readonly eventEnds?: readonly number[];
  /** The commands that its scripts called. */
  readonly called?: CalledCommands | undefined;
  /** Changes of the wait queues of blocked clients. */
  readonly queueChanges?: WaitQueueChanges | undefined;
  readonly popped?: readonly Popped[] | undefined;
  /** As `KeySpace.discarded`. */
  readonly discarded?: readonly number[] | undefined;
  /** It stands for entries that this member has missed. */
  readonly isGap?: boolean;
}

/**
 * Called when the command at position `at` of a request has been executed. A write is the command
 * `index` of `changes`. A read has no `changes`: it saw all that the change feed has published so
 * far, and if it runs several times the last call counts. `called` has the calls of scripts, by
 * `index` in both cases.
 */
export type OnExecuted = (
  at: number,
  changes: Changes | undefined,
  index: number,
  called: CalledCommands | undefined,
) => void;

export interface CommandRunner {
  /**
   * The fast path of GET. Undefined for any other command, for one that is not permitted, and if
   * the value is not in memory or the member must catch up first: use `run` then.
   */
  replyAtOnce(command: DataCommand, caller?: Caller): Reply | undefined;
  /**
   * Executes a pipeline in order and returns a reply for each command. Consecutive writes share an
   * entry of the log. Synchronous if all are reads of data in memory. Rejects with QuorateError
   * when the outcome is unknown.
   *
   * With `readsMsMax` reads stop after that time or many megabytes, and return fewer replies than
   * commands, but at least one. `onReplies` gets the first replies of slow writes early.
   */
  run(
    caller: Caller,
    commands: readonly DataCommand[],
    onExecuted?: OnExecuted,
    readsMsMax?: number,
    onReplies?: OnReplies<Reply>,
  ): readonly Reply[] | Promise<readonly Reply[]>;
}

export interface TransactionRunner {
  /**
   * Reads the revisions of keys. `onRead` is called at the moment of reading, perhaps repeatedly.
   */
  watch(
    caller: Caller,
    databaseIndex: number,
    keys: readonly Uint8Array[],
    onRead?: () => void,
  ): Promise<readonly WatchedKey[]>;
  /**
   * Executes the commands atomically, and publishes `messages` with them, before those of scripts.
   * Does nothing and resolves with undefined if a watched key has changed. The caller knows from
   * the change feed that no missing key has been created so far; `areStillMissing` asks it again.
   * Rejects with an `AbortedTransaction` if the transaction is refused or rolled back.
   */
  exec(
    caller: Caller,
    commands: readonly DataCommand[],
    watched: readonly WatchedKey[],
    onExecuted?: OnExecuted,
    messages?: readonly Message[],
    areStillMissing?: () => boolean,
  ): Promise<readonly Reply[] | undefined>;
}

export interface ChangeFeed {
  /**
   * Publishes all changes in the order of the log. `isLate` marks a proposal of this member that
   * had already timed out. Returns the function that unsubscribes.
   */
  subscribe(listener: (changes: Changes, isLate?: boolean) => void): () => void;
}

export interface KeyspaceInfo {
  /** For MEMORY USAGE. Does not touch the key. */
  usage(
    caller: Caller,
    databaseIndex: number,
    key: Uint8Array,
    samples: number,
  ): Promise<number | null>;
  /** For INFO, by database. */
  expiringKeys(caller: Caller): Promise<ReadonlyMap<number, ExpiringKeys>>;
}

/** The keyspace hits and misses of this member's clients. */
export interface Lookups {
  hits: number;
  misses: number;
  onMissed?: (keys: readonly MissedKey[]) => void;
}

/** Proposes changes of the replicated wait queues. */
export interface WaitQueueLog {
  /** Identifies this run of the member in the queues. */
  readonly memberStart: string;
  /** Removes clients of this member. If that is lost, other members will `skip` them. */
  leave(positions: readonly WaitPosition[]): void;
  /** Skips the first client of a queue, which does not take its element: its member may be down. */
  skip(position: RedisPlace): void;
}

/** May be changed at any time. */
export interface ExecutorOptions {
  /** Approximate trimming removes the entries of a stream in groups of this many. */
  streamNodeEntries: number;
  /** And of at most this many bytes; 0 for no limit. */
  streamNodeBytes: number;
  /** Writes are refused unless the cluster has this many other members. */
  followersMin: number;
  /** A read of more keys or elements runs in chunks. */
  elementsAtOnceMax: number;
}

/** The parts of the executor. A user takes the ones that it needs. */
export interface Executor {
  readonly commands: CommandRunner;
  readonly transactions: TransactionRunner;
  readonly changes: ChangeFeed;
  readonly keyspace: KeyspaceInfo;
  readonly lookups: Lookups;
  readonly waitQueues: WaitQueueLog;
  readonly pause: Pause;
  readonly options: ExecutorOptions;
  /** Scripts see no subscribers until these are set. */
  readonly scriptQueries: { subscribers: Subscribers };
}
