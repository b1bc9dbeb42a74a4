// A command on data: what it is, and what it means. Every member executes a write on the same state
// and must come to the same, so `execute` is a pure function of its arguments.

import type { KeyRange } from "../../../state/mvcc/contract.ts";
import type { CollectionType, Database, KeySpace, Work } from "../../../state/keyspace/index.ts";
import type { Reply } from "../resp/reply.ts";
import type { ScriptSurroundings } from "./scripts/script-runner.ts";
import type { Deferring } from "./long-reads.ts";

/** As COMMAND tells them, and ACL categories follow from them. */
export type CommandFlag =
  "write" | "readonly" | "denyoom" | "fast" | "movablekeys" | "noscript" | "blocking";

export type CommandGroup =
  | "generic"
  | "string"
  | "bitmap"
  | "hash"
  | "list"
  | "set"
  | "sortedset"
  | "hyperloglog"
  | "geo"
  | "pubsub"
  | "scripting"
  | "stream";

/**
 * The classes of `notify-keyspace-events`: generic, string, list, set, hash, sorted set, stream,
 * expired, evicted, new key, key miss. Subscribers do not hear of "-": any key may have changed.
 * In place of a key, its event "swapdb" has the two databases.
 */
export type EventClass = "g" | "$" | "l" | "s" | "h" | "z" | "t" | "x" | "e" | "n" | "m" | "-";

export interface CommandContext {
  /** The selected database. */
  readonly database: Database;
  readonly databaseIndex: number;
  readonly keySpace: KeySpace;
  /**
   * Has the keys, elements and bytes that were used. A command that does more with them adds that.
   */
  readonly work: Work;
  /** By the clock of the state, as all stored times. Clients use Unix time (expiry/clock.ts). */
  readonly nowMs: number;
  /** From 0 to below 1; the same on every member. */
  readonly random: () => number;
  /** As streams/trimming.ts takes them. */
  readonly streamNodeEntries: number;
  readonly streamNodeBytes: number;
  /** That of the cluster in the log, and the newest one in reads. */
  readonly featureLevel: number;
  /** That of the cluster in reads too, for a reply that clients may take to another member. */
  readonly clusterLevel: number;
  /**
   * A key was changed: subscribers of keyspace events hear of it, and clients that wait for the
   * key. To be called once the command has succeeded, for each key and event as Redis does.
   */
  readonly notify: Notify;
  /** Whether a script has called the command. */
  readonly isInScript: boolean;
  /** Undefined where the reply must be made at once: in scripts, and in the log. */
  readonly deferring: Deferring | undefined;
  /** For scripts, whose commands belong to the same transaction. */
  readonly scripts: ScriptSurroundings;
}

/** `databaseIndex` is that of the selected database unless told. */
export type Notify = (
  eventClass: EventClass,
  event: string,
  key: Uint8Array,
  databaseIndex?: number,
) => void;

/** How a client waits when its command has found nothing. */
export interface Wait {
  /** Milliseconds; Infinity for no limit. */
  readonly timeoutMs: number;
  /** One of them must get something. */
  readonly keys: readonly Uint8Array[];
  /** What the keys must hold to end the wait. */
  readonly type: "list" | "zset" | "stream";
  /** How many elements the command takes at most; 1 unless told. */
  readonly wanted?: number;
  /**
   * For a command on a list that takes `wanted` elements or none. Its clients stand in a line for
   * that number, where they hold up nobody who would take fewer.
   */
  readonly isExact?: boolean;
  /**
   * For entries that are given to one consumer of a group: the group, one character for each byte
   * of its name. Its clients stand in a line of their own. Without it, every client gets all
   * entries of a stream.
   */
  readonly consumerGroup?: string | undefined;
  /** For a consumer that also takes pending entries: for how long they must have been idle. */
  readonly idleMsMin?: number | undefined;
  /** The arguments for another try on some of the keys. */
  readonly argsFor: (keys: readonly Uint8Array[]) => readonly Uint8Array[];
  /** Where arguments mean "from now on": commands that tell what is now, and the wait by that. */
  readonly fromNow?: {
    readonly questions: readonly (readonly [name: string, ...args: Uint8Array[]])[];
    readonly fixed: (replies: readonly Reply[]) => Wait;
  };
}

/** What a copy has of its original beside the rows, as `Collection` and `Database` tell it. */
export interface Copied {
  readonly deadlineMs: number;
  readonly dueMs: number;
  readonly counter: number;
}

/** What a command would store. */
export interface StoredResult {
  readonly target: Uint8Array;
  readonly targetIndex: number;
  readonly type: CollectionType;
  readonly event: readonly [EventClass, name: string];
  /**
   * As a read returns them, so they may be deferred. Members of a sorted set are followed by their
   * scores. Of a copy they are the keys and values of the rows of its collection.
   */
  readonly elements: Reply;
  readonly copied?: Copied;
}

export interface Command {
  /** In lower case. */
  readonly name: string;
  /** With the name; negative for "at least". */
  readonly arity: number;
  readonly group: CommandGroup;
  readonly flags: readonly CommandFlag[];
  /**
   * Where the keys stand: the first, the last (negative from the end) and the step, with the name
   * at 0. [0, 0, 0] for none. `keysOf` finds them where that cannot tell.
   */
  readonly keys: readonly [first: number, last: number, step: number];
  /** `args` as for `execute`. Must not throw for too few of them. */
  readonly keysOf?: (args: readonly Uint8Array[]) => readonly Uint8Array[];
  /** Versions below this level do not know it, and would stop at it in the log. */
  readonly featureLevel?: number;
  /** Their arities, by their names in upper case. */
  readonly subcommands?: Readonly<Record<string, number>>;
  /**
   * For a command with the flag "write" that changes something only with some options. Without them
   * it is executed as a read, and costs no entry of the log.
   */
  readonly writes?: (args: readonly Uint8Array[]) => boolean;
  /**
   * For a command with the flag "denyoom" that may also serve to make room: then it is executed at
   * the quota too.
   */
  readonly isTakenWhenFull?: (args: readonly Uint8Array[]) => boolean;
  /**
   * For a command that waits. `execute` never does: it answers null when it finds nothing, and the
   * client's member has it executed again when there may be something (blocking/turns.ts). Throws
   * ErrorReply.
   */
  readonly waits?: (args: readonly Uint8Array[]) => Wait | undefined;
  /**
   * What its caller needs the rights to, where that is not just its keys in the selected database.
   * Must not throw.
   */
  readonly rangesOf?: (databaseIndex: number, args: readonly Uint8Array[]) => readonly KeyRange[];
  /** Whether it reads keys that its arguments do not name. */
  readonly readsOthers?: (args: readonly Uint8Array[]) => boolean;
  /**
   * For a command that replaces a key by a collection: makes that in a read, to be stored in steps.
   * Undefined where it would store something else, or nothing. Throws as `execute` does.
   */
  readonly result?: (
    context: CommandContext,
    args: readonly Uint8Array[],
  ) => StoredResult | undefined;
  /**
   * `args` are without the name; their number fits the arity. Throws ErrorReply before it changes
   * anything, and WrongTypeError likewise. MissingRecords must pass through.
   */
  execute(context: CommandContext, args: readonly Uint8Array[]): Reply;
}
