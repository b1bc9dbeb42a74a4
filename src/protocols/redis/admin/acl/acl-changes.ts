// ACL SETUSER and DELUSER. Each is one log entry.

import { isUtf8 } from "node:buffer";
import { expectKind } from "../../../../admission/index.ts";
import { fromUtf8Exactly } from "../../../../base/index.ts";
import type { CommandResult } from "../../../../node/handle.ts";
import { AclChange, AclDeletion } from "../../../../wire/index.ts";
import { hasBlanks, modifierError, parseModifiers, tooManyRules } from "../../acl/acl-modifiers.ts";
import { defaultUser } from "../../acl/client-access.ts";
import type { Answer } from "../../resp/answer.ts";
import { ErrorReply } from "../../resp/reply.ts";
import type { Session } from "../../session/session.ts";
import { administer } from "../administration.ts";
import type { Context } from "../command.ts";

const nameBytesMax = 256;

function afterStar(kind: string, items: string): string {
  return (
    `Adding a pattern after the * pattern (or the 'all${kind}' flag) is not valid and does not ` +
    `have any effect. Try 'reset${kind}' to start with an empty list of ${items}`
  );
}

const causes = {
  hasAllKeys: afterStar("keys", "patterns"),
  hasAllChannels: afterStar("channels", "channels"),
  noSuchPassword: "The password you are trying to remove from the user does not exist",
  tooLarge: tooManyRules,
} as const;

function parseName(bytes: Uint8Array): string {
  if (bytes.length === 0 || bytes.length > nameBytesMax || !isUtf8(bytes)) {
    throw new ErrorReply(`ERR Usernames must be 1 to ${nameBytesMax} bytes of UTF-8`);
  }
  const name = fromUtf8Exactly(bytes);
  if (hasBlanks(name)) {
    throw new ErrorReply("ERR Usernames can't contain spaces or null characters");
  }
  return name;
}

function checkOwner(result: CommandResult): void {
  if (result.kind === "error" && result.code === "invalidAuthManagement") {
    throw new ErrorReply(
      "ERR root and the users of etcd's API are not changed by ACL: use quoratectl user",
    );
  }
}

export async function setUser(
  session: Session,
  args: readonly Uint8Array[],
  {
    commands,
    node,
    reauthorizedWrites,
    settings,
  }: Pick<Context, "commands" | "node" | "reauthorizedWrites" | "settings">,
): Promise<Answer> {
  const name = parseName(args[0] as Uint8Array);
  const modifiers = parseModifiers(args.slice(1), commands.specs);
  if (name === defaultUser && !node.auth.enabled) {
    // It would look like a lock, while the same port gives anybody a backup.
    throw new ErrorReply(
      "ERR the default user may do everything while authentication is off: see quoratectl auth enable",
    );
  }
  const change = AclChange.encode({
    name,
    modifiers: modifiers.map(({ word }) => word),
    opensChannels: settings.get("acl-pubsub-default") === "allchannels",
  });
  const result = await administer(
    session,
    [commands.named("acl"), "setuser"],
    reauthorizedWrites,
    (caller) => node.propose("aclChange", change, caller),
  );
  checkOwner(result);
  if (result.kind === "aclFault") {
    throw modifierError(modifiers[result.at]?.typed ?? "", causes[result.reason]);
  }
  expectKind(result, "done");
  return "OK";
}

export async function deleteUsers(
  session: Session,
  args: readonly Uint8Array[],
  { commands, node, reauthorizedWrites }: Pick<Context, "commands" | "node" | "reauthorizedWrites">,
): Promise<Answer> {
  const names = args.filter((name) => isUtf8(name)).map((name) => fromUtf8Exactly(name));
  if (names.includes(defaultUser)) {
    throw new ErrorReply("ERR The 'default' user cannot be removed");
  }
  const result = await administer(
    session,
    [commands.named("acl"), "deluser"],
    reauthorizedWrites,
    (caller) => node.propose("aclDeletion", AclDeletion.encode({ names }), caller),
  );
  checkOwner(result);
  return expectKind(result, "aclDeletion").count;
}
