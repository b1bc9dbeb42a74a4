// Decides what a request means for its connection: a command on data, one on the connection, or an
// error.

import { fromUtf8, QuorateError, totalLength } from "../../../base/index.ts";
import {
  type CommandEntry,
  type Context,
  fitsArity,
  notPermitted,
  wrongArity,
} from "../admin/command.ts";
import { asksForUse, useOfKey } from "../admin/key-use.ts";
import { isScriptDebug, refusalWithoutDebugger, scriptDebug } from "../admin/script-debugger.ts";
import type { Services } from "../admin/services.ts";
import { arePlacesTooLarge } from "../commands/blocking/waiting-lines.ts";
import type { Command } from "../commands/command.ts";
import { tooLarge } from "../commands/limits.ts";
import { isPublishing } from "../commands/publishing.ts";
import { calledNameOf, parseSubcommand } from "../commands/subcommands.ts";
import { abortedBy, errorReplyOf, notLoggedIn } from "../errors.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply } from "../resp/reply.ts";
import { argumentOverheadBytes, type Request, requestBytesMax } from "../resp/request-parser.ts";
import { waitWithinBudget } from "./blocking-budget.ts";
import { executeOnSession } from "../admin/execute.ts";
import type { Session } from "../session/session.ts";
import { Queuing, RateRefusal, Refusal, Turn, Waiting } from "./turn.ts";

/** Sent by browsers that were led to this port: the connection is closed without a word. */
const browserWords = new Set(["post", "host:"]);
const tooManyRequests = errorReplyOf(new QuorateError("tooManyRequests"));
/** How much of a request an error repeats, bytes. */
const quotedBytesMax = 128;

const subscriberCommands = new Set([
  "ping",
  "subscribe",
  "ssubscribe",
  "unsubscribe",
  "sunsubscribe",
  "psubscribe",
  "punsubscribe",
  "quit",
  "reset",
]);

const notQueued = new Set(["exec", "discard", "multi", "watch", "quit", "reset"]);

/**
 * Taken also beyond the limit on requests. Clients send further commands without waiting for the
 * reply, and those would run outside their transaction, unguarded, or in another database.
 */
const neverLimited = new Set([
  "multi",
  "discard",
  "watch",
  "unwatch",
  "select",
  "client|reply",
  "reset",
  "quit",
]);

export function dispatch(session: Session, request: Request, context: Context): DataCommand | Turn {
  const entry = context.commands.get(request.name);
  session.lastCommand = entry?.name ?? "";
  const refusal =
    entry === undefined ? unknown(request) : refusalOf(session, entry, request, context);
  if (refusal !== undefined || entry === undefined) {
    return refuse(session, request, entry?.name, refusal);
  }
  const { onData, onSession } = entry;
  const { transaction } = session;
  const { monitors } = context;
  if (entry.name === "reset") {
    // At once, so that the connection does not see this command.
    monitors.remove(session);
  }
  session.runsScripts ||= onData?.group === "scripting";
  if (transaction !== undefined && !notQueued.has(entry.name)) {
    return new Queuing(entry.name, () => queue(session, entry, request, context));
  }
  if (!monitors.isEmpty && entry.name !== "exec") {
    const line = { databaseIndex: session.databaseIndex, name: entry.name, args: request.args };
    monitors.tell(session, line, request.name);
  }
  if (onSession === undefined || isPublishing(entry.name)) {
    const sent: DataCommand = {
      databaseIndex: session.databaseIndex,
      name: entry.name,
      args: request.args,
      typedName: request.name,
      touches: session.touches,
      requester: session.link,
    };
    const command = session.access.checked(sent, entry.name, request.args, session.access.acl);
    if (asksForUse(command)) {
      return new Turn(entry.name, () => useOfKey(session, command, context), command);
    }
    if (isScriptDebug(entry.name, request.args)) {
      return new Turn(entry.name, () => scriptDebug(session, request.args), command);
    }
    return onData?.waits === undefined
      ? command
      : turnOfWaiting(session, command, onData.waits, context);
  }
  return new Turn(entry.name, () => executeOnSession(session, onSession, request.args, context), {
    args: request.args,
    typedName: request.name,
  });
}

/** Some commands wait with some options only. */
function turnOfWaiting(
  session: Session,
  command: DataCommand,
  waits: NonNullable<Command["waits"]>,
  context: Context,
): DataCommand | Turn {
  try {
    const wait = waits(command.args);
    if (wait !== undefined && arePlacesTooLarge(wait)) {
      throw tooLarge;
    }
    return wait === undefined
      ? command
      : new Waiting(command.name, () => waitWithinBudget(session, command, wait, context), command);
  } catch (error) {
    return new Refusal(command.name, () => errorReplyOf(error));
  }
}

