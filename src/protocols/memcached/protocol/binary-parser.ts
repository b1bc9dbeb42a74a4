// Reads requests of the binary protocol: a header of 24 bytes, then extras, key and value.

import { readU32, utf8 } from "../../../base/index.ts";
import { protectedModeText } from "../../../admission/index.ts";
import { type Cas, readCas } from "../../../state/keyspace/index.ts";
import { fitsItem } from "../commands/execution.ts";
import { outOfMemory, statuses, tooLarge } from "../refusals.ts";
import type { Session } from "../session/session.ts";
import { headerBytes, writeAnswer, writeError, writeRefusal } from "./binary-answer.ts";
import { binaryCommands, type BinaryRequest, loginOpcodes } from "./binary-commands.ts";
import type { Input } from "./input.ts";
import { answerOnly, type Parser, refuseValue, type Request, Action } from "./request.ts";

const requestMagic = 0x80;
const keyBytesMax = 250;

interface Header {
  readonly opcode: number;
  readonly opaque: Uint8Array;
  readonly keyBytes: number;
  readonly extrasBytes: number;
  readonly bodyBytes: number;
  readonly cas: Cas;
}

function parseHeader(bytes: Uint8Array): Header {
  const [, opcode = 0, keyHigh = 0, keyLow = 0, extrasBytes = 0] = bytes;
  return {
    opcode,
    opaque: bytes.subarray(12, 16),
    keyBytes: keyHigh * 256 + keyLow,
    extrasBytes,
    bodyBytes: readU32(bytes, 8),
    cas: readCas(bytes, 16),
  };
}

/** After what cannot be understood nothing that follows can be. */
function refuseAndEnd(header: Header, status: number): Action {
  return new Action((session, output) => {
    writeError(output, header, status);
    session.end();
  });
}

function deny(header: Header): Action {
  return new Action((session, output) => {
    writeAnswer(output, header, statuses.authenticationFailed, { value: utf8(protectedModeText) });
    session.end();
  });
}

export class BinaryParser implements Parser {
  readonly #input: Input;
  /** Of a request whose body is still to come. */
  #header: Header | undefined;
  /** Of that request. */
  #takesValue = false;

  constructor(input: Input) {
    this.#input = input;
  }

  next(session: Session): Request | Action | undefined {
    if (this.#header === undefined) {
      const bytes = this.#input.take(headerBytes);
      if (bytes === undefined) {
        return undefined;
      }
      if (bytes[0] !== requestMagic) {
        return new Action((ended) => ended.end());
      }
      const header = parseHeader(bytes);
      const refusal = this.#refusalOf(session, header);
      if (refusal !== undefined) {
        return refusal;
      }
      this.#header = header;
      this.#takesValue =
        fits(header) && !session.services.admission.memory.buffered.refuses(header.bodyBytes);
    }
    const header = this.#header;
    if (session.client.isDenied) {
      return deny(header);
    }
    if (!this.#takesValue) {
      return this.#refuseValue(header);
    }
    const body = this.#input.take(header.bodyBytes);
    if (body === undefined) {
      return undefined;
    }
    this.#header = undefined;
    return parse(header, body);
  }

  /** Said before the body has come. */
  #refusalOf(session: Session, header: Header): Request | Action | undefined {
    const { opcode, keyBytes, extrasBytes, bodyBytes } = header;
    if (keyBytes + extrasBytes > bodyBytes) {
      return refuseAndEnd(header, statuses.unknownCommand);
    }
    if (!session.client.isLoggedIn && !loginOpcodes.has(opcode)) {
      return refuseAndEnd(header, statuses.authenticationFailed);
    }
    if (keyBytes > keyBytesMax) {
      return refuseAndEnd(header, statuses.invalidArguments);
    }
    return undefined;
  }

  /** Said when the key has come. The value is dropped. */
  #refuseValue(header: Header): Request | undefined {
    const { keyBytes, extrasBytes, bodyBytes } = header;
    const head = this.#input.take(extrasBytes + keyBytes);
    if (head === undefined) {
      return undefined;
    }
    this.#header = undefined;
    this.#input.skip(bodyBytes - head.length);
    const counter = fits(header) ? "store_no_memory" : "store_too_large";
    return refuseValue(parse(header, head), counter, (output, refusal) =>
      writeRefusal(output, header, refusal ?? (fits(header) ? outOfMemory : tooLarge)),
    );
  }
}

function fits({ keyBytes, extrasBytes, bodyBytes }: Header): boolean {
  return fitsItem(keyBytes, bodyBytes - keyBytes - extrasBytes);
}

function parse(header: Header, body: Buffer): Request | Action {
  const { opcode, opaque, cas, keyBytes, extrasBytes } = header;
  const command = binaryCommands.get(opcode);
  if (command === undefined) {
    return answerOnly((output) => writeError(output, header, statuses.unknownCommand));
  }
  const valueAt = extrasBytes + keyBytes;
  const request: BinaryRequest = {
    opcode,
    opaque,
    cas,
    extras: body.subarray(0, extrasBytes),
    key: body.subarray(extrasBytes, valueAt),
    value: body.subarray(valueAt),
  };
  const isWellFormed =
    command.extrasBytes.includes(extrasBytes) &&
    command.hasKey !== (keyBytes === 0) &&
    (command.hasValue || request.value.length === 0);
  return isWellFormed ? command.parse(request) : refuseAndEnd(header, statuses.invalidArguments);
}
