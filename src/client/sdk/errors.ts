// Errors that are no failures of a call: a condition that did not hold, an invalid value, a lost
// lease. Calls themselves fail with ClientError and its subclasses.

import type { Entry } from "./entry.ts";
import { pathText, type StandardIssue } from "./standard-schema.ts";

/** `create` found an existing key. Nothing was changed. */
export class KeyExistsError<V = unknown> extends Error {
  override name = "KeyExistsError";
  /** The existing entry. */
  readonly entry: Entry<V>;

  constructor(entry: Entry<V>) {
    super(`"${entry.key}" exists already, since revision ${entry.createRevision}`);
    this.entry = entry;
  }
}

/** The key has another `modRevision` than expected. Nothing was changed. */
export class RevisionMismatchError<V = unknown> extends Error {
  override name = "RevisionMismatchError";
  readonly key: string;
  readonly expectedRevision: number;
  /** The current entry, or undefined if there is none. */
  readonly current: Entry<V> | undefined;

  constructor(key: string, expectedRevision: number, current: Entry<V> | undefined) {
    const now = current === undefined ? "does not exist" : `is at revision ${current.modRevision}`;
    super(`"${key}" ${now}, not at ${expectedRevision}`);
    this.key = key;
    this.expectedRevision = expectedRevision;
    this.current = current;
  }
}

/** A function in `stm` met too many conflicting changes. Nothing was changed. */
export class ConflictError extends Error {
  override name = "ConflictError";
  readonly attempts: number;

  constructor(attempts: number) {
    super(`a transaction conflicted with others ${attempts} times`);
    this.attempts = attempts;
  }
}

/** A value that its codec or schema refuses. */
export class InvalidValueError extends Error {
  override name = "InvalidValueError";
  readonly key: string;
  /** "write": the value of the caller, and nothing was sent. "read": the stored value. */
  readonly direction: "read" | "write";
  /** The issues that a schema found; empty if a codec failed (see `cause`). */
  readonly issues: readonly StandardIssue[];

  constructor(
    key: string,
    direction: "read" | "write",
    issues: readonly StandardIssue[],
    cause?: unknown,
  ) {
    const what = issues.map(({ message, path }) => {
      const where = pathText(path);
      return where === "" ? message : `${where}: ${message}`;
    });
    const reason = what.length > 0 ? what.join("; ") : String(cause);
    super(
      `the value ${direction === "read" ? "stored at" : "for"} "${key}" is invalid: ${reason}`,
      cause === undefined ? undefined : { cause },
    );
    this.key = key;
    this.direction = direction;
    this.issues = issues;
  }
}

/**
 * Why a lease is over.
 * - "expired": it could not be renewed in time. The servers may not have noticed yet.
 * - "gone": the servers report that it was revoked by someone else, or expired.
 * - "revoked": this program revoked it.
 * - "closed": the store was closed. The lease expires when its time is over.
 */
export type LeaseEnd = "expired" | "gone" | "revoked" | "closed";

export class LeaseLostError extends Error {
  override name = "LeaseLostError";
  readonly leaseId: bigint;
  readonly why: LeaseEnd;
  /** Whether this program ended the lease, by revoking it or closing the store. */
  readonly released: boolean;

  constructor(leaseId: bigint, why: LeaseEnd, options?: ErrorOptions) {
    super(`lease ${BigInt.asUintN(64, leaseId).toString(16)} is over: ${why}`, options);
    this.leaseId = leaseId;
    this.why = why;
    this.released = why === "revoked" || why === "closed";
  }
}
