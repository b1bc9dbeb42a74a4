// Bytes that Redis clients send.

import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import {
  ProtocolError,
  type Request,
  RequestParser,
} from "../../src/protocols/redis/resp/request-parser.ts";
import { expect } from "./expect.ts";
import { edits, mutate } from "./mutate.ts";
import { bounded, type Target } from "./target.ts";

const words = fc.array(
  fc.oneof(
    fc.constantFrom("get", "SET", "", "a b", '"', "\\x41", "*1", "$3"),
    fc.string({ maxLength: 12 }),
  ),
  { minLength: 1, maxLength: 5 },
);

function encode(args: readonly string[]): Uint8Array {
  const parts = args.map((arg) => `$${Buffer.byteLength(arg)}\r\n${arg}\r\n`);
  return Buffer.from(`*${args.length}\r\n${parts.join("")}`);
}

/** Arrays, lines, and what is skipped between them. */
const requests = fc.array(
  fc.oneof(
    words.map(encode),
    words.map((args) => Buffer.from(`${args.join(" ")}\r\n`)),
    fc.constantFrom("*0\r\n", "*-1\r\n", "\r\n", "*1\r\n$-1\r\n").map((text) => Buffer.from(text)),
  ),
  { maxLength: 6 },
);

type Outcome = { readonly requests: readonly Request[]; readonly error: string | undefined };

/** What the bytes mean when they come in pieces that end at `cuts`. */
function parse(bytes: Uint8Array, cuts: readonly number[], isTrusted: boolean): Outcome {
  const parser = new RequestParser();
  parser.isTrusted = isTrusted;
  const capacityBytes = cuts.length === 0 ? Number.POSITIVE_INFINITY : 1 + cuts.length * 100;
  parser.capacityBytes = capacityBytes;
  const ends = [...new Set(cuts.map((cut) => cut % (bytes.length + 1)))].sort((a, b) => a - b);
  const found: Request[] = [];
  let error: string | undefined;
  let from = 0;
  bounded([], () => {
    try {
      for (const end of [...ends, bytes.length]) {
        parser.feed(Buffer.from(bytes.subarray(from, end)));
        from = end;
        for (let next = parser.next(); next ?? parser.awaitedLength !== undefined;) {
          found.push(...(next === undefined ? [] : [next]));
          // Where the bytes come in pieces, so does the space for them.
          parser.capacityBytes = next === undefined ? 2 * parser.capacityBytes : capacityBytes;
          next = parser.next();
        }
      }
    } catch (thrown) {
      if (!(thrown instanceof ProtocolError)) {
        throw thrown;
      }
      error = thrown.message;
    }
  });
  return { requests: found, error };
}

const redisRequests: Target = {
  name: "Redis requests in pieces",
  runs: 1_500,
  property: fc.property(
    requests,
    fc.oneof(fc.constant([]), edits),
    fc.array(fc.nat(), { maxLength: 8 }),
    fc.boolean(),
    (list, changes, cuts, isTrusted) => {
      const bytes = mutate(Buffer.concat(list), changes);
      const atOnce = parse(bytes, [], isTrusted);
      const inPieces = parse(bytes, cuts, isTrusted);
      expect(isDeepStrictEqual(inPieces, atOnce), "requests depend on how they arrive");
    },
  ),
};

const redisArrays: Target = {
  name: "Redis requests as they were sent",
  runs: 500,
  property: fc.property(fc.array(words, { maxLength: 5 }), (list) => {
    const bytes = Buffer.concat(list.map(encode));
    const { requests: read, error } = parse(bytes, [], true);
    const texts = read.map(({ name, args }) => [name, ...args].map((arg) => Buffer.from(arg)));
    expect(error === undefined, `refused: ${error}`);
    expect(
      isDeepStrictEqual(
        texts,
        list.map((args) => args.map((arg) => Buffer.from(arg))),
      ),
      "arguments are not read as they were sent",
    );
  }),
};

export const redisTargets: readonly Target[] = [redisRequests, redisArrays];
