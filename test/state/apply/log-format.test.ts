// The bytes of commands in the log: those of quoratepb.Command, for every kind.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  clockAgeMsMax,
  commands,
  encodeCommand,
  setClockAge,
} from "../../../src/state/apply/index.ts";
import type { CommandKind } from "../../../src/state/apply/index.ts";
import { concatBytes, DecodeError } from "../../../src/base/index.ts";
import {
  Command,
  commandFieldOf,
  decodeRawCommand,
  messageDescriptors,
  proposalNumberOf,
  PutRequest,
  withLastTerm,
} from "../../../src/wire/index.ts";
import { codecOf, messageArbitrary } from "../../wire/messages.ts";

const id = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
const counter = fc.oneof(fc.nat(300), fc.maxSafeNat());
const requests = (messageDescriptors["quoratepb.Command"]?.fields ?? []).filter(
  ({ oneof }) => oneof === "body",
);

test("the table has the field and the message of each kind as the schema has them", () => {
  const own = requests.filter(({ property }) => property !== "operation");
  expect(Object.keys(commands).sort()).toEqual(own.map(({ property }) => property).sort());
  for (const { number, property, type } of own) {
    const { field, message } = commands[property as Exclude<CommandKind, "operation">];
    expect([property, field, message]).toEqual([property, number, codecOf(type)]);
  }
});

test.each(requests)(
  "a $property is encoded as the schema says",
  async ({ number, property, type }) => {
    const kind = property as CommandKind;
    const lastTerms = fc.option(fc.integer({ min: 1 }), { nil: undefined });
    const properties = [
      messageArbitrary(type),
      id,
      counter,
      fc.string(),
      counter,
      lastTerms,
      fc.option(fc.integer({ min: 2 ** 30, max: 2 ** 32 }), { nil: undefined }),
    ] as const;
    await fc.assert(
      fc.property(...properties, (value, origin, sequence, user, authRevision, ...optional) => {
        const [lastTerm, unixSeconds] = optional;
        const envelope = { origin, sequence, user, authRevision, lastTerm, unixSeconds };
        const body = codecOf(type).encode(value);
        const bytes = encodeCommand(kind, body, envelope);
        const taken = kind === "operation" ? 1 + clockAgeMsMax : undefined;
        const given = { lastTerm: lastTerm ?? 0, taken: taken ?? 0, unixSeconds: unixSeconds ?? 0 };
        const whole = { ...envelope, ...given, body: { kind, value } } as unknown as Command;
        expect(bytes).toEqual(Command.encode(whole));
        expect(decodeRawCommand(bytes)).toEqual({ ...envelope, taken, field: number, body });
        expect(commandFieldOf(bytes)).toBe(number);
        const proposal = lastTerm === undefined ? undefined : { origin, sequence, lastTerm };
        expect(proposalNumberOf(bytes)).toEqual(proposal);
        expect(withLastTerm(bytes, 7)).toEqual(
          encodeCommand(kind, body, { ...envelope, lastTerm: 7 }),
        );
        setClockAge(bytes, 5);
        expect(decodeRawCommand(bytes).taken).toBe(taken && 6);
      }),
      { numRuns: 30 },
    );
  },
);

test("an envelope with a field that is not known, or without one request, does not pass", () => {
  const envelope = { origin: 1n, sequence: 2, user: "", authRevision: 0 };
  const put = encodeCommand("put", PutRequest.encode(PutRequest.create()), envelope);
  const refused = [
    new Uint8Array(0),
    put.subarray(0, 9),
    concatBytes([put, put]),
    concatBytes([put, Uint8Array.of(0xa2, 0x06, 0)]),
    concatBytes([Uint8Array.of(0xa2, 0x06, 0), put]),
    concatBytes([Uint8Array.of(0xa0, 0x06, 1), put]),
    concatBytes([Uint8Array.of(0x02, 0), put]),
  ];
  for (const bytes of refused) {
    expect(() => decodeRawCommand(bytes)).toThrow(DecodeError);
  }
});