function refuse(
  session: Session,
  { name }: Request,
  known: string | undefined,
  refusal: ErrorReply | undefined,
): Turn {
  const Kind = refusal === tooManyRequests ? RateRefusal : Refusal;
  return new Kind(known, () => {
    if (session.access.hasLostUser) {
      session.link.end();
    }
    if (known === "exec" && refusal !== undefined) {
      // Its client takes the transaction for ended, whatever the error.
      session.transaction = undefined;
      session.watched.clear();
      return abortedBy(refusal);
    }
    if (session.transaction !== undefined) {
      session.transaction.isBroken = true;
    }
    if (name.length <= 5 && browserWords.has(fromUtf8(name).toLowerCase())) {
      session.link.end();
      return undefined;
    }
    return refusal;
  });
}

function refusalOf(
  session: Session,
  entry: CommandEntry,
  request: Request,
  { admission, clock, outage }: Pick<Services, "admission" | "clock" | "outage">,
): ErrorReply | undefined {
  const { name, arity, subcommands, onSession } = entry;
  const { link } = session;
  if (!fitsArity(arity, request.args.length + 1) && !request.isTooLarge) {
    return wrongArity(name);
  }
  if (request.isTooLarge) {
    return new ErrorReply(
      request.lackedMemory === true
        ? "ERR no memory for a large request now"
        : "ERR request is too large",
    );
  }
  // Otherwise the command itself finds it.
  const isCheckedNow =
    session.transaction !== undefined ||
    session.isSubscriber ||
    (session.access.acl !== undefined && !isScriptDebug(name, request.args));
  if (isCheckedNow && subcommands !== undefined && request.args.length > 0) {
    try {
      parseSubcommand(name.toUpperCase(), request.args, subcommands);
    } catch (error) {
      return errorReplyOf(error);
    }
  }
  if (onSession?.flags.includes("no_auth") !== true && !session.access.isLoggedIn) {
    return new ErrorReply(notLoggedIn);
  }
  const denial = denialOf(session, name, request.args);
  if (denial !== undefined) {
    return denial;
  }
  if (
    onSession?.flags.includes("admin") === true &&
    !session.access.mayAdminister(name, request.args)
  ) {
    return notPermitted(session, name);
  }
  if (session.transaction !== undefined && onSession?.flags.includes("no_multi") === true) {
    return new ErrorReply("ERR Command not allowed inside a transaction");
  }
  const { rates } = admission;
  if (rates !== undefined) {
    try {
      rates.check(session.access.client, clock.monotonicMs());
    } catch {
      if (!neverLimited.has(calledNameOf(entry, request.args))) {
        return tooManyRequests;
      }
    }
  }
  if (link.protocolVersion === 2 && session.isSubscriber && !subscriberCommands.has(name)) {
    return new ErrorReply(
      `ERR Can't execute '${calledNameOf(entry, request.args)}': only (P|S)SUBSCRIBE / ` +
        "(P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context",
    );
  }
  const isRefused = session.isSentAway && (onSession === undefined || isPublishing(name));
  return (
    (session.expectsDebugger ? refusalWithoutDebugger(name) : undefined) ??
    (isRefused ? outage.refusal : undefined)
  );
}

/** By the rules of an ACL user. EXEC asks them again for what was queued. */
function denialOf(session: Session, name: string, args: Request["args"]): ErrorReply | undefined {
  const { acl } = session.access;
  const { transaction } = session;
  let denial = acl?.denialOf(name, args);
  if (acl !== undefined && name === "exec") {
    for (const queued of transaction?.commands ?? []) {
      denial ??= acl.denialOf(queued.name, queued.args);
    }
  }
  return denial;
}

function unknown({ name, args }: Request): ErrorReply {
  let quoted = "";
  for (const arg of args) {
    if (quoted.length >= quotedBytesMax) {
      break;
    }
    quoted += `'${fromUtf8(arg.subarray(0, quotedBytesMax - quoted.length))}' `;
  }
  const typed = fromUtf8(name.subarray(0, quotedBytesMax));
  return new ErrorReply(`ERR unknown command '${typed}', with args beginning with: ${quoted}`);
}

function queue(
  session: Session,
  { name, onSession }: CommandEntry,
  { args }: Request,
  context: Context,
): Answer {
  const { transaction } = session;
  if (transaction === undefined) {
    throw new ErrorReply("ERR EXEC without MULTI");
  }
  if (transaction.isBroken) {
    return "QUEUED";
  }
  transaction.sizeBytes += totalLength(args) + (1 + args.length) * argumentOverheadBytes;
  const isTooLarge = transaction.sizeBytes > requestBytesMax;
  if (isTooLarge || session.link.refuses(transaction.sizeBytes)) {
    transaction.isBroken = true;
    transaction.commands.length = 0;
    transaction.sizeBytes = 0;
    throw new ErrorReply(
      isTooLarge ? "ERR transaction is too large" : "ERR no memory for a large transaction now",
    );
  }
  const execute = onSession && (() => executeOnSession(session, onSession, args, context));
  transaction.commands.push({ name, args, execute });
  return "QUEUED";
}
