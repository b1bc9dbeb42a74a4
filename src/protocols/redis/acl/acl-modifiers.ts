// Parses the rules of ACL SETUSER, and normalizes them for the log (auth/acl-changes.ts). Strings
// have a character for each byte.

import { hash } from "node:crypto";
import { totalLength } from "../../../base/index.ts";
import { hasAclSubcommands } from "../commands/permissions/acl.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import { missingCommands } from "../commands/permissions/missing-commands.ts";
import { allCategories, type CommandSpec } from "../commands/spec.ts";
import { ErrorReply } from "../resp/reply.ts";

export interface Modifier {
  readonly word: string;
  /** The argument that it comes from, for errors. */
  readonly typed: string;
}

/** Every member must apply them. It is more than one user may have. */
const modifiersBytesMax = 20 * 1024;

const syntax = "Syntax error";
const unknownName = "Unknown command or category name in ACL";
const badHash =
  "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters";
export const tooManyRules = "The rules of a user may take 16 KiB";

const userWords = new Set(
  "on off nopass resetpass sanitize-payload skip-sanitize-payload clearselectors reset".split(" "),
);
const selectorWords: ReadonlyMap<string, string> = new Map([
  ["allkeys", "~*"],
  ["allchannels", "&*"],
  ["allcommands", "+@all"],
  ["nocommands", "-@all"],
  ["resetkeys", "resetkeys"],
  ["resetchannels", "resetchannels"],
]);

export function hasBlanks(text: string): boolean {
  return /[ \t-\r]/.test(text) || text.includes("\0");
}

export function passwordHashOf(password: Uint8Array): string {
  return hash("sha256", password);
}

function shown(typed: string): string {
  return Buffer.from(typed, "latin1").toString();
}

export function modifierError(typed: string, cause: string): ErrorReply {
  return new ErrorReply(`ERR Error in ACL SETUSER modifier '${shown(typed)}': ${cause}`);
}

/** Commands and subcommands, by their full names. */
type Specs = ReadonlyMap<string, CommandSpec>;

function isKnown(fullName: string, specs: Specs): boolean {
  const isOpaque =
    fullName.includes("|") && specs.get(fullName)?.traits.includes("opaqueSubcommands");
  return missingCommands.has(fullName) || (specs.has(fullName) && isOpaque !== true);
}

/** The error for an invalid rule such as "+get", "-@admin" or "+select|0". */
function errorOfCommandRule(rule: string, specs: Specs): string | undefined {
  const name = rule.slice(1);
  if (name.startsWith("@")) {
    return name === "@all" || allCategories.some((each) => each === name.slice(1))
      ? undefined
      : unknownName;
  }
  if (isKnown(name, specs)) {
    return undefined;
  }
  const [, command = "", argument = ""] = /^\+(.*)\|(.*)$/s.exec(rule) ?? [];
  if (!isKnown(command, specs)) {
    return unknownName;
  }
  if (command.includes("|")) {
    return "Allowing first-arg of a subcommand is not supported";
  }
  if (!/^[!-~]{1,64}$/.test(argument)) {
    return syntax;
  }
  return hasAclSubcommands(specs.get(command)) ? unknownName : undefined;
}

function selectorWordOf(text: string, typed: string, specs: Specs): string {
  const lower = text.toLowerCase();
  if (/^[+-]/.test(text)) {
    const fault = errorOfCommandRule(lower, specs);
    if (fault !== undefined) {
      throw modifierError(typed, fault);
    }
    return lower;
  }
  const word =
    selectorWords.get(lower) ??
    text.replace(/^%(rw|wr)~/i, "~").replace(/^%[rw]~/, (sign) => sign.toUpperCase());
  if (!selectorWords.has(lower) && (!/^(&|~|%[RW]~)/.test(word) || hasBlanks(word))) {
    throw modifierError(typed, syntax);
  }
  return word;
}

function wordsOf(typed: string, specs: Specs): readonly string[] {
  const [sign, rest] = [typed[0], typed.slice(1)];
  if (sign === undefined) {
    return [];
  }
  if (sign === ">" || sign === "<") {
    return [(sign === ">" ? "#" : "!") + passwordHashOf(Buffer.from(rest, "latin1"))];
  }
  if (sign === "#" || sign === "!") {
    if (!/^[0-9a-f]{64}$/.test(rest)) {
      throw modifierError(typed, badHash);
    }
    return [typed];
  }
  if (sign === "(") {
    const inner = rest.slice(0, -1).match(/[^ \t-\r]+/g) ?? [];
    return ["(", ...inner.map((text) => selectorWordOf(text, typed, specs)), ")"];
  }
  return [
    userWords.has(typed.toLowerCase()) ? typed.toLowerCase() : selectorWordOf(typed, typed, specs),
  ];
}

/** A selector in parentheses may come as several arguments. */
function withWholeSelectors(texts: readonly string[]): readonly string[] {
  const whole: string[] = [];
  let open: string[] = [];
  for (const text of texts) {
    open.push(text);
    if (open[0]?.startsWith("(") !== true || text.endsWith(")")) {
      whole.push(open.join(" "));
      open = [];
    }
  }
  if (open[0] !== undefined) {
    throw new ErrorReply(
      `ERR Unmatched parenthesis in acl selector starting at '${shown(open[0])}'.`,
    );
  }
  return whole;
}

/** Throws ErrorReply. */
export function parseModifiers(args: readonly Uint8Array[], specs: Specs): readonly Modifier[] {
  if (totalLength(args) + args.length > modifiersBytesMax) {
    throw new ErrorReply(`ERR ${tooManyRules}`);
  }
  return withWholeSelectors(args.map(latin1)).flatMap((typed) =>
    wordsOf(typed, specs).map((word) => ({ word, typed })),
  );
}
