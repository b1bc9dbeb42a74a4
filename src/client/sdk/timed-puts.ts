// Sends puts that ask for a time to live. A server that knows that needs one call. Others, etcd
// among them, refuse such a put without a change; then a lease is granted for it first.

import {
  type CallOptions,
  type Client,
  elapsedMs,
  LeaseNotFoundError,
  type Moment,
  momentNow,
} from "../transport/index.ts";
import {
  hasTimedPut,
  isTimedPut,
  type LeaseOf,
  type PutRequest,
  type PutResponse,
  putWithLease,
  timesAskedFor,
  ttlOfLease,
  type TxnRequest,
  type TxnResponse,
  txnWithLeases,
} from "../../wire/index.ts";

/** Servers may be replaced by others that know it: after this time they are asked again. */
const refusalMs = 60_000;

/** The calls that write, for requests with and without a time to live. */
export class TimedPuts {
  readonly #client: Client;
  #refusedAt: Moment | undefined;

  constructor(client: Client) {
    this.#client = client;
  }

  put(request: PutRequest, options: CallOptions): Promise<PutResponse> {
    return isTimedPut(request)
      ? this.#send([request.lease], options, (leaseOf) =>
          this.#client.put(putWithLease(request, leaseOf), options),
        )
      : this.#client.put(request, options);
  }

  txn(request: TxnRequest, options: CallOptions): Promise<TxnResponse> {
    return hasTimedPut(request)
      ? this.#send([...timesAskedFor(request).keys()], options, (leaseOf) =>
          this.#client.txn(txnWithLeases(request, leaseOf), options),
        )
      : this.#client.txn(request, options);
  }

  async #send<Reply>(
    asked: readonly bigint[],
    options: CallOptions,
    send: (leaseOf: LeaseOf) => Promise<Reply>,
  ): Promise<Reply> {
    if (this.#refusedAt !== undefined && elapsedMs(this.#refusedAt) < refusalMs) {
      return await this.#sendWithLeases(asked, options, send);
    }
    try {
      return await send((lease) => lease);
    } catch (error) {
      if (!(error instanceof LeaseNotFoundError)) {
        throw error;
      }
    }
    const reply = await this.#sendWithLeases(asked, options, send);
    // Only this tells that the refusal was not about another lease, which the caller has named.
    this.#refusedAt = momentNow();
    return reply;
  }

  async #sendWithLeases<Reply>(
    asked: readonly bigint[],
    options: CallOptions,
    send: (leaseOf: LeaseOf) => Promise<Reply>,
  ): Promise<Reply> {
    const leases = new Map<bigint, bigint>();
    for (const lease of asked) {
      const { id } = await this.#client.leaseGrant({ ttl: ttlOfLease(lease) ?? 0 }, options);
      leases.set(lease, id);
    }
    return await send((lease) => leases.get(lease) ?? lease);
  }
}
