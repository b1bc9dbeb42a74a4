// ACL LOG: the logins and commands that this member has denied lately.

import { emptyBytes, utf8 } from "../../../base/index.ts";
import { AclDenial, type MissingRight } from "../commands/acl-denial.ts";
import { latin1, optionOf } from "../commands/arguments/arguments.ts";
import { DoubleReply, type ErrorReply, mapReplyOf, type Reply } from "../resp/reply.ts";
import type { SentCommand } from "../connection/answered.ts";
import { describeClient } from "../admin/clients/client-list.ts";
import { missingRight } from "./missing-right.ts";
import type { Session } from "../connection/session.ts";

/** As in Redis: equal ones that follow within a minute are counted as one. */
const joinedMs = 60_000;
/** Of a name. */
const keptBytesMax = 128;

/** Names have a character for each byte. */
interface Denial {
  readonly reason: "auth" | "channel" | "command" | "key";
  readonly context: "lua" | "multi" | "toplevel";
  readonly object: string;
  readonly user: string;
}

interface Entry extends Denial {
  readonly id: number;
  readonly count: number;
  readonly client: string;
  readonly firstMs: number;
  readonly lastMs: number;
}

export class Denials {
  entriesMax = 128;
  /** By what was denied; the latest stands last. */
  readonly #entries = new Map<string, Entry>();
  #nextId = 0;

  /** To be told of each error that a client gets. */
  note(session: Session, sent: SentCommand, error: ErrorReply): void {
    if (error instanceof AclDenial) {
      this.noteMissing(session, error.missing, session.transaction ? "multi" : "toplevel");
      return;
    }
    const denial = denialOf(session, sent, error);
    if (denial !== undefined) {
      this.#add(session, denial);
    }
  }

  noteMissing(session: Session, { reason, name }: MissingRight, context: Denial["context"]): void {
    this.#add(session, { reason, object: kept(name), context, user: kept(utf8(session.user)) });
  }

  #add(session: Session, denial: Denial): void {
    session.member.statistics.denied[denial.reason]++;
    const nowMs = session.member.clock.wallMs();
    const name = JSON.stringify(denial);
    const old = this.#entries.get(name);
    const counted =
      old !== undefined && nowMs - old.lastMs <= joinedMs
        ? { ...old, count: old.count + 1 }
        : { ...denial, id: this.#nextId++, count: 1, firstMs: nowMs };
    this.#entries.delete(name);
    this.#entries.set(name, { ...counted, client: describeClient(session), lastMs: nowMs });
    while (this.#entries.size > this.entriesMax) {
      const [oldest] = this.#entries.keys();
      this.#entries.delete(oldest as string);
    }
  }

  clear(): void {
    this.#entries.clear();
  }

  /** The latest first. */
  list(count: number, nowMs: number): Reply {
    return [...this.#entries.values()]
      .reverse()
      .slice(0, count)
      .map((entry) => replyOf(entry, nowMs));
  }
}

function replyOf(entry: Entry, nowMs: number): Reply {
  const fields: Readonly<Record<string, Reply>> = {
    count: entry.count,
    reason: utf8(entry.reason),
    context: utf8(entry.context),
    object: Buffer.from(entry.object, "latin1"),
    username: Buffer.from(entry.user, "latin1"),
    "age-seconds": new DoubleReply(Math.floor(nowMs - entry.lastMs) / 1_000),
    "client-info": utf8(entry.client),
    "entry-id": entry.id,
    "timestamp-created": Math.floor(entry.firstMs),
    "timestamp-last-updated": Math.floor(entry.lastMs),
  };
  return mapReplyOf(fields);
}

function kept(name: Uint8Array = emptyBytes): string {
  return latin1(name.subarray(0, keptBytesMax));
}

function denialOf(session: Session, sent: SentCommand, error: ErrorReply): Denial | undefined {
  const { code, message } = error;
  const { name } = sent;
  // A script may answer any error.
  if (code === "WRONGPASS" && (name === "auth" || name === "hello")) {
    return { reason: "auth", context: "toplevel", object: "AUTH", user: loginNameOf(sent) };
  }
  const isOfScript = message.startsWith("ERR ACL failure in script");
  const isOfTransaction = code === "EXECABORT" && message.includes(": NOPERM ");
  const isDenial = code === "NOPERM" || isOfScript || isOfTransaction;
  // What else an ACL user is denied has been noted by name.
  const isNew =
    session.acl === undefined ? session.member.requests.handle.auth.enabled : isOfTransaction;
  if (!isDenial || !isNew) {
    return undefined;
  }
  const user = kept(utf8(session.user));
  const context = isOfScript ? "lua" : isOfTransaction ? "multi" : "toplevel";
  // Errors of scripts and transactions do not tell what was denied in them.
  const named =
    context === "toplevel" && session.isLoggedIn ? deniedName(session, sent) : undefined;
  return { ...(named ?? { reason: "command", object: name }), context, user };
}

/** Of AUTH or HELLO. */
function loginNameOf({ name, args }: SentCommand): string {
  if (name === "auth") {
    return args.length === 2 ? kept(args[0]) : "default";
  }
  for (let at = 1; at < args.length; at += 2) {
    // SETNAME, which may come before, takes one argument.
    if (optionOf(args[at]) === "AUTH") {
      return kept(args[at + 1]);
    }
  }
  return "";
}

function deniedName(
  session: Session,
  { name, args }: SentCommand,
): Pick<Denial, "reason" | "object"> | undefined {
  const entry = session.member.commands.get(utf8(name));
  const missing = entry && missingRight(session, session.caller, entry, args);
  return missing && { reason: missing.reason, object: kept(missing.name) };
}
