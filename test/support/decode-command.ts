// Commands of the log as tests look at them: by kind, with the request still encoded.

import type { CommandKind } from "../../src/state/apply/index.ts";
import { DecodeError } from "../../src/base/index.ts";
import { decodeRawCommand, messageDescriptors } from "../../src/wire/index.ts";
import type { CommandEnvelope } from "../../src/wire/index.ts";

export interface DecodedCommand extends CommandEnvelope {
  readonly kind: CommandKind;
  readonly body: Uint8Array;
}

const fields = messageDescriptors["quoratepb.Command"]?.fields ?? [];

/** Throws DecodeError. */
export function decodeCommand(data: Uint8Array): DecodedCommand {
  const { field, ...command } = decodeRawCommand(data);
  const kind = fields.find(({ number, oneof }) => number === field && oneof === "body")?.property;
  if (kind === undefined) {
    throw new DecodeError(`command: unknown field ${field}`);
  }
  return { ...command, kind: kind as CommandKind };
}
