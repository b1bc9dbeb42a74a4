// Applies ACL SETUSER to a user. Its modifiers arrive validated and normalized
// (acl/acl-modifiers.ts); what the rules permit is known to permissions/acl.ts.

import type { AclChange, AclSelector, AclUser } from "../../wire/index.ts";

/**
 * Of all rules of a user. They stand in each entry of the log that has a script of it.
 * @limit redis: ACL rules of a user. `ACL SETUSER` fails.
 */
const rulesBytesMax = 16 * 1024;

export type AclFaultReason = "hasAllChannels" | "hasAllKeys" | "noSuchPassword" | "tooLarge";

export interface AclFault {
  readonly reason: AclFaultReason;
  /** The index of the modifier. */
  readonly at: number;
}

type Mutable<T> = { -readonly [Field in keyof T]: T[Field] };

const allKeys = "~*";
const allChannels = "&*";

function patternOf(keyRule: string): string {
  return keyRule.slice(keyRule.indexOf("~"));
}

function withKeys(keys: readonly string[], rule: string): readonly string[] {
  const pattern = patternOf(rule);
  const at = keys.findIndex((each) => patternOf(each) === pattern);
  // Two different kinds of access are both reading and writing.
  const merged = at < 0 ? [...keys, rule] : keys.with(at, keys[at] === rule ? rule : pattern);
  return merged.includes(allKeys) ? [allKeys] : merged;
}

/** The last rule that matches decides, so those go that the new one covers. */
function withCommands(commands: readonly string[], rule: string): readonly string[] {
  const name = rule.slice(1);
  const isCovered = (each: string): boolean =>
    name === "@all" || each.slice(1) === name || each.startsWith(`${name}|`, 1);
  return [...commands.filter((each) => !isCovered(each)), rule];
}

function including(list: readonly string[], item: string): readonly string[] {
  return list.includes(item) ? list : [...list, item];
}

function changeSelector(selector: Mutable<AclSelector>, word: string): AclFaultReason | undefined {
  if (word === "resetkeys") {
    selector.keys = [];
  } else if (word === "resetchannels") {
    selector.channels = [];
  } else if (word.startsWith("&")) {
    if (word !== allChannels && selector.channels[0] === allChannels) {
      return "hasAllChannels";
    }
    selector.channels = word === allChannels ? [word] : including(selector.channels, word);
  } else if (/^[~%]/.test(word)) {
    if (word !== allKeys && selector.keys[0] === allKeys) {
      return "hasAllKeys";
    }
    selector.keys = withKeys(selector.keys, word);
  } else {
    selector.commands = withCommands(selector.commands, word);
  }
  return undefined;
}

class UserBuilder implements AclUser {
  isEnabled = false;
  takesAnyPassword = false;
  skipsSanitizing = false;
  passwordHashes: readonly string[] = [];
  selectors: Mutable<AclSelector>[];
  readonly createdRevision: number;
  readonly #empty: AclSelector;
  #isInParentheses = false;

  constructor(before: AclUser | undefined, opensChannels: boolean, revision: number) {
    this.#empty = { keys: [], channels: opensChannels ? [allChannels] : [], commands: ["-@all"] };
    this.createdRevision = revision;
    Object.assign(this, before);
    this.selectors = (before?.selectors ?? [this.#empty]).map((each) => ({ ...each }));
  }

  get sizeBytes(): number {
    return this.selectors
      .flatMap(({ keys, channels, commands }) => [...keys, ...channels, ...commands])
      .concat(this.passwordHashes)
      .join(" ").length;
  }

  change(word: string): AclFaultReason | undefined {
    if (word === "on" || word === "off") {
      this.isEnabled = word === "on";
    } else if (word === "nopass" || word === "resetpass") {
      this.takesAnyPassword = word === "nopass";
      this.passwordHashes = [];
    } else if (word === "sanitize-payload" || word === "skip-sanitize-payload") {
      this.skipsSanitizing = word.startsWith("skip");
    } else if (word.startsWith("#")) {
      this.takesAnyPassword = false;
      this.passwordHashes = including(this.passwordHashes, word.slice(1));
    } else if (word.startsWith("!")) {
      if (!this.passwordHashes.includes(word.slice(1))) {
        return "noSuchPassword";
      }
      this.passwordHashes = this.passwordHashes.filter((hash) => hash !== word.slice(1));
    } else if (word === "(") {
      this.selectors.push({ ...this.#empty });
      this.#isInParentheses = true;
    } else if (word === ")") {
      this.#isInParentheses = false;
    } else if (word === "clearselectors") {
      this.selectors.length = 1;
    } else if (word === "reset") {
      ["off", "resetpass", "sanitize-payload"].forEach((each) => this.change(each));
      this.selectors = [{ ...this.#empty }];
    } else {
      return changeSelector(this.selectors.at(this.#isInParentheses ? -1 : 0) as AclSelector, word);
    }
    return undefined;
  }
}

/** `revision` is the auth revision that the change will have. */
export function changedAcl(
  before: AclUser | undefined,
  { modifiers, opensChannels }: AclChange,
  revision: number,
): AclUser | AclFault {
  const builder = new UserBuilder(before, opensChannels, revision);
  for (const [at, word] of modifiers.entries()) {
    const reason = builder.change(word);
    if (reason !== undefined) {
      return { reason, at };
    }
  }
  return builder.sizeBytes > rulesBytesMax
    ? { reason: "tooLarge", at: modifiers.length - 1 }
    : builder;
}
