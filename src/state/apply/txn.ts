// Transactions, in etcd's three steps: choose the branches, check them, run them.
//
// All comparisons and checks see the state before the transaction, also those of nested
// transactions. If a check fails, nothing is written. Only the ranges and puts that run afterwards
// see earlier writes of the same transaction.

import { assert, AssertionError, release02Level, emptyBytes, toLeaseId } from "../../base/index.ts";
import type { ErrorCode, LeaseId, Revision, Steps } from "../../base/index.ts";
import type {
  Deletion,
  Store,
  StoredKeyValue,
  StoreReader,
  Transacted,
  WriteTransaction,
} from "../mvcc/contract.ts";
import { KeyValue, TxnRequest } from "../../wire/index.ts";
import type { PutRequest, RangeRequest, RequestOp } from "../../wire/index.ts";
import type { CallerPermissions } from "./caller-permissions.ts";
import type {
  CommitSink,
  DeleteRangeResult,
  ErrorResult,
  PutResult,
  RangeOpResult,
  TxnOpResult,
  TxnResult,
} from "./command.ts";
import type { ReplicatedParts } from "./definition.ts";
import { checkTxnRevision } from "./range.ts";
import { TxnReads } from "./txn-reads.ts";

/** Which branch of a txn runs, and of those inside it. */
interface Path {
  readonly succeeded: boolean;
  readonly operations: readonly RequestOp[];
  /** Index-aligned with `operations`; set where the operation is a txn. */
  readonly nested: readonly (Path | undefined)[];
}

export interface LeaseLookup {
  has(id: LeaseId): boolean;
}

const noLeases: LeaseLookup = { has: () => false };

/** Thrown to abort a txn. */
class Refusal extends Error {
  readonly code: ErrorCode;

  constructor(code: ErrorCode) {
    super(code);
    this.code = code;
  }
}

function refuse(code: ErrorCode): ErrorResult {
  return { kind: "error", code };
}

/** Throws a refusal if they are used up. */
function further(reads: TxnReads): TxnReads {
  if (reads.areUsedUp) {
    throw new Refusal("tooManyOps");
  }
  return reads;
}

function choose(reader: StoreReader, reads: TxnReads, request: TxnRequest): Path {
  const succeeded = request.compare.every((compare) => further(reads).holds(reader, compare));
  const operations = succeeded ? request.success : request.failure;
  const nested = operations.map(({ request: operation }) =>
    operation?.kind === "requestTxn" ? choose(reader, reads, operation.value) : undefined,
  );
  return { succeeded, operations, nested };
}

function check(reader: StoreReader, leases: LeaseLookup, path: Path): ErrorCode | undefined {
  for (const [i, { request: operation }] of path.operations.entries()) {
    const code = checkOperation(reader, leases, operation, path.nested[i]);
    if (code !== undefined) {
      return code;
    }
  }
  return undefined;
}

function checkOperation(
  reader: StoreReader,
  leases: LeaseLookup,
  operation: RequestOp["request"],
  nested: Path | undefined,
): ErrorCode | undefined {
  switch (operation?.kind) {
    case "requestRange":
      return checkTxnRevision(reader, operation.value.revision);
    case "requestPut":
      return checkPut(reader, leases, operation.value);
    case "requestTxn":
      return nested && check(reader, leases, nested);
    case "requestDeleteRange":
      return undefined;
    default:
      // The front end refuses an empty operation with the same words.
      return "keyNotFound";
  }
}

/** The lease must exist, and the key too if it is to keep its value or lease. */
export function checkPut(
  reader: StoreReader,
  leases: LeaseLookup,
  request: PutRequest,
): ErrorCode | undefined {
  if (request.lease !== 0n && !leases.has(toLeaseId(request.lease))) {
    return "leaseNotFound";
  }
  const keeps = request.ignoreValue || request.ignoreLease;
  return keeps && reader.meta(request.key) === undefined ? "keyNotFound" : undefined;
}

/** Whether either branch puts something, at any depth. */
export function txnPuts({ success, failure }: TxnRequest): boolean {
  const puts = ({ request: operation }: RequestOp): boolean =>
    operation?.kind === "requestPut" ||
    (operation?.kind === "requestTxn" && txnPuts(operation.value));
  return success.some(puts) || failure.some(puts);
}

