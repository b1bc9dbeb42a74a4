// Parses the first line of a script or a library: "#!lua flags=no-writes", "#!lua name=a".

import { ErrorReply } from "../../resp/reply.ts";
import { splitInline } from "../../resp/inline-request.ts";
import { latin1 } from "../arguments/arguments.ts";

/** In the order in which FUNCTION LIST tells them. */
export const scriptFlags: readonly string[] = [
  "no-writes",
  "allow-oom",
  "allow-stale",
  "no-cluster",
  "allow-cross-slot-keys",
];

export interface ScriptHeader {
  /** Undefined for a script without such a line. */
  readonly flags: ReadonlySet<string> | undefined;
  readonly sizeBytes: number;
}

const noHeader: ScriptHeader = { flags: undefined, sizeBytes: 0 };

const lineFeed = 0x0a;

function hasHeader(text: Uint8Array): boolean {
  return text[0] === 0x23 && text[1] === 0x21;
}

/** Throws ErrorReply. */
export function scriptHeaderOf(text: Uint8Array): ScriptHeader {
  if (!hasHeader(text)) {
    return noHeader;
  }
  const sizeBytes = text.indexOf(lineFeed);
  if (sizeBytes === -1) {
    throw new ErrorReply("ERR Invalid script shebang");
  }
  const words = splitInline(latin1(text.subarray(0, sizeBytes)));
  if (words === undefined) {
    throw new ErrorReply("ERR Invalid engine in script shebang");
  }
  const [engine, ...options] = words;
  if (engine !== "#!lua") {
    throw new ErrorReply(`ERR Unexpected engine in script shebang: ${engine}`);
  }
  const flags = new Set<string>();
  for (const option of options) {
    if (!option.startsWith("flags=")) {
      throw new ErrorReply(`ERR Unknown lua shebang option: ${option}`);
    }
    const given = option.slice("flags=".length);
    for (const flag of given === "" ? [] : given.split(",")) {
      if (!scriptFlags.includes(flag)) {
        throw new ErrorReply(`ERR Unexpected flag in script shebang: ${flag}`);
      }
      flags.add(flag);
    }
  }
  return { flags, sizeBytes };
}

export const wrongFunctionName =
  "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least " +
  "one character long";

/** Also for the name of a library. */
export function isFunctionName(name: string): boolean {
  return /^\w+$/.test(name);
}

export interface LibraryHeader {
  readonly name: string;
  readonly sizeBytes: number;
}

/** Throws ErrorReply. */
export function libraryHeaderOf(code: Uint8Array): LibraryHeader {
  if (!hasHeader(code)) {
    throw new ErrorReply("ERR Missing library metadata");
  }
  const sizeBytes = code.indexOf(lineFeed);
  const words = sizeBytes === -1 ? undefined : splitInline(latin1(code.subarray(0, sizeBytes)));
  if (words === undefined) {
    throw new ErrorReply("ERR Invalid library metadata");
  }
  const [engine = "", ...options] = words;
  let name: string | undefined;
  for (const option of options) {
    if (!/^name=/i.test(option)) {
      throw new ErrorReply(`ERR Invalid metadata value given: ${option}`);
    }
    if (name !== undefined) {
      throw new ErrorReply("ERR Invalid metadata value, name argument was given multiple times");
    }
    name = option.slice("name=".length);
  }
  if (name === undefined) {
    throw new ErrorReply("ERR Library name was not given");
  }
  if (!isFunctionName(name)) {
    throw new ErrorReply(wrongFunctionName);
  }
  if (engine.slice(2).toLowerCase() !== "lua") {
    throw new ErrorReply(`ERR Engine '${engine.slice(2)}' not found`);
  }
  return { name, sizeBytes };
}
