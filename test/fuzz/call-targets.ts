// Fuzz targets for peer requests and replies other than Raft messages: leases, hashes, membership.

import * as fc from "fast-check";
import { DecodeError } from "../../src/base/index.ts";
import type { LeaseId, Revision } from "../../src/base/index.ts";
import {
  decodeLeaseCall,
  decodeTimeToLive,
  decodeTtl,
  decodeProgress,
  encodeProgress,
  encodeLeaseCall,
  encodeTimeToLive,
  encodeTtl,
} from "../../src/node/peers/forwarding.ts";
import {
  decodeHashAnswer,
  decodeHashCall,
  encodeHashAnswer,
  encodeHashCall,
} from "../../src/node/integrity/hash-exchange.ts";
import { parseClusterId, parseMembers } from "../../src/node/members/join.ts";
import { LeaseTimeToLiveResponse } from "../../src/wire/index.ts";
import { expect } from "./expect.ts";
import { edits, mutate } from "./mutate.ts";
import { bounded } from "./target.ts";
import type { Target } from "./target.ts";

/** Bytes that were whole once, or any of about that length. */
function nearly(whole: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array> {
  return fc.oneof(
    fc.tuple(whole, edits).map(([bytes, list]) => mutate(bytes, list)),
    whole.chain(({ length }) => fc.uint8Array({ minLength: length, maxLength: length })),
  );
}

/** Whatever is taken for whole says the same when it is written again. */
function readsAsWritten<T>(
  bytes: Uint8Array,
  decode: (bytes: Uint8Array) => T,
  encode: (value: T) => Uint8Array,
): T | undefined {
  const value = bounded([DecodeError], () => decode(bytes));
  if (value !== undefined) {
    const again = encode(value);
    expect(
      Buffer.compare(again, encode(decode(again))) === 0,
      "a call is not read as it was written",
    );
  }
  return value;
}

const seconds = fc.integer({ min: -1, max: 9_000_000_000 });
const lease = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map((id) => id as LeaseId);
const timeToLive = fc.record({
  ttlSeconds: seconds,
  grantedTtlSeconds: seconds,
  keys: fc.array(fc.uint8Array({ maxLength: 20 }), { maxLength: 4 }),
});

const leaseCalls: Target = {
  name: "lease calls between members",
  runs: 1_000,
  property: fc.property(
    nearly(fc.tuple(lease, fc.boolean()).map(([id, keys]) => encodeLeaseCall(id, keys))),
    nearly(seconds.map(encodeTtl)),
    nearly(timeToLive.map(encodeTimeToLive)),
    nearly(fc.constantFrom(new Uint8Array(8), new Uint8Array(12))),
    (call, renewal, answer, progress) => {
      readsAsWritten(call, decodeLeaseCall, ({ id, wantKeys }) => encodeLeaseCall(id, wantKeys));
      readsAsWritten(renewal, decodeTtl, encodeTtl);
      readsAsWritten(progress, decodeProgress, encodeProgress);
      const told = readsAsWritten(answer, decodeTimeToLive, encodeTimeToLive);
      if (told !== undefined) {
        // As the client is told it.
        const { ttlSeconds: ttl, grantedTtlSeconds: grantedTtl, keys } = told;
        const response = LeaseTimeToLiveResponse.create({ ttl, grantedTtl, keys });
        const heard = LeaseTimeToLiveResponse.decode(LeaseTimeToLiveResponse.encode(response));
        expect(heard.ttl === ttl && heard.grantedTtl === grantedTtl, `a lease lives ${ttl} s`);
      }
    },
  ),
};

const counter = fc.maxSafeNat();
const hashAnswer = fc.oneof(
  fc.constantFrom("pending" as const, "failed" as const),
  fc.record({
    hash: fc.nat(2 ** 32 - 1),
    compactedRevision: counter.map((n) => n as Revision),
  }),
);

const hashCalls: Target = {
  name: "hash calls between members",
  runs: 1_000,
  property: fc.property(
    nearly(
      fc
        .tuple(counter, counter)
        .map(([revision, check]) => encodeHashCall({ revision: revision as Revision, check })),
    ),
    nearly(hashAnswer.map(encodeHashAnswer)),
    (call, answer) => {
      readsAsWritten(call, decodeHashCall, encodeHashCall);
      readsAsWritten(answer, decodeHashAnswer, encodeHashAnswer);
    },
  ),
};

const listed =
  '[{"id":18446744073709551615,"peerURLs":["http://a:1"],"name":"a","clientURLs":["http://a:2"]},' +
  '{"id": 1,"peerURLs":["http://b:1"],"isLearner":true}]';
const member = fc.dictionary(
  fc.constantFrom("id", "name", "peerURLs", "clientURLs", "isLearner", "__proto__"),
  fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.constantFrom(7, -1, 2 ** 70, 1.5, "7", [], [1], {})),
  { noNullPrototype: true },
);

const memberLists: Target = {
  name: "member lists of a cluster to join",
  runs: 1_000,
  property: fc.property(
    fc.oneof(
      edits.map((list) => Buffer.from(mutate(Buffer.from(listed), list)).toString()),
      fc.array(member, { maxLength: 3 }).map((rows) => JSON.stringify(rows)),
      fc.jsonValue({ maxDepth: 2 }).map((any) => JSON.stringify(any)),
    ),
    fc.oneof(fc.string({ maxLength: 20 }), fc.constantFrom(undefined, ["a"], "0x1", "cdf8")),
    (text, header) => {
      expect(parseMembers(listed)[0]?.id === 2n ** 64n - 1n, "an id was rounded");
      for (const each of bounded([DecodeError], () => parseMembers(text)) ?? []) {
        const texts = [each.name, ...each.peerUrls, ...each.clientUrls];
        expect(
          texts.every((one) => typeof one === "string"),
          "a member of no sense was taken",
        );
      }
      bounded([DecodeError], () => parseClusterId(header));
    },
  ),
};

export const callTargets: readonly Target[] = [leaseCalls, hashCalls, memberLists];
