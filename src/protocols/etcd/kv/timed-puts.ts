// Puts that ask for a time to live instead of naming a lease (wire/timed-puts.ts).
//
// This member attaches their keys to ordinary leases that it grants itself, each for up to a
// thousand keys that end at nearly the same time. So the log, watchers and other members see
// nothing but grants, puts and deletions.
//
// Guarantees:
// - A key never ends before its time to live has passed since the request came. It ends up to a
//   second or a thousandth of that time later, whichever is longer, as leases do.
// - The grant goes into the log right before the first put that uses it, and that put does not wait
//   for it. So it costs no more time than any other.
// - Callers share no leases, since attaching a key to a lease takes the permission for all its
//   keys.

import {
  type Caller,
  type LeaseId,
  leaseTtlSecondsMax,
  nobody,
  toLeaseId,
} from "../../../base/index.ts";
import type { CommandResult } from "../../../node/handle.ts";
import { expectKind } from "../../../admission/index.ts";
import {
  LeaseGrantRequest,
  type LeaseOf,
  PutRequest,
  putWithLease,
  timesAskedFor,
  ttlOfLease,
  TxnRequest,
  txnWithLeases,
} from "../../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";
import { checkLeaseCount, leaseTtlSecondsMin, randomLeaseId } from "./lease.ts";
import { leaseCostBytes } from "./quota-cost.ts";

/** Keys that end together, in one revision. */
const keysPerLeaseMax = 1_000;
/** The part of its time to live by which a key may end later. */
const lateness = 1 / 1_000;
/** A lease may be gone when a put arrives: somebody has revoked it, or it took very long. */
const attemptsMax = 3;
/** While a machine is suspended its monotonic clock stands still, and the leases run on. */
const suspensionMsMin = 500;
const grantsSweptMin = 64;

interface SharedLease {
  readonly id: LeaseId;
  /** Its key in `#grants`. */
  readonly slot: string;
  /** When it ends at the earliest, monotonic milliseconds. */
  readonly endsAtMs: number;
  /** Wall time less monotonic time when it was granted. */
  readonly clockGapMs: number;
  keysLeft: number;
}

interface Grant {
  readonly lease: SharedLease;
  /**
   * Resolves when the grant is on its way to the log; rejects if this member refuses it. `applied`
   * rejects if the grant failed there.
   */
  readonly proposed: Promise<{ readonly applied: Promise<void> }>;
}

export class TimedPuts {
  readonly #api: ApiContext;
  readonly #ttlSecondsMin: number;
  /** By the time of the end and the caller; see `slotOf`. */
  readonly #grants = new Map<string, Grant>();
  #sweepAt = grantsSweptMin;

  constructor(api: ApiContext) {
    this.#api = api;
    this.#ttlSecondsMin = leaseTtlSecondsMin(api.options.electionTimeoutMs);
  }

