import { StacklessError } from "../../base/index.ts";

/** Thrown to take back all that a part of an operation has done; a result, and no fault. */
export class Abort extends StacklessError {
  /** What the client is told, in the terms of its protocol. */
  readonly reason: Error;

  constructor(reason: Error) {
    super(reason.message);
    this.reason = reason;
  }
}
