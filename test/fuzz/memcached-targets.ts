// Bytes that Memcached clients send.

import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import type { Answer } from "../../src/protocols/memcached/commands/result.ts";
import { BinaryParser } from "../../src/protocols/memcached/protocol/binary-parser.ts";
import { Input } from "../../src/protocols/memcached/protocol/input.ts";
import { TextParser } from "../../src/protocols/memcached/protocol/text-parser.ts";
import { Action } from "../../src/protocols/memcached/protocol/request.ts";
import { AccessTimes } from "../../src/protocols/memcached/session/access-times.ts";
import type { Session } from "../../src/protocols/memcached/session/session.ts";
import { Output } from "../../src/net/listener/index.ts";
import { BufferedTotal } from "../../src/net/listener/index.ts";
import { MemcachedTransaction } from "../../src/wire/index.ts";
import { expect } from "./expect.ts";
import { edits, mutate } from "./mutate.ts";
import { bounded, type Target } from "./target.ts";

const line = fc
  .array(
    fc.oneof(
      fc.constantFrom("get", "set", "mg", "ms", "md", "ma", "cas", "incr", "flush_all", "noreply"),
      fc.constantFrom(
        "a",
        "0",
        "1",
        "5",
        "v",
        "k",
        "b",
        "YWJj",
        "O1",
        "-1",
        "99999999999999999999",
      ),
      fc.string({ maxLength: 8 }),
    ),
    { maxLength: 7 },
  )
  .map((words) => Buffer.from(`${words.join(" ")}\r\n`));

/** How a size `N` is written. JavaScript would take all of these for numbers. */
const sizeForm = fc.oneof(fc.constant("N"), fc.constantFrom("N.5", "Ne-1", "0xN", "+N", "-N"));

const stored = fc
  .tuple(fc.constantFrom("set a 0 0", "ms a", "add b 7 -1", "append a 0 0"), sizeForm, fc.string())
  .map(([head, form, value]) => {
    const size = form.replace("N", String(Buffer.byteLength(value)));
    return Buffer.from(`${head} ${size}\r\n${value}\r\n`);
  });

/** A number at the edge of some type, in each place of a command that takes one. */
const extreme = fc
  .tuple(
    fc.constantFrom(
      "cas a N N 1 N\r\nx",
      "ms a 1 CN EN FN TN MA NN\r\nx",
      "mg a NN RN TN CN EN",
      "ma a DN JN CN EN",
      "md a x CN EN FN TN",
    ),
    fc.constantFrom(31n, 32n, 53n, 63n, 64n),
    fc.bigInt(-1n, 1n),
  )
  .map(([form, bits, offset]) => form.replaceAll(/N(?=\s|$)/g, String(2n ** bits + offset)))
  .map((text) => Buffer.from(`${text}\r\n`));

const binary = fc
  .tuple(fc.integer({ min: 0, max: 0x26 }), fc.constantFrom(0, 4, 8, 20), fc.nat(5), fc.nat(9))
  .map(([opcode, extrasBytes, keyBytes, valueBytes]) => {
    const bytes = Buffer.alloc(24 + extrasBytes + keyBytes + valueBytes, "1");
    bytes.fill(0, 0, 24);
    bytes[0] = 0x80;
    bytes[1] = opcode;
    bytes[3] = keyBytes;
    bytes[4] = extrasBytes;
    bytes.writeUInt32BE(extrasBytes + keyBytes + valueBytes, 8);
    return bytes;
  });

/** What parsers ask of a connection. */
function sessionOf(isLoggedIn: boolean): Session {
  return {
    client: { isLoggedIn },
    services: { admission: { memory: { buffered: new BufferedTotal() } } },
  } as unknown as Session;
}

const accessTimes = new AccessTimes();
const endings: readonly Answer[] = ["done", "notFound", "exists", "notStored", "notNumeric"];

/** What the bytes mean when they come in pieces that end at `cuts`: commands, and some answers. */
function parse(
  Parser: typeof TextParser | typeof BinaryParser,
  bytes: Uint8Array,
  cuts: readonly number[],
  isLoggedIn: boolean,
): readonly unknown[] {
  const input = new Input();
  const parser = new Parser(input);
  const session = sessionOf(isLoggedIn);
  const found: unknown[] = [];
  const ends = [...new Set(cuts.map((cut) => cut % (bytes.length + 1)))].sort((a, b) => a - b);
  let from = 0;
  bounded([], () => {
    for (const end of [...ends, bytes.length]) {
      input.feed(Buffer.from(bytes.subarray(from, end)));
      from = end;
      for (let next = parser.next(session); next !== undefined; next = parser.next(session)) {
        if (next instanceof Action) {
          found.push("turn");
          continue;
        }
        // An entry of the log that cannot be decoded would stop all members.
        MemcachedTransaction.decode(MemcachedTransaction.encode({ commands: next.commands }));
        const output = new Output();
        for (const ending of endings) {
          next.answer(output, Array(next.commands.length).fill(ending), 0, accessTimes);
        }
        found.push(Buffer.from(output.take()).toString("latin1"), structuredClone(next.commands));
      }
    }
  });
  return found;
}

function target(
  name: string,
  Parser: typeof TextParser | typeof BinaryParser,
  request: fc.Arbitrary<Buffer>,
): Target {
  return {
    name,
    runs: 1_000,
    property: fc.property(
      fc.array(request, { maxLength: 6 }),
      fc.oneof(fc.constant([]), edits),
      fc.array(fc.nat(), { maxLength: 8 }),
      fc.boolean(),
      (list, changes, cuts, isLoggedIn) => {
        const bytes = mutate(Buffer.concat(list), changes);
        const atOnce = parse(Parser, bytes, [], isLoggedIn);
        const inPieces = parse(Parser, bytes, cuts, isLoggedIn);
        expect(isDeepStrictEqual(inPieces, atOnce), "requests depend on how they arrive");
      },
    ),
  };
}

export const memcachedTargets: readonly Target[] = [
  target("Memcached requests as text", TextParser, fc.oneof(line, stored, extreme)),
  target("Memcached requests in binary", BinaryParser, binary),
];
