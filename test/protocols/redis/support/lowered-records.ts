// Lowers the number of records that one command may use, on all members in this process.

import {
  GuardedTransaction,
  recordsMaxAt,
} from "../../../../src/state/apply/guarded-transaction.ts";
import { newestFeatureLevel } from "../../../../src/base/index.ts";

const readRecordsMax = recordsMaxAt(newestFeatureLevel);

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
    this.expendReads(isBrief === true ? 0 : readRecordsMax - allowed);
    return true;
  };
  return {
    async lifted(work) {
      allowed = readRecordsMax;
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
