// `everyPair` in its plainest form: lists all pairs, then tests them.

import { toLeaseId, toRevision } from "../../../../src/base/index.ts";
import type { StoreReader } from "../../../../src/state/mvcc/contract.ts";
import { KeyValue, RangeRequest, toRangeQuery } from "../../../../src/wire/index.ts";

export function everyListed(store: Pick<StoreReader, "range">): StoreReader["everyPair"] {
  return ({ key, rangeEnd }, wantsValues, test) => {
    const { kvs } = store.range(
      toRangeQuery(RangeRequest.create({ key, rangeEnd, keysOnly: !wantsValues })),
    );
    const passes = ({ createRevision, modRevision, version, lease, value }: KeyValue): boolean =>
      test(
        {
          createRevision: toRevision(createRevision),
          modRevision: toRevision(modRevision),
          version,
          lease: toLeaseId(lease),
        },
        value,
      );
    return kvs.length === 0
      ? undefined
      : kvs.every(({ message }) => passes(KeyValue.decode(message)));
  };
}
