import * as fc from "fast-check";
import { expect, test } from "vitest";

import { concatBytes } from "../../src/base/index.ts";
import {
  Event,
  HeaderEncoder,
  KeyValue,
  lengthPrefix,
  PutResponse,
  pushWatchEvent,
  WatchResponse,
  watchResponseHead,
} from "../../src/wire/index.ts";
import { messageArbitrary } from "./messages.ts";

const id = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
const counter = fc.oneof(fc.nat(300), fc.maxSafeNat());

function stored(kv: KeyValue): { readonly field: Uint8Array; readonly message: Uint8Array } {
  const message = KeyValue.encode(kv);
  return { field: concatBytes([lengthPrefix(2, message.length), message]), message };
}

test("a header is that of ResponseHeader, the same bytes while nothing changes", async () => {
  await fc.assert(
    fc.property(
      fc.record({ clusterId: id, memberId: id, revision: counter, raftTerm: counter }),
      (header) => {
        const encoder = new HeaderEncoder(header.clusterId, header.memberId);
        encoder.field(1, 1);
        const field = encoder.field(header.revision, header.raftTerm);
        expect(encoder.field(header.revision, header.raftTerm)).toBe(field);
        expect(field).toEqual(PutResponse.encode({ header, prevKv: undefined }));
      },
    ),
  );
});

test("WatchResponse from encoded events, with and without the replaced pair", async () => {
  await fc.assert(
    fc.property(
      messageArbitrary("etcdserverpb.WatchResponse") as unknown as fc.Arbitrary<WatchResponse>,
      (any) => {
        const header = any.header ?? { clusterId: 1n, memberId: 2n, revision: 3, raftTerm: 4 };
        const response = { ...any, header };
        const field = new HeaderEncoder(header.clusterId, header.memberId).field(
          header.revision,
          header.raftTerm,
        );
        const parts = [watchResponseHead(field, response)];
        for (const event of response.events) {
          const length = pushWatchEvent(
            parts,
            Event.encode({ ...event, prevKv: undefined }),
            event.prevKv === undefined ? undefined : stored(event.prevKv),
          );
          expect(length).toBeGreaterThanOrEqual(2);
        }
        expect(concatBytes(parts)).toEqual(WatchResponse.encode(response));
      },
    ),
  );
});
