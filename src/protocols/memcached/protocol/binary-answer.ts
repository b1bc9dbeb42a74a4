// Answers of the binary protocol: a header of 24 bytes, then extras, key and value.

import { emptyBytes, utf8, writeU32 } from "../../../base/index.ts";
import type { Output } from "../../../net/listener/index.ts";
import { type Cas, writeCas } from "../../../state/keyspace/index.ts";
import type { Refusal } from "../commands/result.ts";
import { statuses } from "../refusals.ts";

const answerMagic = 0x81;
export const headerBytes = 24;

const texts: ReadonlyMap<number, Uint8Array> = new Map(
  (
    [
      [statuses.notFound, "Not found"],
      [statuses.exists, "Data exists for key."],
      [statuses.tooLarge, "Too large."],
      [statuses.invalidArguments, "Invalid arguments"],
      [statuses.notStored, "Not stored."],
      [statuses.notNumeric, "Non-numeric server-side value for incr or decr"],
      [statuses.authenticationFailed, "Auth failure."],
      [statuses.unknownCommand, "Unknown command"],
      [statuses.outOfMemory, "Out of memory"],
    ] as const
  ).map(([status, text]) => [status, utf8(text)]),
);

/** Of a request, what its answer repeats. */
export interface Repeated {
  readonly opcode: number;
  /** Four bytes. */
  readonly opaque: Uint8Array;
}

export interface Body {
  readonly extras?: Uint8Array;
  readonly key?: Uint8Array;
  readonly value?: Uint8Array;
  readonly cas?: Cas;
}

export function writeAnswer(
  output: Output,
  { opcode, opaque }: Repeated,
  status: number,
  { extras = emptyBytes, key = emptyBytes, value = emptyBytes, cas = 0 }: Body,
): void {
  const header = new Uint8Array(headerBytes);
  header[0] = answerMagic;
  header[1] = opcode;
  header[2] = key.length >>> 8;
  header[3] = key.length & 0xff;
  header[4] = extras.length;
  header[6] = status >>> 8;
  header[7] = status & 0xff;
  writeU32(header, 8, extras.length + key.length + value.length);
  header.set(opaque, 12);
  writeCas(header, 16, cas);
  output.bytes(header);
  output.bytes(extras);
  output.bytes(key);
  output.bytes(value);
}

/** With the text that Memcached has for it. */
export function writeError(output: Output, repeated: Repeated, status: number): void {
  writeAnswer(output, repeated, status, { value: texts.get(status) ?? emptyBytes });
}

export function writeRefusal(output: Output, repeated: Repeated, { status, text }: Refusal): void {
  writeAnswer(output, repeated, status, { value: texts.get(status) ?? utf8(text) });
}