  put(request: PutRequest, caller: Caller): Promise<CommandResult> {
    return this.#attach(new Map([[request.lease, 1]]), caller, (leaseOf) =>
      this.#api.handle.propose("put", PutRequest.encode(putWithLease(request, leaseOf)), caller),
    );
  }

  txn(request: TxnRequest, caller: Caller): Promise<CommandResult> {
    return this.#attach(timesAskedFor(request), caller, (leaseOf) =>
      this.#api.handle.propose("txn", TxnRequest.encode(txnWithLeases(request, leaseOf)), caller),
    );
  }

  /** `asked` says for how many keys each time to live is asked. */
  async #attach(
    asked: ReadonlyMap<bigint, number>,
    caller: Caller,
    propose: (leaseOf: LeaseOf) => Promise<CommandResult>,
  ): Promise<CommandResult> {
    for (let attempt = 1; ; attempt++) {
      const wanted = await this.#withoutGranted(asked);
      const grants = new Map(
        wanted.map(([lease, keys]) => [lease, this.#grantFor(lease, keys, caller)]),
      );
      await Promise.all([...grants.values()].map(({ proposed }) => proposed));
      const result = await propose((lease) => grants.get(lease)?.lease.id ?? lease);
      const isGone = result.kind === "error" && result.code === "leaseNotFound";
      if (!isGone || attempt === attemptsMax) {
        return result;
      }
      for (const grant of grants.values()) {
        this.#forget(grant.lease);
        const { applied } = await grant.proposed;
        await applied;
      }
    }
  }

  /** A client may have granted a lease under just such a number: then that one is meant. */
  async #withoutGranted(asked: ReadonlyMap<bigint, number>): Promise<[bigint, number][]> {
    return await this.#api.handle.read<[bigint, number][]>(nobody, false, (state) =>
      [...asked].filter(([lease]) => !state.hasLease(toLeaseId(lease))),
    );
  }

  /** A lease for so many more keys that ends when their time is over, or soon after. */
  #grantFor(asked: bigint, keys: number, caller: Caller): Grant {
    const askedSeconds = ttlOfLease(asked) ?? 0;
    // A power of two, so that different times to live find the same leases.
    const stepSeconds = 2 ** Math.max(0, Math.floor(Math.log2(askedSeconds * lateness)));
    const ttlSeconds = Math.max(askedSeconds, this.#ttlSecondsMin - stepSeconds);
    const nowMs = this.#api.clock.monotonicMs();
    const clockGapMs = this.#api.clock.wallMs() - nowMs;
    const dueMs = nowMs + ttlSeconds * 1000;
    const latestMs = dueMs + stepSeconds * 1000;
    for (const slot of [
      slotOf(dueMs, stepSeconds, caller),
      slotOf(latestMs, stepSeconds, caller),
    ]) {
      const grant = this.#grants.get(slot);
      if (grant !== undefined) {
        const { lease } = grant;
        const isInTime = lease.endsAtMs >= dueMs && lease.endsAtMs <= latestMs;
        const wasSuspended = Math.abs(lease.clockGapMs - clockGapMs) > suspensionMsMin;
        if (isInTime && !wasSuspended && lease.keysLeft > 0) {
          lease.keysLeft -= keys;
          return grant;
        }
      }
    }
    this.#sweep(nowMs);
    const lease: SharedLease = {
      id: randomLeaseId(this.#api),
      slot: slotOf(latestMs, stepSeconds, caller),
      endsAtMs: latestMs,
      clockGapMs,
      keysLeft: keysPerLeaseMax - keys,
    };
    const ttl = Math.min(ttlSeconds + stepSeconds, leaseTtlSecondsMax);
    const grant = { lease, proposed: this.#propose(lease, ttl, caller) };
    grant.proposed.catch(() => this.#forget(lease));
    this.#grants.set(lease.slot, grant);
    return grant;
  }

  async #propose(
    lease: SharedLease,
    ttl: number,
    caller: Caller,
  ): Promise<{ readonly applied: Promise<void> }> {
    const { handle, admission } = this.#api;
    admission.quota.check(leaseCostBytes);
    await checkLeaseCount(this.#api);
    const body = LeaseGrantRequest.encode({ ttl, id: lease.id });
    const applied = handle.propose("leaseGrant", body, caller).then((result) => {
      expectKind(result, "leaseGrant");
    });
    applied.catch(() => this.#forget(lease));
    return { applied };
  }

  #forget({ slot, id }: SharedLease): void {
    if (this.#grants.get(slot)?.lease.id === id) {
      this.#grants.delete(slot);
    }
  }

  /** Forgets leases that have ended, each time that their number may have doubled. */
  #sweep(nowMs: number): void {
    if (this.#grants.size < this.#sweepAt) {
      return;
    }
    for (const { lease } of this.#grants.values()) {
      if (lease.endsAtMs <= nowMs) {
        this.#forget(lease);
      }
    }
    this.#sweepAt = Math.max(grantsSweptMin, this.#grants.size * 2);
  }
}

/** Leases that end within the same step of time and serve the same caller have the same slot. */
function slotOf(endsAtMs: number, stepSeconds: number, { user, authRevision }: Caller): string {
  return `${stepSeconds} ${Math.floor(endsAtMs / (stepSeconds * 1000))} ${authRevision} ${user}`;
}
