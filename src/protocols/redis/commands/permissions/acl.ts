// Checks commands against the rules of ACL SETUSER. A user has one or more selectors, and one of
// them must permit a command as a whole: its name, its keys and its channels.

import { utf8 } from "../../../../base/index.ts";
import type { AuthReader } from "../../../../node/handle.ts";
import type { Work } from "../../../../state/keyspace/index.ts";
import { AclRules, type AclSelector, type AclUser } from "../../../../wire/index.ts";
import { Glob } from "../../glob.ts";
import { AclDenial, type MissingPermission } from "./denial.ts";
import { type Args, latin1, latin1Bytes, optionOf } from "../arguments/arguments.ts";
import type { Command, ScriptAcl } from "../command.ts";
import { missingCommands } from "./missing-commands.ts";
import {
  calledCommand,
  type Category,
  channelsOf,
  type CommandSpec,
  keysWithFlags,
} from "../spec.ts";

/**
 * Bit flags. A command that reveals nothing of a value, such as EXISTS, needs a pattern with
 * either.
 */
const reads = 1;
const writes = 2;

/** Of several selectors, the one that came furthest names what is missing. */
const ranks = { command: 0, key: 1, channel: 2 } as const;
const decodedMax = 256;

function globOf(pattern: string): Glob {
  return new Glob(latin1Bytes(pattern));
}

function neededFor(flags: string): number {
  return (flags.includes("access") ? reads : 0) | (/insert|update|delete/.test(flags) ? writes : 0);
}

/** Whether rules name its subcommands, and not just its first argument. */
export function hasAclSubcommands(command: CommandSpec | undefined): boolean {
  return command?.subcommands !== undefined && !command.traits.includes("opaqueSubcommands");
}

/** What rules see of a call: the subcommand, also one that only Redis has, or else the command. */
export function aclSubjectOf(
  command: CommandSpec,
  args: Args,
): Pick<CommandSpec, "fullName" | "categories"> {
  if (!hasAclSubcommands(command)) {
    return command;
  }
  const called = calledCommand(command, args);
  if (called !== command) {
    return called;
  }
  const fullName = `${command.name}|${optionOf(args[0]).toLowerCase()}`;
  const categories = missingCommands.get(fullName);
  return categories === undefined ? command : { fullName, categories };
}

class Selector {
  readonly #rules: AclSelector;
  readonly #keys: readonly { readonly glob: Glob; readonly access: number }[];
  readonly #channels: readonly Glob[];
  /** By full name: true, or the first arguments that it is permitted with, as by "+select|0". */
  readonly #permitted = new Map<string, true | readonly string[]>();

  constructor(rules: AclSelector) {
    this.#rules = rules;
    this.#keys = rules.keys.map((rule) => ({
      glob: globOf(rule.slice(rule.indexOf("~") + 1)),
      access: (rule.startsWith("%W") ? 0 : reads) | (rule.startsWith("%R") ? 0 : writes),
    }));
    this.#channels = rules.channels.map((rule) => globOf(rule.slice(1)));
  }

  missingPermission(
    command: CommandSpec,
    args: Args,
    work: Work | undefined,
  ): MissingPermission | undefined {
    const { fullName, categories } = aclSubjectOf(command, args);
    const permitted =
      this.#permitted.get(fullName) ?? this.#decide(command.name, fullName, categories);
    if (permitted !== true && !permitted.includes(optionOf(args[0]).toLowerCase())) {
      return { reason: "command", name: utf8(fullName) };
    }
    const key = this.#deniedKey(command, args, work);
    if (key !== undefined) {
      return { reason: "key", name: key };
    }
    const isPattern = command.channels?.kind === "patterns";
    const channel = channelsOf(command, args).find(
      (each) => !this.hasChannel(each, isPattern, work),
    );
    return channel && { reason: "channel", name: channel };
  }

  hasKey(key: Uint8Array, needed: number, work?: Work): boolean {
    work?.spend(this.#keys.length);
    return this.#keys.some(
      ({ glob, access }) => (access & needed) === needed && glob.matches(key, work),
    );
  }

  /** A pattern must be one of the user's own, letter for letter. */
  hasChannel(name: Uint8Array, isPattern: boolean, work?: Work): boolean {
    const { channels } = this.#rules;
    work?.spend(channels.length);
    return isPattern
      ? channels[0] === "&*" || channels.includes(`&${latin1(name)}`)
      : this.#channels.some((glob) => glob.matches(name, work));
  }

  #decide(name: string, fullName: string, own: readonly Category[]): true | readonly string[] {
    const categories = ["all", ...own].map((category) => `@${category}`);
    const covering = new Set([name, fullName, ...categories]);
    const rules = this.#rules.commands;
    const last = rules.findLastIndex((rule) => covering.has(rule.slice(1)));
    const prefix = `+${fullName}|`;
    const permitted =
      rules[last]?.startsWith("+") === true ||
      rules
        .filter((rule, at) => at > last && rule.startsWith(prefix))
        .map((rule) => rule.slice(prefix.length));
    this.#permitted.set(fullName, permitted);
    return permitted;
  }

  #deniedKey(
    command: CommandSpec & Pick<Command, "keyPattern">,
    args: Args,
    work?: Work,
  ): Uint8Array | undefined {
    const { keys } = this.#rules;
    if (keys[0] === "~*") {
      return undefined;
    }
    const [denied] =
      keysWithFlags(command, args).find(
        ([key, flags]) => !this.hasKey(key, neededFor(flags), work),
      ) ?? [];
    return denied ?? (keys.includes("%R~*") ? undefined : command.keyPattern?.(args));
  }
}

