// What connections need of the member behind them.

import type { Caller } from "../../../base/index.ts";
import type { OnReplies } from "../../../admission/index.ts";
import type { ExpiringKeys } from "../../../state/keyspace/index.ts";
import type { RedisPlace } from "../../../wire/index.ts";
import type { CalledCommands } from "../commands/scripts/called-commands.ts";
import type { KeyEvent, PlacedMessage } from "../commands/execution.ts";
import type { MissedKey } from "../commands/key-uses.ts";
import type { Popped } from "../commands/blocking/turns.ts";
import type { LineNews } from "../commands/blocking/waiting-lines.ts";
import type { WatchedKey } from "../commands/watching.ts";
import type { Pause } from "../connection/pause.ts";
import type { SubscriptionKind } from "../pubsub/subscription-kinds.ts";
import type { ErrorReply, Reply } from "../resp/reply.ts";

/** Who waits for a reply. */
export interface Requester {
  /** Called when a long read begins. Returns whether the client has given up since. */
  watchAbandonment(): () => boolean;
  /** What INFO would answer it. The sections are in upper case. */
  information(sections: readonly string[]): Promise<string>;
}

/** Of all members, as `Subscriptions` tells them. */
export interface Subscribers {
  names(kind: SubscriptionKind, pattern: Uint8Array): Uint8Array[];
  allCount(kind: SubscriptionKind, name: Uint8Array): number;
  allNameCount(kind: SubscriptionKind): number;
  distinctNameCount(kind: SubscriptionKind): number;
  allReceivers(message: Omit<Message, "text">): number;
  countInTurn(count: () => number): number | Promise<number>;
}

/** What a user of ACL SETUSER has sent was checked when it came, but its rules may change. */
export interface Checked {
  /** Why they do not permit it any more. */
  readonly recheck?: () => ErrorReply | undefined;
}

/** A command of `loggedCommands` whose number of arguments has been checked. */
export interface DataCommand extends Checked {
  readonly databaseIndex: number;
  /** In lower case. */
  readonly name: string;
  /** Without the name. */
  readonly args: readonly Uint8Array[];
  /** As the client wrote it, for SLOWLOG. */
  readonly typedName?: Uint8Array;
  /** False if keys shall not count as used. Has no effect in an entry of the log. */
  readonly touches?: boolean;
  readonly requester?: Requester;
  /** It puts back what was just popped. A timeout would lose that. */
  readonly isReturn?: boolean;
  /**
   * For a client that waits if it finds nothing: its ticket, 0 for none yet. The reply is a
   * `TurnReply` then, or an error.
   */
  readonly ticket?: number;
  /**
   * For the commands of a transaction within a pipeline, which are executed in one step. If one is
   * refused beforehand, the reply to each is an `AbortedTransaction`; otherwise see `abortOf`.
   */
  readonly inTransaction?: "first" | "further";
}

/** Where a client of this member stands in a line. */
export type Place = Omit<RedisPlace, "member">;

export type { WatchedKey };

export interface Message extends Checked {
  readonly channel: Uint8Array;
  readonly text: Uint8Array;
  /** Sent by SPUBLISH, whose channels are others than those of PUBLISH. */
  readonly isSharded: boolean;
}

/** What a command has done, on whatever member it came in; in the order of the log. */
export interface Happened {
  readonly events: readonly KeyEvent[];
  readonly messages: readonly PlacedMessage[];
  /** How many of the events there were after each command, if commands were executed. */
  readonly eventEnds?: readonly number[];
  /** What scripts among them have called. */
  readonly called?: CalledCommands | undefined;
  /** What has changed for clients that wait. */
  readonly lines?: LineNews | undefined;
  readonly popped?: readonly Popped[] | undefined;
  /** As `KeySpace.discarded`. */
  readonly discarded?: readonly number[] | undefined;
  /** It stands for commands that this member cannot tell of. */
  readonly isGap?: boolean;
}

