// Finds contenders for a lock or an election: the keys "<name>/<lease id>".

import { contenderSearchLimits, isContenderKey } from "../../base/index.ts";
import {
  type KeyValue,
  RangeRequest,
  RangeRequestSortOrder,
  RangeRequestSortTarget,
  type RangeResponse,
  type ResponseHeader,
} from "../../wire/index.ts";
import { prefixRange } from "./ranges.ts";

export interface FoundContender {
  readonly contender: KeyValue | undefined;
  readonly header: ResponseHeader | undefined;
}

/**
 * The contender below `prefix` just before the one with the create revision `before`; without
 * `before`, the oldest. Rejects as `read` does.
 */
export async function findContender(
  read: (request: RangeRequest) => Promise<RangeResponse>,
  prefix: Uint8Array,
  before?: number,
): Promise<FoundContender> {
  const request = {
    ...prefixRange(prefix),
    sortTarget: RangeRequestSortTarget.CREATE,
    ...(before === undefined
      ? { sortOrder: RangeRequestSortOrder.ASCEND }
      : {
          sortOrder: RangeRequestSortOrder.DESCEND,
          maxCreateRevision: before - 1,
          keysOnly: true,
        }),
  };
  let found: FoundContender = { contender: undefined, header: undefined };
  for (const limit of contenderSearchLimits) {
    const { kvs, more, header } = await read(RangeRequest.create({ ...request, limit }));
    found = { contender: kvs.find(({ key }) => isContenderKey(key, prefix)), header };
    if (found.contender !== undefined || !more) {
      break;
    }
  }
  return found;
}
