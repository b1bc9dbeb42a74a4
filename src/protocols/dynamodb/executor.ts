// Reads tables and proposes changes to them, through admission. Everything that serves tables goes
// through here: the API, PartiQL, the dashboard and the simulator's clients.

import {
  type AdmissionRules,
  OperationAdmission,
  permissionsOf,
  ReauthorizedWrites,
  succeeded,
  WriteBatcher,
} from "../../admission/index.ts";
import {
  type Caller,
  type Clock,
  type ErrorCode,
  QuorateError,
  release03Level,
} from "../../base/index.ts";
import type { LargeReplies } from "../../net/listener/index.ts";
import type { NodeHandle, Operation, PermissionChecker } from "../../node/handle.ts";
import type { DataReader } from "../../state/keyspace/index.ts";
import type { PinnedReader, ReadSteps } from "../../state/records/contract.ts";
import {
  type Action,
  type ActionResult,
  createsItem,
  type ItemWrite,
  loggedBytesOf,
  TableError,
  tableKeyRange,
  TableNotReady,
  type TableSchema,
  usableTable,
} from "../../state/tables/index.ts";
import { itemWrites, type WriteOutcome } from "./commands/item-writes.ts";
import type { MirrorMark } from "./commands/mirrored.ts";
import { DynamoDbError } from "./errors.ts";

/** `nowMs` is by the clock of the data store. It may run several times, and must keep no state. */
export type TablesRead<T> = (data: DataReader, nowMs: number) => T;

/** A table is not ready only for a moment, so few of them matter at a time. */
const refusedTablesMax = 1_000;

/** An operation as admission sees it. */
interface Proposal {
  readonly caller: Caller;
  readonly operation: Operation;
  readonly request: unknown;
  /** Undefined for one that is taken at a full quota. */
  readonly addedBytes: number | undefined;
}

interface BatchedWrite {
  readonly write: ItemWrite;
  readonly sizeBytes: number;
}

/** Carries a client's error out of a read, where whatever is thrown counts as a fault. */
class RefusedRead {
  readonly error: Error;

  constructor(error: Error) {
    this.error = error;
  }
}

function checkerOf({ auth }: NodeHandle, caller: Caller): PermissionChecker {
  return {
    ...permissionsOf(auth, caller),
    login: () => auth.checkLogin(auth.renewed(caller)),
    root: () => auth.checkRoot(auth.renewed(caller)),
  };
}

function admissionRules(handle: NodeHandle): AdmissionRules<Proposal, ErrorCode> {
  return {
    noSpace: "noSpace",
    denialOf: ({ caller, operation, request }, permissions) =>
      permissions && operation.authorize(checkerOf(handle, caller), request),
    featureLevel: { of: () => release03Level, refusal: "notCapable" },
    ownRefusalOf: () => undefined,
    addedBytesOf: ({ addedBytes }) => addedBytes,
  };
}

function storesSomething(action: Action): boolean {
  return action.kind === "put" || (action.kind === "update" && createsItem(action.update));
}

function noMemoryForReply(): never {
  throw new QuorateError("tooManyRequests");
}

/** Its calls throw or reject with TableError, DynamoDbError or QuorateError. */
export class DynamoDbExecutor {
  readonly #handle: NodeHandle;
  readonly #large: LargeReplies | undefined;
  readonly #admission: OperationAdmission<Proposal, ErrorCode>;
  readonly #renewed: ReauthorizedWrites;
  readonly #writes: WriteBatcher<BatchedWrite, WriteOutcome>;
  readonly #refusedTableIds = new Set<number>();
  readonly #clock: Pick<Clock, "soon">;
  #mark: MirrorMark | undefined;