/**
 * Called for each command of a request, `at` being its place there, when it has been executed: as
 * the command `index` of `happened`, or as a read of what all that was told so far has left. For a
 * read it may be called several times, the last one counts. `called` is what scripts have called,
 * and knows the command by `index` in both cases.
 */
export type OnExecuted = (
  at: number,
  happened: Happened | undefined,
  index: number,
  called: CalledCommands | undefined,
) => void;

/** What reads have looked up. */
export interface Lookups {
  /** Keys that exist, and keys that do not. */
  hits: number;
  misses: number;
}

/** Hears of the keys that clients of this member have looked for in vain. */
export type OnMissed = (keys: readonly MissedKey[]) => void;

export interface DataAccess {
  /** Since the start, or since somebody has set them back. */
  readonly lookups: Lookups;
  /** Names this start of the member in the lines of clients that wait. */
  readonly memberStart: string;
  /** How many entries of a stream are trimmed together where that need not be exact. */
  streamNodeEntries: number;
  /** And how many bytes at most; 0 for any number. */
  streamNodeBytes: number;
  /** Writes are refused unless the cluster has so many other members. */
  followersMin: number;
  /** No write is executed while it lasts. */
  readonly pause: Pause;
  /** Scripts are told of these from now on. */
  useSubscribers?(subscribers: Subscribers): void;
  /** There is one listener. */
  followMisses?(listener: OnMissed): void;
  /**
   * The reply to the commonest of reads, GET. Undefined for another command, for one that is not
   * permitted, and where something must be looked up elsewhere: `run` tells then.
   */
  replyAtOnce(command: DataCommand, caller?: Caller): Reply | undefined;
  /**
   * Executes commands in order and gives a reply for each. They may be many (a pipeline): writes
   * that follow each other become one entry of the log. At once when all are reads of what is in
   * memory. Rejects with QuorateError when the outcome is not known.
   *
   * With `readsMsMax` reads end after that time or many megabytes, with fewer replies than commands,
   * but one at least. Of writes that take long, `onReplies` is told of the first replies before.
   */
  run(
    caller: Caller,
    commands: readonly DataCommand[],
    onExecuted?: OnExecuted,
    readsMsMax?: number,
    onReplies?: OnReplies<Reply>,
  ): readonly Reply[] | Promise<readonly Reply[]>;
  /**
   * All in one step; undefined, and nothing is done, when a watched key has changed. Of keys that
   * were missing the caller knows that none was made up to what was told last (`follow`), and
   * `areStillMissing` tells that later.
   * `messages` are published in that step, before those of scripts. Rejects with an
   * `AbortedTransaction` when it is refused or taken back.
   */
  transact(
    caller: Caller,
    commands: readonly DataCommand[],
    watched: readonly WatchedKey[],
    onExecuted?: OnExecuted,
    messages?: readonly Message[],
    areStillMissing?: () => boolean,
  ): Promise<readonly Reply[] | undefined>;
  /** `onLook` is called at the moment of which the result tells, and perhaps before. */
  watch(
    caller: Caller,
    databaseIndex: number,
    keys: readonly Uint8Array[],
    onLook?: () => void,
  ): Promise<readonly WatchedKey[]>;
  /** As `usageOf` tells it. The key does not count as used. */
  usage(
    caller: Caller,
    databaseIndex: number,
    key: Uint8Array,
    samples: number,
  ): Promise<number | null>;
  expiringKeys(caller: Caller): Promise<ReadonlyMap<number, ExpiringKeys>>;
  /** Clients of this member wait no longer. If that gets lost, others will `pass` them. */
  leave(places: readonly Place[]): void;
  /** The first client of a line does not take what is there, as if its member were gone. */
  pass(place: RedisPlace): void;
  /** Sends a message to the subscribers on all members. */
  publish(caller: Caller, message: Message): Promise<void>;
  /** `isLate` for commands of this member that it has given up on. Returns what ends it. */
  follow(listener: (happened: Happened, isLate?: boolean) => void): () => void;
}
