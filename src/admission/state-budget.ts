// The budget for what connections keep on a member between their requests: watched keys,
// subscriptions, blocked commands, watches, open streams.
//
// Heavy users cannot starve light ones. A connection may always keep about as much as it takes by
// itself, and the last quarter is left to those that keep little.

import { type BudgetOwner, budgets, ByteBudget } from "../net/listener/index.ts";

const guaranteedBytes = 16 * 1024;
const lightBytesMax = 256 * 1024;

export class StateBudget extends ByteBudget {
  constructor(bytesMax: number = budgets.state.bytesMax) {
    super({ bytesMax });
  }

  keepsLittle(owner: BudgetOwner): boolean {
    return this.bytesOf(owner) <= lightBytesMax;
  }

  hasCapacityFor(owner: BudgetOwner, bytes: number): boolean {
    const ownBytes = this.bytesOf(owner) + bytes;
    const totalBytes = this.bytes + bytes;
    if (ownBytes <= lightBytesMax) {
      return ownBytes <= guaranteedBytes || totalBytes <= this.bytesMax;
    }
    return bytes === 0 || (ownBytes <= this.bytesMax / 2 && totalBytes <= this.bytesMax * 0.75);
  }

  /** Returns what gives them back, to be called once; undefined if they do not fit. */
  take(owner: BudgetOwner, bytes: number): (() => void) | undefined {
    if (!this.hasCapacityFor(owner, bytes)) {
      return undefined;
    }
    this.charge(owner, bytes);
    return () => this.charge(owner, -bytes);
  }
}
