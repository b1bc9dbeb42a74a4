// The envelope of a command in the raft log (quoratepb.Command), written around the bytes of a
// request as they came, and read without decoding them. Which field holds the requests of which
// kind of command stands in src/state/apply/commands.ts.

import { DecodeError, emptyBytes, varintLength, writeVarint } from "../base/index.ts";
import { sharedReader } from "./reader.ts";
import { sharedWriter as writer } from "./writer.ts";

/** Who proposed a command; `user` is empty while auth is off. */
export interface CommandEnvelope {
  /** The proposing member; it alone knows `sequence`. */
  readonly origin: bigint;
  readonly sequence: number;
  readonly user: string;
  readonly authRevision: number;
  /** The command is void in an entry of a later term; when undefined, it is valid in any. */
  readonly lastTerm?: number | undefined;
  /** Only of an operation; see quoratepb.Command. */
  readonly taken?: number | undefined;
  /** As `commandSecondsOf` gives it. */
  readonly unixSeconds?: number | undefined;
}

/** What tells a proposal apart from all others, and from itself when it was made again. */
export interface ProposalNumber {
  readonly origin: bigint;
  readonly sequence: number;
  readonly lastTerm: number;
}

export interface RawCommand extends CommandEnvelope {
  /** The field of quoratepb.Command that holds the request; it tells the kind of command. */
  readonly field: number;
  /** The encoded request, a view into the entry. */
  readonly body: Uint8Array;
}

const takenTag = 0x30;
const timeTag = 0x38;

/** From 1978 to 3058, as a varint has five bytes. */
export function commandSecondsOf(unixMs: number): number {
  return Math.min(Math.max(Math.floor(unixMs / 1_000), 2 ** 28), 2 ** 35 - 1);
}

/** `body` is the encoded request that belongs into `field`. */
export function encodeRawCommand(
  field: number,
  body: Uint8Array,
  envelope: CommandEnvelope,
): Uint8Array {
  writer.begin();
  writer.bytes(body);
  writer.tag(field * 8 + 2);
  if (envelope.unixSeconds !== undefined) {
    writer.uint64(envelope.unixSeconds);
    writer.tag(timeTag);
  }
  if (envelope.taken !== undefined) {
    writer.uint64(envelope.taken);
    writer.tag(takenTag);
  }
  if (envelope.lastTerm !== undefined) {
    writer.uint64(envelope.lastTerm);
    writer.tag(0x28);
  }
  if (envelope.authRevision !== 0) {
    writer.uint64(envelope.authRevision);
    writer.tag(0x20);
  }
  if (envelope.user !== "") {
    writer.string(envelope.user);
    writer.tag(0x1a);
  }
  if (envelope.sequence !== 0) {
    writer.uint64(envelope.sequence);
    writer.tag(0x10);
  }
  if (envelope.origin !== 0n) {
    writer.fixed64(envelope.origin);
    writer.tag(0x09);
  }
  return writer.finish();
}

/**
 * Moves the shared reader behind the tag `wanted` of the envelope, or else behind that of the
 * request. Returns that tag; 0 when there is none.
 */
function seek(data: Uint8Array, wanted: number): number {
  const reader = sharedReader.begin(data);
  while (reader.offset < reader.limit) {
    const tag = reader.tag();
    if (tag === wanted || tag > timeTag) {
      return tag;
    }
    if (tag === 0x09) {
      reader.offset += 8;
    } else if (tag === 0x1a) {
      reader.bytes();
    } else {
      reader.uint64();
    }
  }
  return 0;
}

/** The field that holds the request, found without reading the rest; 0 when there is none. */
export function commandFieldOf(data: Uint8Array): number {
  return seek(data, -1) >>> 3;
}

/** Changes it in the command, if it has one, before anybody else has seen the bytes. */
export function setTaken(data: Uint8Array, taken: number): void {
  if (seek(data, takenTag) === takenTag) {
    data[sharedReader.offset] = taken;
  }
}

/** The same for its time. */
export function setCommandSeconds(data: Uint8Array, unixSeconds: number): void {
  if (varintLength(readCommandSeconds(data) ?? 0) === 5) {
    writeVarint(data, sharedReader.offset - 5, unixSeconds);
  }
}

export function readCommandSeconds(data: Uint8Array): number | undefined {
  return seek(data, timeTag) === timeTag ? sharedReader.uint64() : undefined;
}

/** Undefined for a command that is valid in any term, which is proposed once only. */
export function proposalNumberOf(data: Uint8Array): ProposalNumber | undefined {
  const reader = sharedReader.begin(data);
  let origin = 0n;
  let sequence = 0;
  while (reader.offset < reader.limit) {
    const tag = reader.tag();
    if (tag === 0x09) {
      origin = reader.fixed64Big();
    } else if (tag === 0x10) {
      sequence = reader.uint64();
    } else if (tag === 0x1a) {
      reader.bytes();
    } else if (tag === 0x20) {
      reader.uint64();
    } else {
      return tag === 0x28 ? { origin, sequence, lastTerm: reader.uint64() } : undefined;
    }
  }
  return undefined;
}

/** The same command, to be proposed again: valid up to another term. */
export function withLastTerm(data: Uint8Array, lastTerm: number): Uint8Array {
  const { field, body, ...envelope } = decodeRawCommand(data);
  return encodeRawCommand(field, body, { ...envelope, lastTerm });
}

/**
 * Reads an envelope. Throws DecodeError for malformed bytes, for fields that are not known here and
 * for more than one request: skipping what others execute would make members differ.
 */
export function decodeRawCommand(data: Uint8Array): RawCommand {
  const reader = sharedReader.begin(data);
  let origin = 0n;
  let sequence = 0;
  let user = "";
  let authRevision = 0;
  let lastTerm: number | undefined;
  let taken: number | undefined;
  let unixSeconds: number | undefined;
  let field = 0;
  let body: Uint8Array = emptyBytes;
  while (reader.offset < reader.limit) {
    const tag = reader.tag();
    switch (tag) {
      case 0x09:
        origin = reader.fixed64Big();
        break;
      case 0x10:
        sequence = reader.uint64();
        break;
      case 0x1a:
        user = reader.string();
        break;
      case 0x20:
        authRevision = reader.uint64();
        break;
      case 0x28:
        lastTerm = reader.uint64();
        break;
      case takenTag:
        taken = reader.uint64();
        break;
      case timeTag:
        unixSeconds = reader.uint64();
        break;
      default:
        if ((tag & 7) !== 2 || tag < 8 || field !== 0) {
          throw new DecodeError(`command: unknown field ${tag >>> 3}`);
        }
        field = tag >>> 3;
        body = reader.bytes();
    }
  }
  if (field === 0) {
    throw new DecodeError("command: no request");
  }
  return { origin, sequence, user, authRevision, lastTerm, taken, unixSeconds, field, body };
}
