// Operations: commands that a protocol other than etcd's defines beside its own code. They are
// registered when the state is opened (`StateOptions`), the same ones on every member. In the log
// one kind of command carries all of them, each under its number.

import type { Refusal } from "../auth/index.ts";
import type { WriteTransaction } from "../mvcc/contract.ts";
import type { Abort, DataReader, DataWriter } from "../keyspace/index.ts";
import type { AlarmKind } from "./command.ts";

/** What an operation may do: all but the deletions that pause on their way. */
export type OperationTransaction = Omit<WriteTransaction, "deleteLeaseKeys" | "deleteRange">;

/** Answers for one caller: undefined for yes, else why not. */
export interface Rights {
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

/**
 * All methods are pure functions of their arguments: every member executes them on the same state
 * and must come to the same.
 */
interface OperationBase<Request> {
  /** Its number in the log, 1 or above; never given to another operation. */
  readonly number: number;
  /** Names it in metrics and in the log of slow commands. */
  readonly name: string;
  readonly request: {
    encode(request: Request): Uint8Array;
    /** Throws DecodeError, and nothing else, for bytes that are no such request. */
    decode(bytes: Uint8Array): Request;
  };
  /** Whether it is refused while any member has raised `alarm`. */
  stoppedBy(alarm: AlarmKind, request: Request): boolean;
  /** The first permission that the caller lacks; not asked while authentication is off. */
  rights(caller: Rights, request: Request): Refusal;
}

/** An operation on etcd's keys. */
export interface Operation<Request, Value> extends OperationBase<Request> {
  readonly isOnData?: false;
  /**
   * Executes it in an open transaction, in which others may have run before and may run after.
   * So it makes all its checks before its first write; what it refuses then is part of `Value`.
   *
   * Reads may throw MissingRecords: let it pass, the operation is executed again when the records
   * are loaded. To load them at once, the operation first makes a dry run on a transaction that
   * writes nothing, and in which keys that are not in memory do not exist.
   */
  execute(transaction: OperationTransaction, request: Request): Value;
}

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
  /** It is so much later than the clock of the store tells. */
  readonly clockAgeMs: number;
  /** As in `RevisionBumps`; 0 if it is left out. */
  readonly casOffset?: number;
  /** The operation does what it did in the versions that know no higher one. */
  readonly featureLevel: number;
  /** Of the caller, for keys that the request does not name. Undefined without authentication. */
  readonly rights?: Rights | undefined;
}

/** An operation on the data store, which etcd's clients do not see. */
export interface DataOperation<Request, Value> extends OperationBase<Request> {
  readonly isOnData: true;
  /**
   * As that of `Operation`. After an unexpected error, the operation is executed again without the
   * part that has thrown it, or has failed as a whole (data-operation.ts).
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

export type AnyOperation<Request = unknown, Value = unknown> =
  Operation<Request, Value> | DataOperation<Request, Value>;
