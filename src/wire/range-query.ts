// Converts a RangeRequest to the form that stores take: options are names instead of numbers, and 0
// stands for every kind of "none".

import type { Revision } from "../base/index.ts";
import { RangeRequestSortOrder, RangeRequestSortTarget } from "./generated/index.ts";
import type { RangeRequest } from "./generated/index.ts";

type Changed = "revision" | "serializable" | "sortOrder" | "sortTarget";

export interface RequestedRange extends Omit<RangeRequest, Changed> {
  /** 0 = latest. */
  readonly revision: Revision | 0;
  readonly sortTarget: "key" | "version" | "create" | "mod" | "value";
  readonly sortOrder: "none" | "ascend" | "descend";
  readonly sizeBytesMax: number;
  readonly uncounted: boolean;
  readonly countPagesMax: number;
}

const sortTargets: Readonly<Record<number, RequestedRange["sortTarget"]>> = {
  [RangeRequestSortTarget.KEY]: "key",
  [RangeRequestSortTarget.VERSION]: "version",
  [RangeRequestSortTarget.CREATE]: "create",
  [RangeRequestSortTarget.MOD]: "mod",
  [RangeRequestSortTarget.VALUE]: "value",
};

const sortOrders: Readonly<Record<number, RequestedRange["sortOrder"]>> = {
  [RangeRequestSortOrder.NONE]: "none",
  [RangeRequestSortOrder.ASCEND]: "ascend",
  [RangeRequestSortOrder.DESCEND]: "descend",
};

/**
 * The last two arguments bound one chunk of the read (`RangeQuery` in mvcc/contract.ts). Front ends
 * refuse unknown sort options; here they mean the default.
 */
export function toRangeQuery(
  request: RangeRequest,
  sizeBytesMax = Number.POSITIVE_INFINITY,
  countPagesMax = Number.POSITIVE_INFINITY,
): RequestedRange {
  return {
    key: request.key,
    rangeEnd: request.rangeEnd,
    revision: (request.revision > 0 ? request.revision : 0) as Revision | 0,
    limit: request.limit > 0 ? request.limit : 0,
    keysOnly: request.keysOnly,
    countOnly: request.countOnly,
    sortTarget: sortTargets[request.sortTarget] ?? "key",
    sortOrder: sortOrders[request.sortOrder] ?? "none",
    minModRevision: request.minModRevision,
    maxModRevision: request.maxModRevision,
    minCreateRevision: request.minCreateRevision,
    maxCreateRevision: request.maxCreateRevision,
    sizeBytesMax,
    uncounted: false,
    countPagesMax,
  };
}
