// Operations: the commands on the data store that Redis and Memcached define beside their own code.
// They are registered when the state is opened (`StateOptions`), the same ones on every member. In
// the log one kind of command carries all of them, each under its number.

import type { Refusal } from "../auth/index.ts";
import type { Abort, DataReader, DataWriter } from "../keyspace/index.ts";
import type { AlarmKind } from "./command.ts";

/** Answers for one caller: undefined for yes, else why not. */
export interface PermissionChecker {
  /** `rangeEnd` is empty for the single key, as in `KeyRange`. */
  read(key: Uint8Array, rangeEnd: Uint8Array): Refusal;
  write(key: Uint8Array, rangeEnd: Uint8Array): Refusal;
  /** Whether the caller is a known user. */
  login(): Refusal;
  /** Whether the caller holds the root role. */
  root(): Refusal;
}

/** What an operation may do on the data store. */
export type DataTransaction = DataReader & DataWriter;

/** Why a part of an operation, or all of it, is not executed; the same on every member. */
export type Failure =
  /** Its code has thrown an unexpected error. */
  | "fault"
  /** It would read or write more records than a step may (guarded-transaction.ts). */
  | "tooLarge"
  /** The parts before it have read and written as much as one step may. */
  | "postponed"
  /** It has given up by itself. */
  | Abort;

/** For operations of independent parts: one that fails is left out. */
export interface OperationParts {
  /** Where to begin: those before it were executed already, in transactions of their own. */
  readonly first: number;
  /** Whether the parts of this transaction have done so much that it should yield. */
  readonly isLong: boolean;
  /** Whether it is so much that other entries of the log should come before the next part. */
  readonly isVeryLong: boolean;
  /**
   * The parts from `next` on are executed in another transaction, in the next tick of the event
   * loop.
   */
  leave(next: number): void;
  /**
   * Begins the next part; undefined unless it is to be left out. After one that is postponed all
   * are. One that `isBrief` is too much work as soon as it would be very long.
   */
  begin(isBrief?: boolean): Failure | undefined;
  /**
   * What follows has the bound of a part anew, but stands or falls with the current one. Returns
   * whether the work so far has left time for more.
   */
  extend(): boolean;
  /** What follows concerns all parts. */
  end(): void;
  /** Nothing that this transaction has written stays, and no further part is executed. */
  rollBack(): void;
}

/** What an operation on the data store needs to know beside its request. */
export interface OperationContext {
  /** It is this much later than the clock of the store tells. */
  readonly clockAgeMs: number;
  /** As in `RevisionBumps`; 0 if it is left out. */
  readonly casOffset?: number;
  /** The operation does what it did in the versions that know no higher one. */
  readonly featureLevel: number;
  /** Of the caller; empty without authentication. */
  readonly user?: string;
  /** Of the caller, for keys that the request does not name. Undefined without authentication. */
  readonly permissions?: PermissionChecker | undefined;
}

/**
 * All methods are pure functions of their arguments: every member executes them on the same state
 * and must come to the same.
 */
export interface Operation<Request = unknown, Value = unknown> {
  /** Its number in the log, 1 or above; never given to another operation. */
  readonly number: number;
  /** Names it in metrics and in the log of slow commands. */
  readonly name: string;
  /** Of an encoded request, where its protocol has limits of its own; else as configured. */
  readonly sizeBytesMax?: number;
  /** Records that one of its parts may read, where a change counts twice. */
  recordsMaxAt?(featureLevel: number): number;
  readonly request: {
    encode(request: Request): Uint8Array;
    /** Throws DecodeError, and nothing else, for bytes that are no such request. */
    decode(bytes: Uint8Array): Request;
  };
  /** Whether it is refused while any member has raised `alarm`. */
  stoppedBy(alarm: AlarmKind, request: Request): boolean;
  /** The first permission that the caller lacks; not asked while authentication is off. */
  authorize(caller: PermissionChecker, request: Request): Refusal;
  /**
   * Executes it in an open transaction. After an unexpected error it is executed again without the
   * part that threw, or fails as a whole (data-operation.ts).
   *
   * Reads may throw MissingRecords: let it pass, the operation is executed again when the records
   * are loaded. To load them in one go, it first gets a dry run on a transaction that writes
   * nothing, and in which keys that are not in memory do not exist.
   */
  execute(
    transaction: DataTransaction,
    request: Request,
    parts: OperationParts,
    context: OperationContext,
  ): Value;
  /** The value when nothing was done, for the parts from `first` on. */
  failed(request: Request, failure: Failure, first: number): Value;
}
