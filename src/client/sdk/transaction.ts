// Transactions: conditions, operations for the case that all of them hold, and others for the
// case that one does not.

import type { CallOptions } from "../transport/index.ts";
import { RequestOp, TxnRequest, type TxnResponse } from "../../wire/index.ts";
import type { Condition, Operation } from "./operations.ts";
import type { TimedPuts } from "./timed-puts.ts";

type AnyOperation = Operation<unknown>;

/** The results of a list of operations, each in its place. */
export type ResultsOf<Operations extends readonly AnyOperation[]> = {
  -readonly [Index in keyof Operations]: Operations[Index] extends Operation<infer Result>
    ? Result
    : never;
};

/**
 * The result of a transaction. `succeeded` is true if all conditions held and the operations of
 * `do` were executed.
 */
export type TransactionResult<
  Done extends readonly AnyOperation[],
  Otherwise extends readonly AnyOperation[],
> =
  | { readonly succeeded: true; readonly revision: number; readonly results: ResultsOf<Done> }
  | {
      readonly succeeded: false;
      readonly revision: number;
      readonly results: ResultsOf<Otherwise>;
    };

/**
 * A transaction. It is built step by step and sent by `commit`, also several times. It can be an
 * operation of another transaction. The first branch is called `do` and not `then`, because
 * JavaScript treats an object with a method `then` as a promise.
 */
export class Transaction<
  Done extends readonly AnyOperation[] = [],
  Otherwise extends readonly AnyOperation[] = [],
> implements Operation<TransactionResult<Done, Otherwise>>
{
  readonly #writes: TimedPuts;
  readonly #conditions: readonly Condition[];
  readonly #done: readonly AnyOperation[];
  readonly #otherwise: readonly AnyOperation[];

  /** Made by `Quorate.txn`. */
  constructor(
    writes: TimedPuts,
    conditions: readonly Condition[] = [],
    done: readonly AnyOperation[] = [],
    otherwise: readonly AnyOperation[] = [],
  ) {
    this.#writes = writes;
    this.#conditions = conditions;
    this.#done = done;
    this.#otherwise = otherwise;
  }

  /** Adds conditions. All of them must hold. */
  if(...conditions: readonly Condition[]): Transaction<Done, Otherwise> {
    const all = [...this.#conditions, ...conditions];
    return new Transaction(this.#writes, all, this.#done, this.#otherwise);
  }

  /** Sets the operations for the case that all conditions hold. */
  do<const Operations extends readonly AnyOperation[]>(
    ...operations: Operations
  ): Transaction<Operations, Otherwise> {
    return new Transaction(this.#writes, this.#conditions, operations, this.#otherwise);
  }

  /** Sets the operations for the case that a condition does not hold. */
  else<const Operations extends readonly AnyOperation[]>(
    ...operations: Operations
  ): Transaction<Done, Operations> {
    return new Transaction(this.#writes, this.#conditions, this.#done, operations);
  }

  /**
   * Executes the transaction at one revision. Rejects with InvalidValueError, or with ClientError,
   * which is `uncertain` if the transaction may have taken effect.
   */
  async commit(options: CallOptions = {}): Promise<TransactionResult<Done, Otherwise>> {
    const reply = await this.#writes.txn(await this.#request(), options);
    return await this.#result(reply, reply.header?.revision ?? 0);
  }

  async request(): Promise<RequestOp> {
    const value = await this.#request();
    return RequestOp.create({ request: { kind: "requestTxn", value } });
  }

  async result(
    response: Parameters<AnyOperation["result"]>[0],
    revision: number,
  ): Promise<TransactionResult<Done, Otherwise>> {
    const reply = response?.response?.kind === "responseTxn" ? response.response.value : undefined;
    if (reply === undefined) {
      throw new TypeError("the reply is not a transaction's");
    }
    return await this.#result(reply, revision);
  }

  async #request(): Promise<TxnRequest> {
    const [compare, success, failure] = await Promise.all([
      Promise.all(this.#conditions.map(async (condition) => condition.compare())),
      Promise.all(this.#done.map(async (operation) => operation.request())),
      Promise.all(this.#otherwise.map(async (operation) => operation.request())),
    ]);
    return TxnRequest.create({ compare, success, failure });
  }

  async #result(reply: TxnResponse, revision: number): Promise<TransactionResult<Done, Otherwise>> {
    const operations = reply.succeeded ? this.#done : this.#otherwise;
    const results = await Promise.all(
      operations.map(async (operation, index) =>
        operation.result(reply.responses[index], revision),
      ),
    );
    return { succeeded: reply.succeeded, revision, results } as TransactionResult<Done, Otherwise>;
  }
}