function writes(path: Path): boolean {
  return path.operations.some(({ request: operation }, i) => {
    const nested = path.nested[i];
    return nested === undefined ? operation?.kind !== "requestRange" : writes(nested);
  });
}

/** Of several keys, maybe of very many. */
function deletesRange(operation: RequestOp["request"]): boolean {
  return operation?.kind === "requestDeleteRange" && operation.value.rangeEnd.length > 0;
}

function deletesRanges(path: Path): boolean {
  return path.operations.some(({ request: operation }, i) => {
    const nested = path.nested[i];
    return nested === undefined ? deletesRange(operation) : deletesRanges(nested);
  });
}

/** Runs the operations of a path and keeps the revision that each reply shows. */
class Run {
  readonly #reader: StoreReader;
  readonly #transaction: WriteTransaction | undefined;
  readonly #reads: TxnReads;
  readonly #before: number;
  #changed = false;

  constructor(
    reader: StoreReader,
    reads: TxnReads,
    transaction: WriteTransaction | undefined,
    before: Revision,
  ) {
    this.#reads = reads;
    this.#reader = transaction ?? reader;
    this.#transaction = transaction;
    this.#before = before;
  }

  /** The revision that the next read shows: one up as soon as something was changed. */
  get revision(): Revision {
    return (this.#changed ? this.#before + 1 : this.#before) as Revision;
  }

  /** For a path that deletes no ranges. */
  operations(path: Path): TxnOpResult[] {
    return path.operations.map(({ request: operation }, i) => {
      const nested = path.nested[i];
      return nested === undefined
        ? this.#operation(operation)
        : {
            kind: "txn",
            revision: 0,
            succeeded: nested.succeeded,
            responses: this.operations(nested),
          };
    });
  }

  /** For any path. */
  *steps(path: Path): Steps<TxnOpResult[]> {
    const results: TxnOpResult[] = [];
    for (const [i, { request: operation }] of path.operations.entries()) {
      const nested = path.nested[i];
      if (nested !== undefined) {
        const responses = yield* this.steps(nested);
        results.push({ kind: "txn", revision: 0, succeeded: nested.succeeded, responses });
      } else if (operation?.kind === "requestDeleteRange") {
        const { key, rangeEnd, prevKv } = operation.value;
        results.push(this.#deletion(yield* this.#writer().deleteRange({ key, rangeEnd }, prevKv)));
      } else {
        results.push(this.#operation(operation));
      }
    }
    return results;
  }

  #operation(operation: RequestOp["request"]): TxnOpResult {
    switch (operation?.kind) {
      case "requestRange":
        return this.#range(operation.value);
      case "requestPut": {
        const result = putIn(this.#writer(), operation.value, (this.#before + 1) as Revision);
        this.#changed = true;
        return result;
      }
      case "requestDeleteRange": {
        const { key, prevKv } = operation.value;
        return this.#deletion(this.#writer().delete(key, prevKv));
      }
      default:
        throw new AssertionError("an empty operation passed the check");
    }
  }

  #deletion({ deleted, previous }: Deletion): DeleteRangeResult {
    this.#changed ||= deleted > 0;
    return { kind: "deleteRange", revision: this.revision, deleted, previous };
  }

  #range(request: RangeRequest): RangeOpResult {
    const { revision } = this;
    return { kind: "range", revision, range: further(this.#reads).range(this.#reader, request) };
  }

  #writer(): WriteTransaction {
    assert(this.#transaction !== undefined, "a write in a read-only txn");
    return this.#transaction;
  }
}

/**
 * One put in an open transaction, whose revision will be `revision`. Throws a refusal when the key
 * is gone that it wants to keep something of, which the checks leave possible only where an
 * earlier operation of the same txn deleted it.
 */
function putIn(transaction: WriteTransaction, request: PutRequest, revision: Revision): PutResult {
  let previous: StoredKeyValue | undefined;
  let value = request.value;
  let lease = toLeaseId(request.lease);
  if (request.ignoreValue || request.prevKv) {
    previous = transaction.get(request.key);
  }
  if (request.ignoreValue) {
    value = previous === undefined ? emptyBytes : KeyValue.decode(previous.message).value;
  }
  if (request.ignoreLease) {
    lease = transaction.meta(request.key)?.lease ?? lease;
  }
  const replaced = transaction.put(request.key, value, lease);
  if (replaced === undefined && (request.ignoreValue || request.ignoreLease)) {
    throw new Refusal("keyNotFound");
  }
  return { kind: "put", revision, previous: request.prevKv ? previous : undefined };
}

function putAlone(transaction: WriteTransaction, request: PutRequest): PutResult {
  return putIn(transaction, request, (transaction.revision + 1) as Revision);
}

/** Passes the commit of a transaction to the sink, and returns its value. */
export function committed<T>({ value, commit }: Transacted<T>, commits: CommitSink): T {
  if (commit !== undefined) {
    commits.push(commit);
  }
  return value;
}

/** A Put of its own. */
export function executePut(
  { store, lessor }: ReplicatedParts,
  request: PutRequest,
  commits: CommitSink,
): PutResult | ErrorResult {
  const code = checkPut(store, lessor, request);
  if (code !== undefined) {
    return refuse(code);
  }
  return committed(store.transact(putAlone, request), commits);
}

/** A Txn from the log; in steps when it deletes ranges. */
export function executeTxn(
  { store, lessor, features }: ReplicatedParts,
  request: TxnRequest,
  commits: CommitSink,
): TxnResult | ErrorResult | Steps<TxnResult | ErrorResult> {
  const reads = new TxnReads(features.value >= release02Level);
  try {
    const path = choose(store, reads, request);
    const code = check(store, lessor, path);
    if (code !== undefined) {
      return refuse(code);
    }
    if (!writes(path)) {
      return runReads(store, reads, path);
    }
    return (deletesRanges(path) ? runInSteps : runAtOnce)(store, reads, path, commits);
  } catch (error) {
    return refusalOf(error);
  }
}

function runAtOnce(store: Store, reads: TxnReads, path: Path, commits: CommitSink): TxnResult {
  const before = store.revision;
  const transacted = store.transact((transaction) => {
    const run = new Run(store, reads, transaction, before);
    return resultOf(run, path, run.operations(path));
  });
  return committed(transacted, commits);
}

function* runInSteps(
  store: Store,
  reads: TxnReads,
  path: Path,
  commits: CommitSink,
): Steps<TxnResult | ErrorResult> {
  const before = store.revision;
  try {
    const transacted = yield* store.transactInSteps((transaction) =>
      resultInSteps(new Run(store, reads, transaction, before), path),
    );
    return committed(transacted, commits);
  } catch (error) {
    return refusalOf(error);
  }
}

function* resultInSteps(run: Run, path: Path): Steps<TxnResult> {
  return resultOf(run, path, yield* run.steps(path));
}

function resultOf(run: Run, { succeeded }: Path, responses: readonly TxnOpResult[]): TxnResult {
  return { kind: "txn", revision: run.revision, succeeded, responses };
}

function refusalOf(error: unknown): ErrorResult {
  if (error instanceof Refusal) {
    return refuse(error.code);
  }
  throw error;
}

function runReads(reader: StoreReader, reads: TxnReads, path: Path): TxnResult {
  const run = new Run(reader, reads, undefined, reader.revision);
  return resultOf(run, path, run.operations(path));
}

/**
 * A TxnRequest whose operations are all ranges, on the applied state; for txns that need not go
 * through the log. `permissions` are looked at first, where authentication is on. Throws
 * DecodeError, and MissingRecords as the store does.
 */
export function readTxn(
  reader: StoreReader,
  encoded: Uint8Array,
  permissions?: CallerPermissions,
): TxnResult | ErrorResult {
  const request = TxnRequest.decode(encoded);
  const refusal = permissions?.txn(request);
  if (refusal !== undefined) {
    return refuse(refusal);
  }
  const reads = new TxnReads();
  try {
    const path = choose(reader, reads, request);
    const code = check(reader, noLeases, path);
    return code === undefined ? runReads(reader, reads, path) : refuse(code);
  } catch (error) {
    return refusalOf(error);
  }
}
