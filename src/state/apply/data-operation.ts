// Executes an operation on the data store so that a fault in its code does not take members down.
//
// Every member executes a committed entry, and again at each start. So an unexpected error is a
// result like others: what threw it has changed nothing, and the client gets an internal error. All
// members come to the same, since they execute the same code on the same state. An error that may
// be local to this member still stops it: damage, a lack of memory, or anything that the store
// itself has thrown.
//
// An operation may have independent parts. If one fails, the transaction is rolled back whole, and
// the operation is executed again without this part. Where they take long, the operation may leave
// the rest to further transactions, and yield between them.

import { newestFeatureLevel, ReadError, StacklessError, StorageError } from "../../base/index.ts";
import type { DataStore } from "../records/contract.ts";
import { MissingRecords } from "../paging/index.ts";
import { Abort, TooMuchWork } from "../keyspace/index.ts";
import type { CommitSink } from "./command.ts";
import { GuardedTransaction, usualRecordsMax } from "./guarded-transaction.ts";
import type { Operation, DataTransaction, Failure, OperationParts } from "./operation.ts";

/** Parts that may fail. Each costs another execution, so with one more everything fails. */
const failedPartsMax = 8;

/** Tells what an operation has thrown from what its transaction throws. */
class OperationFailure {
  readonly error: unknown;

  constructor(error: unknown) {
    this.error = error;
  }
}

/** Carries the value of an operation out of a transaction that must not commit. */
class RolledBack<Value> extends StacklessError {
  readonly value: Value;

  constructor(value: Value) {
    super("rolled back");
    this.value = value;
  }
}

class Parts implements OperationParts {
  readonly first: number;
  /** Where another transaction is to begin. */
  next: number | undefined;
  readonly #guard: GuardedTransaction;
  readonly #failures: ReadonlyMap<number, Failure>;
  #count = 0;
  /** The part that is executed; undefined outside of all. */
  current: number | undefined;
  isRolledBack = false;

  constructor(guard: GuardedTransaction, failures: ReadonlyMap<number, Failure>, first: number) {
    this.#guard = guard;
    this.#failures = failures;
    this.first = first;
  }

  get isLong(): boolean {
    return this.#guard.isLong;
  }

  get isVeryLong(): boolean {
    return this.#guard.isVeryLong;
  }

  leave(next: number): void {
    this.next = next;
  }

  begin(isBrief = false): Failure | undefined {
    const hasTime = this.#guard.beginPart(isBrief);
    this.current = this.#count++;
    return hasTime ? this.#failures.get(this.current) : "postponed";
  }

  extend(): boolean {
    return this.#guard.beginPart();
  }

  end(): void {
    this.#guard.beginPart();
    this.current = undefined;
  }

  rollBack(): void {
    this.isRolledBack = true;
  }
}

/** Whether the error may be local to this member. */
export function isOfThisMember(error: unknown): boolean {
  return (
    error instanceof MissingRecords ||
    error instanceof StorageError ||
    // Stored records are all that an operation reads by bytes.
    error instanceof ReadError ||
    // So V8 words a lack of memory, also of WebAssembly, and calls that are nested too deep.
    (error instanceof RangeError && /allocation|memory|call stack/i.test(error.message))
  );
}

function failureOf(error: unknown): Failure {
  if (error instanceof Abort) {
    return error;
  }
  return error instanceof TooMuchWork ? "tooLarge" : "fault";
}

const noFailures: ReadonlyMap<number, Failure> = new Map();

interface Transacted<Value> {
  readonly value: Value;
  /** The first part that was left to another transaction; undefined when none was. */
  readonly next: number | undefined;
}

/**
 * Executes `body` as one transaction, and returns what it does, or `failed` when nothing was done.
 * `sink` is told of each unexpected error. `first` is the part to begin with.
 */
export function transactInParts<Value>(
  data: Pick<DataStore, "transact">,
  recordsMax: number,
  body: (transaction: DataTransaction, parts: OperationParts) => Value,
  failed: (failure: Failure) => Value,
  sink: Pick<CommitSink, "fault" | "onWork">,
  first = 0,
): Transacted<Value> {
  let failures = noFailures;
  const faults: unknown[] = [];
  for (;;) {
    let parts: Parts | undefined;
    const run = (transaction: DataTransaction): Value => {
      const guard = new GuardedTransaction(transaction, recordsMax, sink.onWork);
      parts = new Parts(guard, failures, first);
      let value: Value;
      try {
        value = body(guard, parts);
        guard.throwIfFailed();
      } catch (error) {
        const first = guard.thrown ?? error;
        throw first === guard.thrown || isOfThisMember(first) ? first : new OperationFailure(first);
      }
      if (parts.isRolledBack) {
        throw new RolledBack(value);
      }
      return value;
    };
    try {
      const value = data.transact(run);
      faults.forEach((fault) => sink.fault(fault));
      return { value, next: parts?.next };
    } catch (thrown) {
      if (thrown instanceof RolledBack) {
        return { value: thrown.value as Value, next: undefined };
      }
      if (!(thrown instanceof OperationFailure)) {
        throw thrown;
      }
      const failure = failureOf(thrown.error);
      if (failure === "fault") {
        faults.push(thrown.error);
      }
      const part = parts?.current;
      if (part === undefined || failures.has(part) || failures.size === failedPartsMax) {
        faults.forEach((fault) => sink.fault(fault));
        return { value: failed(failure), next: undefined };
      }
      failures = new Map([...failures, [part, failure]]);
    }
  }
}

export function recordsMaxOf(operation: Operation, featureLevel: number): number {
  return operation.recordsMaxAt?.(featureLevel) ?? usualRecordsMax;
}

/** Executes it on a transaction that writes nothing. */
export function tryOnData(
  operation: Operation,
  dryRun: DataTransaction,
  request: unknown,
  first = 0,
): void {
  const guard = new GuardedTransaction(dryRun, recordsMaxOf(operation, newestFeatureLevel));
  const parts = new Parts(guard, noFailures, first);
  operation.execute(guard, request, parts, { featureLevel: newestFeatureLevel, clockAgeMs: 0 });
}
