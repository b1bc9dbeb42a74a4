// Random requests of the binary protocol: a header of 24 bytes, then extras, key and value.

import type { SeededRng } from "../../../../src/base/index.ts";
import type { RawClient } from "../../redis/support/front-end-world.ts";
import type { Dialect } from "./compare.ts";

const headerBytes = 24;
const keys = ["a", "b", "c:1", "d"];
const casWord = "<cas-->>";
const olderCasWord = "<older>>";
const noCas = "\0".repeat(8);
const values = ["", "1", "99", "abc", "9223372036854775807", " 7 ", "-1", "x y", "0012"];
/** In 1970: more than 30 days is a time, not a duration. */
const longAgo = 2_592_001;
const expiries = [0, 0, 100, 1_000_000, longAgo];
/** An expiry that means: count only what exists. */
const neverCreate = 0xffff_ffff;
const deltas = [0n, 1n, 9n, 2n ** 64n - 1n];

function u32(...numbers: readonly number[]): string {
  const bytes = Buffer.alloc(4 * numbers.length);
  for (const [at, number] of numbers.entries()) {
    bytes.writeUInt32BE(number, 4 * at);
  }
  return bytes.toString("latin1");
}

function u64(number: bigint): string {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(number);
  return bytes.toString("latin1");
}

interface Parts {
  readonly extras?: string;
  readonly key?: string;
  readonly value?: string;
  readonly opaque?: number;
  readonly cas?: string;
}

export function packet(magic: number, opcode: number, parts: Parts): string {
  const { extras = "", key = "", value = "", opaque = 0, cas = noCas } = parts;
  const head = Buffer.alloc(16);
  head.writeUInt8(magic, 0);
  head.writeUInt8(opcode, 1);
  head.writeUInt16BE(key.length, 2);
  head.writeUInt8(extras.length, 4);
  head.writeUInt32BE(extras.length + key.length + value.length, 8);
  head.writeUInt32BE(opaque, 12);
  return `${head.toString("latin1")}${cas}${extras}${key}${value}`;
}

/** The status and the body of the next answer, as "0x1 Not found". */
export async function askInBinary(client: RawClient, request: string): Promise<string> {
  const header = Buffer.from(await client.send(request).reads(" ".repeat(headerBytes)), "latin1");
  const body = await client.reads(" ".repeat(header.readUInt32BE(8)));
  return `0x${header.readUInt16BE(6).toString(16)} ${body}`;
}

const request = (opcode: number, parts: Parts): string => packet(0x80, opcode, parts);

const opcodes = {
  gets: [0x00, 0x09, 0x0c, 0x0d],
  stores: [0x01, 0x01, 0x02, 0x03, 0x11, 0x12, 0x13],
  deletes: [0x04, 0x14],
  counts: [0x05, 0x06, 0x15, 0x16],
  joins: [0x0e, 0x0f, 0x19, 0x1a],
  touches: [0x1c, 0x1d, 0x1e, 0x23, 0x24],
  flushes: [0x08, 0x18],
} as const;

type Kind = keyof typeof opcodes;
const kinds: readonly Kind[] = [
  ...(["gets", "gets", "stores", "stores", "stores", "deletes"] as const),
  ...(["counts", "counts", "joins", "joins", "touches", "touches", "flushes"] as const),
];

function draw(rng: SeededRng): string {
  const pick = <T>(list: readonly T[]): T => list[rng.below(list.length)] as T;
  const kind = pick(kinds);
  const opcode = pick<number>(opcodes[kind]);
  const opaque = rng.below(1_000);
  const key = pick(keys);
  const cas = pick([noCas, noCas, noCas, casWord, olderCasWord]);
  switch (kind) {
    case "gets":
      return request(opcode, { key, opaque });
    case "stores": {
      const extras = u32(pick([0, 7, 0xffff_ffff]), pick(expiries));
      return request(opcode, { extras, key, value: pick(values), opaque, cas });
    }
    case "deletes":
      return request(opcode, { key, opaque, cas });
    case "counts": {
      const expiry = pick([0, 100, neverCreate]);
      const extras = `${u64(pick(deltas))}${u64(pick(deltas))}${u32(expiry)}`;
      return request(opcode, { extras, key, opaque, cas });
    }
    case "joins":
      return request(opcode, { key, value: pick(values), opaque, cas });
    case "touches":
      return request(opcode, { extras: u32(pick(expiries)), key, opaque });
    case "flushes":
      return request(opcode, { opaque });
  }
}

/** The packets of an answer, each with its cas apart. */
function packetsOf(answer: string): { readonly cas: string; readonly rest: string }[] {
  const packets = [];
  for (let at = 0; at < answer.length;) {
    const bodyBytes = Buffer.from(answer.slice(at + 8, at + 12), "latin1").readUInt32BE();
    const end = at + headerBytes + bodyBytes;
    const rest = answer.slice(at, at + 16) + answer.slice(at + headerBytes, end);
    packets.push({ cas: answer.slice(at + 16, at + headerBytes), rest });
    at = end;
  }
  return packets;
}

const fenceOpcode = 0x0a;
const fenceOpaque = 0x0fe0_ce00;

export const binaryDialect: Dialect = {
  keys,
  flush: request(0x08, {}),
  fence: request(fenceOpcode, { opaque: fenceOpaque }),
  fenceAnswer: packet(0x81, fenceOpcode, { opaque: fenceOpaque }),
  casWord,
  olderCasWord,
  firstCas: u64(1n),
  draw,
  storesExpired: (asked) => asked.slice(headerBytes + 4, headerBytes + 8) === u32(longAgo),
  casOf: (answer) => packetsOf(answer).find(({ cas }) => cas !== noCas)?.cas,
  comparable: (answer) =>
    packetsOf(answer)
      .map(({ cas, rest }) => `${rest}${cas === noCas ? "" : " with cas"}`)
      .join("\n"),
  countedKey(asked) {
    const isCount = opcodes.counts.some((opcode) => opcode === asked.charCodeAt(1));
    return isCount ? asked.slice(headerBytes + 20) : undefined;
  },
  set: (key, value) => request(0x01, { extras: u32(3, 0), key, value }),
  get: (key) => request(0x00, { key }),
};
