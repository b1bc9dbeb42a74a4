// Recognizes denials among the errors that clients get, and records them for ACL LOG and INFO.

import { emptyBytes, utf8 } from "../../../../base/index.ts";
import type { Denial } from "../../acl/acl-log.ts";
import { AclDenial, type MissingPermission } from "../../commands/permissions/denial.ts";
import { latin1 } from "../../commands/arguments/arguments.ts";
import type { ErrorReply } from "../../resp/reply.ts";
import type { DenialListener, SentCommand } from "../../session/command-recorder.ts";
import type { Session } from "../../session/session.ts";
import { describeClient } from "../clients/client-list.ts";
import type { Context } from "../command.ts";
import { missingPermission } from "./missing-permission.ts";

/** Of a name. */
const keptBytesMax = 128;

type Parts = Pick<
  Context,
  "aclLog" | "blocked" | "clock" | "commands" | "monitors" | "node" | "statistics"
>;

export class DenialRecorder implements DenialListener {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  onError(session: Session, sent: SentCommand, error: ErrorReply): void {
    if (error instanceof AclDenial) {
      this.onMissing(session, error.missing, session.transaction ? "multi" : "toplevel");
      return;
    }
    const denial = denialOf(session, sent, error, this.#parts);
    if (denial !== undefined) {
      this.#add(session, denial);
    }
  }

  onMissing(
    session: Session,
    { reason, name }: MissingPermission,
    context: Denial["context"],
  ): void {
    const user = kept(utf8(session.access.user));
    this.#add(session, { reason, object: kept(name), context, user });
  }

  #add(session: Session, denial: Denial): void {
    const { aclLog, clock, statistics } = this.#parts;
    statistics.denied[denial.reason]++;
    aclLog.add(denial, describeClient(session, this.#parts), clock.wallMs());
  }
}

function kept(name: Uint8Array = emptyBytes): string {
  return latin1(name.subarray(0, keptBytesMax));
}

function denialOf(
  session: Session,
  sent: SentCommand,
  error: ErrorReply,
  parts: Parts,
): Denial | undefined {
  const { code, message } = error;
  const { name } = sent;
  // A script may answer any error.
  const login = code === "WRONGPASS" ? parts.commands.get(utf8(name))?.onSession : undefined;
  if (login?.loginName !== undefined) {
    return {
      reason: "auth",
      context: "toplevel",
      object: "AUTH",
      user: kept(login.loginName(sent.args)),
    };
  }
  const isOfScript = message.startsWith("ERR ACL failure in script");
  const isOfTransaction = code === "EXECABORT" && message.includes(": NOPERM ");
  const isDenial = code === "NOPERM" || isOfScript || isOfTransaction;
  // What else an ACL user is denied has been noted by name.
  const isNew = session.access.acl === undefined ? parts.node.auth.enabled : isOfTransaction;
  if (!isDenial || !isNew) {
    return undefined;
  }
  const user = kept(utf8(session.access.user));
  const context = isOfScript ? "lua" : isOfTransaction ? "multi" : "toplevel";
  // Errors of scripts and transactions do not tell what was denied in them.
  const named =
    context === "toplevel" && session.access.isLoggedIn
      ? deniedName(session, sent, parts)
      : undefined;
  return { ...(named ?? { reason: "command", object: name }), context, user };
}

function deniedName(
  session: Session,
  { name, args }: SentCommand,
  { commands, node }: Parts,
): Pick<Denial, "reason" | "object"> | undefined {
  const entry = commands.get(utf8(name));
  const missing =
    entry && missingPermission(node.auth, session.databaseIndex, session.caller, entry, args);
  return missing && { reason: missing.reason, object: kept(missing.name) };
}
