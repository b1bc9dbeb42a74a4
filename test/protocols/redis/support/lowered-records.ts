// Lowers the number of records that one command may use, on all members in this process.

import { GuardedTransaction } from "../../../../src/state/apply/guarded-transaction.ts";

export interface RecordLimit extends Disposable {
  /** The usual limit holds meanwhile. Only for one member: of several, one might lag behind. */
  lifted<T>(work: () => Promise<T>): Promise<T>;
}

export function limitRecords(recordsMax: number): RecordLimit {
  let allowed = recordsMax;
  const { prototype } = GuardedTransaction;
  const usual = Reflect.get(prototype, "beginPart");
  // A spy would keep each transaction in memory.
  prototype.beginPart = function (isBrief) {
    usual.call(this, isBrief);
    this.expendReads(isBrief === true ? 0 : Math.max(0, this.recordsMax - allowed));
    return true;
  };
  return {
    async lifted(work) {
      allowed = Number.POSITIVE_INFINITY;
      try {
        return await work();
      } finally {
        allowed = recordsMax;
      }
    },
    [Symbol.dispose]() {
      prototype.beginPart = usual;
    },
  };
}