  /** Without `large` no read waits for memory. */
  constructor(handle: NodeHandle, clock: Pick<Clock, "soon">, large?: LargeReplies) {
    this.#clock = clock;
    this.#handle = handle;
    this.#large = large;
    this.#admission = new OperationAdmission(handle, handle.tableQuota, admissionRules(handle));
    this.#renewed = new ReauthorizedWrites(handle);
    this.#writes = new WriteBatcher(
      {
        execute: (caller, batch) =>
          this.#execute(
            caller,
            itemWrites,
            batch.map(({ write }) => this.#marked(write)),
          ),
        bytesOf: ({ sizeBytes }) => sizeBytes,
        // Each write is added by itself, so none is spread over entries.
        isInOrder: () => true,
      },
      (callback) => {
        clock.soon(callback);
        handle.operations.expectCommands();
      },
      Number.POSITIVE_INFINITY,
    );
  }

  /** Another one, for the requests of make-mirror. */
  forMirror(): DynamoDbExecutor {
    const other = new DynamoDbExecutor(this.#handle, this.#clock, this.#large);
    other.#mark = { isOfMirror: true };
    return other;
  }

  #marked<Request>(request: Request): Request {
    return this.#mark === undefined ? request : { ...request, ...this.#mark };
  }

  /**
   * A linearizable read, for a caller who may read all of `tableNames`. If `read` returns bytes,
   * they count as a reply, and it is run again when there is memory for them. `isOfOneKey` makes it
   * cheaper where that key is not in memory.
   */
  read<T>(
    caller: Caller,
    tableNames: readonly string[],
    read: TablesRead<T>,
    isOfOneKey = false,
  ): T | Promise<T> {
    return this.#withinMemory(() => this.#read(caller, tableNames, read, isOfOneKey));
  }

  #withinMemory<T>(run: () => T | Promise<T>): T | Promise<T> {
    const large = this.#large;
    const bounded = (result: T): T | Promise<T> =>
      result instanceof Uint8Array && large?.admits(result.length) === false
        ? large.retryWhenFree(result.length, run, noMemoryForReply)
        : result;
    const result = run();
    return result instanceof Promise ? result.then(bounded) : bounded(result);
  }

  /** The same on one table, which must exist. */
  readTable<T>(
    caller: Caller,
    name: string,
    read: (data: DataReader, table: TableSchema, nowMs: number) => T,
    isOfOneKey = false,
  ): T | Promise<T> {
    const onTable: TablesRead<T> = (data, nowMs) => read(data, usableTable(data, name), nowMs);
    return this.read(caller, [name], onTable, isOfOneKey);
  }

  /**
   * The same for a long read of about `elementCount` elements. It sees the table as it was when it
   * began, and other requests are served between its steps.
   */
  readTableInChunks<T>(
    caller: Caller,
    name: string,
    elementCount: number,
    stepsOn: (table: TableSchema, pinned: PinnedReader) => ReadSteps<T>,
  ): T | Promise<T> {
    const findTable = this.#guarded((data) => usableTable(data, name));
    const begin: TablesRead<(pinned: PinnedReader) => ReadSteps<T | RefusedRead>> = (
      data,
      nowMs,
    ) => {
      const found = findTable(data, nowMs);
      return (pinned) => this.#guardedSteps(found, (table) => stepsOn(table, pinned));
    };
    const { dataReads } = this.#handle;
    return this.#withinMemory(() =>
      dataReads.readInChunks(caller, [tableKeyRange(name)], elementCount, begin).then(valueOf),
    );
  }

  /** Resolves with a result for each action. The writes of one tick share an entry of the log. */
  write(caller: Caller, write: ItemWrite): Promise<readonly ActionResult[]> {
    const sizeBytes = loggedBytesOf(write);
    const addedBytes = write.actions.some(storesSomething) ? sizeBytes : undefined;
    const proposal = { caller, operation: itemWrites as Operation, request: [write], addedBytes };
    return this.#whenAdmitted(proposal, () =>
      this.#writes.add(caller, [{ write, sizeBytes }]).then(([outcome]) => {
        if (outcome instanceof TableError) {
          this.#noteRefusal(outcome);
          throw outcome;
        }
        return outcome === "postponed" ? this.write(caller, write) : (outcome ?? []);
      }),
    );
  }

  /**
   * Any other operation on tables, in an entry of its own. Without `addedBytes` it is taken at a
   * full quota too.
   */
  propose<Request, Value>(
    caller: Caller,
    operation: Operation<Request, Value>,
    request: Request,
    addedBytes?: number,
  ): Promise<Value> {
    const proposal = { caller, operation: operation as Operation, request, addedBytes };
    return this.#whenAdmitted(proposal, () =>
      this.#execute(caller, operation, this.#marked(request)),
    );
  }

  /** Whether this member has lately refused a request because that table was not ready. */
  hasRefused(tableId: number): boolean {
    return this.#refusedTableIds.has(tableId);
  }

  #noteRefusal(error: Error): void {
    if (error instanceof TableNotReady) {
      if (this.#refusedTableIds.size >= refusedTablesMax) {
        this.#refusedTableIds.clear();
      }
      this.#refusedTableIds.add(error.tableId);
    }
  }

  /** Throws what is not a client's error. */
  #refusalOf(error: unknown): RefusedRead {
    if (error instanceof TableError || error instanceof DynamoDbError) {
      this.#noteRefusal(error);
      return new RefusedRead(error);
    }
    throw error;
  }

  #guarded<T>(read: TablesRead<T>): TablesRead<T | RefusedRead> {
    return (data, nowMs) => {
      try {
        return read(data, nowMs);
      } catch (error) {
        return this.#refusalOf(error);
      }
    };
  }

  *#guardedSteps<T>(
    table: TableSchema | RefusedRead,
    stepsOn: (table: TableSchema) => ReadSteps<T>,
  ): ReadSteps<T | RefusedRead> {
    try {
      return table instanceof RefusedRead ? table : yield* stepsOn(table);
    } catch (error) {
      return this.#refusalOf(error);
    }
  }

  #read<T>(
    caller: Caller,
    tableNames: readonly string[],
    read: TablesRead<T>,
    isOfOneKey: boolean,
  ): T | Promise<T> {
    const { auth, dataReads } = this.#handle;
    const ranges = auth.enabled ? tableNames.map(tableKeyRange) : [];
    const result = dataReads.read(caller, ranges, true, this.#guarded(read), isOfOneKey);
    return result instanceof Promise ? result.then(valueOf) : valueOf(result);
  }

  #whenAdmitted<T>(proposal: Proposal, propose: () => Promise<T>): Promise<T> {
    const verdict = this.#admission.check(proposal.caller, [proposal]);
    if (verdict instanceof Promise) {
      return verdict.then(() => this.#whenAdmitted(proposal, propose));
    }
    const refusal = verdict?.[0];
    return refusal === undefined ? propose() : Promise.reject(new QuorateError(refusal));
  }

  async #execute<Request, Value>(
    caller: Caller,
    operation: Operation<Request, Value>,
    request: Request,
  ): Promise<Value> {
    const result = await this.#renewed.run(caller, (current) =>
      this.#handle.operations.execute(operation, request, current),
    );
    return succeeded(result).value;
  }
}

function valueOf<T>(result: T | RefusedRead): T {
  if (result instanceof RefusedRead) {
    throw result.error;
  }
  return result;
}
