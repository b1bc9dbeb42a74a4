// The error by which a Redis command rolls back its transaction.

import { StacklessError } from "../../base/index.ts";

/** Rolls back all that a part of an operation has done. It is a result, not a fault. */
export class Abort extends StacklessError {
  /** What the client is told, in the terms of its protocol. */
  readonly reason: Error;

  constructor(reason: Error) {
    super(reason.message);
    this.reason = reason;
  }
}
