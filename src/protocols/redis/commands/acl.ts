// What the rules of ACL SETUSER permit. A user has one or more selectors, and one of them must
// permit a command as a whole: its name, its keys and its channels.

import { utf8 } from "../../../base/index.ts";
import type { AuthReader } from "../../../node/handle.ts";
import type { Work } from "../../../state/keyspace/index.ts";
import { AclRules, type AclSelector, type AclUser } from "../../../wire/index.ts";
import { Glob } from "../glob.ts";
import { AclDenial, type MissingRight } from "./acl-denial.ts";
import { latin1, latin1Bytes, optionOf } from "./arguments/arguments.ts";
import { categoriesOf, fullNameOf } from "./categories.ts";
import { commands } from "./index.ts";
import { accessOf } from "./key-access.ts";
import { keysOf } from "./rights.ts";
import type { ScriptAcl } from "./scripts/script-runner.ts";
import { patternOf } from "./keys/sort-options.ts";

type Args = readonly Uint8Array[];

/** Bits. What tells nothing of a value, as EXISTS, needs a pattern with either. */
const reads = 1;
const writes = 2;

const alwaysPermitted = new Set(["auth", "hello", "quit", "reset"]);
/** Of several selectors, the one that came furthest names what is missing. */
const ranks = { command: 0, key: 1, channel: 2 } as const;
const decodedMax = 256;

function globOf(pattern: string): Glob {
  return new Glob(latin1Bytes(pattern));
}

function neededFor(flags: string): number {
  return (flags.includes("access") ? reads : 0) | (/insert|update|delete/.test(flags) ? writes : 0);
}

function keysOfAny(name: string, fullName: string, args: Args): Args {
  const command = commands.get(name);
  if (command !== undefined) {
    return keysOf(command, args);
  }
  if (fullName === "memory|usage") {
    return args.slice(1, 2);
  }
  return name === "watch" ? args : [];
}

function channelsOf(name: string, args: Args): Args {
  if (name === "publish" || name === "spublish") {
    return args.slice(0, 1);
  }
  return name === "subscribe" || name === "ssubscribe" || name === "psubscribe" ? args : [];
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

  missingRight(name: string, args: Args, work: Work | undefined): MissingRight | undefined {
    const fullName = fullNameOf(name, args);
    const permitted = this.#permitted.get(fullName) ?? this.#decide(name, fullName);
    if (permitted !== true && !permitted.includes(optionOf(args[0]).toLowerCase())) {
      return { reason: "command", name: utf8(fullName) };
    }
    const key = this.#deniedKey(name, fullName, args, work);
    if (key !== undefined) {
      return { reason: "key", name: key };
    }
    const isPattern = name === "psubscribe";
    const channel = channelsOf(name, args).find((each) => !this.hasChannel(each, isPattern, work));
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

  #decide(name: string, fullName: string): true | readonly string[] {
    const categories = ["all", ...categoriesOf(fullName)].map((category) => `@${category}`);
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

  #deniedKey(name: string, fullName: string, args: Args, work?: Work): Uint8Array | undefined {
    const { keys } = this.#rules;
    if (keys[0] === "~*") {
      return undefined;
    }
    const { first, others } = accessOf(name, fullName, args);
    const denied = keysOfAny(name, fullName, args).find(
      (key, at) => !this.hasKey(key, neededFor(at === 0 ? first : others), work),
    );
    // BY and GET may lead to any key.
    const mustNameKeys = (name === "sort" || name === "sort_ro") && !keys.includes("%R~*");
    return denied ?? (mustNameKeys ? patternOf(args) : undefined);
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

  /** `name` is that of a command, in lower case. `work` is that of a script which calls it. */
  missingRight(name: string, args: Args, work?: Work): MissingRight | undefined {
    if (alwaysPermitted.has(name)) {
      return undefined;
    }
    let furthest: MissingRight | undefined;
    let rankMax = -1;
    for (const selector of this.#selectors) {
      work?.read(1 + args.length, 0);
      const missing = selector.missingRight(name, args, work);
      if (missing === undefined) {
        return undefined;
      }
      const rank = ranks[missing.reason] * (args.length + 1) + args.indexOf(missing.name) + 1;
      if (rank > rankMax) {
        [furthest, rankMax] = [missing, rank];
      }
    }
    return furthest ?? { reason: "command", name: utf8(name) };
  }

  denialOf(name: string, args: Args): AclDenial | undefined {
    const missing = this.missingRight(name, args);
    return missing && new AclDenial("NOPERM", this.#rules.user, missing);
  }

  denialInScript(name: string, args: Args, work: Work): AclDenial | undefined {
    const missing = this.missingRight(name, args, work);
    return missing && new AclDenial("ERR ACL failure in script:", this.#rules.user, missing);
  }

  mayRead(key: Uint8Array): boolean {
    return this.#selectors.some((selector) => selector.hasKey(key, reads));
  }

  mayHear(name: Uint8Array, isPattern: boolean): boolean {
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
