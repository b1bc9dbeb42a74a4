// Users as ACL LIST and GETUSER show them: those of ACL SETUSER, and those that have roles.

import { concatBytes, utf8 } from "../../../base/index.ts";
import type { AuthReader } from "../../../node/handle.ts";
import type { AclSelector } from "../../../wire/index.ts";
import { mapReplyOf, type Reply, SetReply } from "../resp/reply.ts";
import { channelPatterns, keyPatterns } from "./acl-patterns.ts";
import { defaultUser } from "./client-access.ts";

interface ShownUser {
  readonly flags: readonly string[];
  readonly passwordHashes: readonly string[];
  readonly selectors: readonly AclSelector[];
}

const rootRole = "root";
const allPermissions: AclSelector = { keys: ["~*"], channels: ["&*"], commands: ["+@all"] };

/** Undefined for no user, and for one with roles while authentication is off. */
export function userOf(auth: AuthReader, name: string): ShownUser | undefined {
  if (!auth.enabled && name === defaultUser) {
    return { flags: ["on", "nopass"], passwordHashes: [], selectors: [allPermissions] };
  }
  const user = auth.user(name);
  if (user?.acl !== undefined) {
    const { isEnabled, takesAnyPassword, skipsSanitizing, passwordHashes, selectors } = user.acl;
    const flags = [
      isEnabled ? "on" : "off",
      ...(takesAnyPassword ? ["nopass"] : []),
      skipsSanitizing ? "skip-sanitize-payload" : "sanitize-payload",
    ];
    return { flags, passwordHashes, selectors };
  }
  if (user === undefined || !auth.enabled) {
    return undefined;
  }
  const permissions = user.roles.flatMap((role) => auth.role(role)?.permissions ?? []);
  const selector = {
    keys: keyPatterns(permissions),
    channels: channelPatterns(permissions),
    commands: ["+@all", "-@admin"],
  };
  const selectors = [user.roles.includes(rootRole) ? allPermissions : selector];
  return { flags: ["on"], passwordHashes: [], selectors };
}

export function userNames(auth: AuthReader): readonly string[] {
  if (auth.enabled) {
    return auth.userNames();
  }
  const names = auth.userNames().filter((name) => auth.user(name)?.acl !== undefined);
  return [...new Set([...names, defaultUser])].sort();
}

function bytesOf(rules: readonly string[]): Uint8Array {
  return Buffer.from(rules.join(" "), "latin1");
}

function textOf({ keys, channels, commands }: AclSelector): string {
  const reset = channels.join() === "&*" ? [] : ["resetchannels"];
  return [...keys, ...reset, ...channels, ...commands].join(" ");
}

export function listUsers(auth: AuthReader): Reply {
  return userNames(auth).map((name) => {
    const { flags, passwordHashes, selectors } = userOf(auth, name) as ShownUser;
    const rules = [
      ...flags,
      ...passwordHashes.map((hash) => `#${hash}`),
      ...selectors.map(textOf).map((text, at) => (at === 0 ? text : `(${text})`)),
    ];
    return concatBytes([utf8(`user ${name} `), bytesOf(rules)]);
  });
}

export function describeUser({ flags, passwordHashes, selectors }: ShownUser): Reply {
  const [first, ...others] = selectors.map(({ commands, keys, channels }) => ({
    commands: bytesOf(commands),
    keys: bytesOf(keys),
    channels: bytesOf(channels),
  }));
  return mapReplyOf({
    flags: new SetReply(flags.map(utf8)),
    passwords: passwordHashes.map(utf8),
    ...first,
    selectors: others.map((fields) => mapReplyOf(fields)),
  });
}