const byUser = new WeakMap<AclUser, Acl>();
const byEncoding = new Map<string, Acl>();

export class Acl implements ScriptAcl {
  readonly #rules: AclRules;
  readonly #selectors: readonly Selector[];
  #encoded: Uint8Array | undefined;

  constructor(rules: AclRules) {
    this.#rules = rules;
    this.#selectors = rules.selectors.map((each) => new Selector(each));
  }

  /** Undefined for no bytes. Throws DecodeError. */
  static decode(encoded: Uint8Array): Acl | undefined {
    if (encoded.length === 0) {
      return undefined;
    }
    const text = latin1(encoded);
    const acl = byEncoding.get(text) ?? new Acl(AclRules.decode(encoded));
    if (byEncoding.size >= decodedMax) {
      byEncoding.clear();
    }
    byEncoding.set(text, acl);
    return acl;
  }

  get encoded(): Uint8Array {
    this.#encoded ??= AclRules.encode(this.#rules);
    return this.#encoded;
  }

  /** `work` is that of a script which calls it. */
  missingPermission(command: CommandSpec, args: Args, work?: Work): MissingPermission | undefined {
    if (command.flags.includes("no_auth")) {
      return undefined;
    }
    let furthest: MissingPermission | undefined;
    let rankMax = -1;
    for (const selector of this.#selectors) {
      work?.read(1 + args.length, 0);
      const missing = selector.missingPermission(command, args, work);
      if (missing === undefined) {
        return undefined;
      }
      const rank = ranks[missing.reason] * (args.length + 1) + args.indexOf(missing.name) + 1;
      if (rank > rankMax) {
        [furthest, rankMax] = [missing, rank];
      }
    }
    return furthest ?? { reason: "command", name: utf8(command.name) };
  }

  denialOf(command: CommandSpec, args: Args): AclDenial | undefined {
    const missing = this.missingPermission(command, args);
    return missing && new AclDenial("NOPERM", this.#rules.user, missing);
  }

  denialInScript(command: CommandSpec, args: Args, work: Work): AclDenial | undefined {
    const missing = this.missingPermission(command, args, work);
    return missing && new AclDenial("ERR ACL failure in script:", this.#rules.user, missing);
  }

  mayRead(key: Uint8Array): boolean {
    return this.#selectors.some((selector) => selector.hasKey(key, reads));
  }

  maySubscribe(name: Uint8Array, isPattern: boolean): boolean {
    return this.#selectors.some((selector) => selector.hasChannel(name, isPattern));
  }
}

/** Undefined for a user whom ACL SETUSER has not made. The same object until the user changes. */
export function aclOf(auth: Pick<AuthReader, "user">, user: string): Acl | undefined {
  const record = user === "" ? undefined : auth.user(user)?.acl;
  if (record === undefined) {
    return undefined;
  }
  let acl = byUser.get(record);
  if (acl === undefined) {
    acl = new Acl({ user, selectors: record.selectors });
    byUser.set(record, acl);
  }
  return acl;
}
