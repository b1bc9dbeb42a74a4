// Checks a request, and turns it into a data command, an action on the connection, or a refusal.

import { fromUtf8, QuorateError } from "../../../base/index.ts";
import { type CommandEntry, type Context, notPermitted } from "../admin/command.ts";
import { executeOnSession } from "../admin/execute.ts";
import { refusedWithoutDebugger } from "../admin/script-debugger.ts";
import type { Services } from "../admin/services.ts";
import { arePositionsTooLarge } from "../commands/blocking/wait-queues.ts";
import type { Command } from "../commands/command.ts";
import { tooLarge } from "../commands/limits.ts";
import { isPublishing } from "../commands/publishing.ts";
import {
  calledCommand,
  type CommandSpec,
  fitsArity,
  parseSubcommand,
  wrongArity,
} from "../commands/spec.ts";
import { abortedBy, errorReplyOf, notLoggedIn } from "../errors.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { Request } from "../resp/request-parser.ts";
import type { Session } from "../session/session.ts";
import { waitWithinBudget } from "./blocking-budget.ts";
import { Queuing, RateRefusal, Refusal, Action, Blocking } from "./action.ts";

/** Sent by a browser that was pointed at this port: the connection is closed without a reply. */
const browserWords = new Set(["post", "host:"]);
const tooManyRequests = errorReplyOf(new QuorateError("tooManyRequests"));
/** How much of a request an error repeats, bytes. */
const quotedBytesMax = 128;

export function dispatch(
  session: Session,
  request: Request,
  context: Context,
): DataCommand | Action {
  const entry = context.commands.get(request.name);
  session.lastCommand = entry?.spec.name ?? "";
  const refusal =
    entry === undefined ? unknown(request) : refusalOf(session, entry, request, context);
  if (refusal !== undefined || entry === undefined) {
    const refused = refuse(session, request, entry?.spec, refusal);
    refused.refusedArgs = request.args;
    return refused;
  }
  const { spec, onData, onSession, interceptor } = entry;
  const { name, traits } = spec;
  const { transaction } = session;
  const { monitors } = context;
  if (traits.includes("endsMonitor")) {
    monitors.remove(session);
  }
  session.runsScripts ||= onData?.group === "scripting";
  if (transaction !== undefined && !traits.includes("notQueued")) {
    return new Queuing(spec, () => queue(session, entry, request, context));
  }
  if (!monitors.isEmpty && !traits.includes("executesQueue")) {
    const line = { databaseIndex: session.databaseIndex, name, args: request.args };
    monitors.feed(session, line, request.name);
  }
  if (onSession === undefined || isPublishing(spec)) {
    const sent: DataCommand = {
      databaseIndex: session.databaseIndex,
      name,
      args: request.args,
      typedName: request.name,
      touches: session.touches,
      requester: session.link,
    };
    const command = session.access.checked(sent, spec, request.args, session.access.acl);
    const intercepted = interceptor?.bodyFor(request.args);
    if (intercepted !== undefined) {
      return new Action(spec, () => intercepted(session, command, context), command);
    }
    return onData?.waits === undefined
      ? command
      : blockingActionOf(session, command, onData, context);
  }
  return new Action(spec, () => executeOnSession(session, onSession, request.args, context), {
    args: request.args,
    typedName: request.name,
  });
}

/** Some commands block only with certain options. */
function blockingActionOf(
  session: Session,
  command: DataCommand,
  spec: Command,
  context: Context,
): DataCommand | Action {
  try {
    const wait = spec.waits?.(command.args);
    if (wait !== undefined && arePositionsTooLarge(wait)) {
      throw tooLarge;
    }
    return wait === undefined
      ? command
      : new Blocking(spec, () => waitWithinBudget(session, command, wait, context), command);
  } catch (error) {
    return new Refusal(spec, () => errorReplyOf(error));
  }
}

function refuse(
  session: Session,
  { name }: Request,
  known: CommandSpec | undefined,
  refusal: ErrorReply | undefined,
): Action {
  const Kind = refusal === tooManyRequests ? RateRefusal : Refusal;
  return new Kind(known, () => {
    if (session.access.hasLostUser) {
      session.link.end();
    }
    if (known?.traits.includes("executesQueue") === true && refusal !== undefined) {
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
  { outage }: Pick<Services, "outage">,
): ErrorReply | undefined {
  const { spec, interceptor } = entry;
  const { name, flags, subcommands } = spec;
  if (!fitsArity(spec, request.args) && !request.isTooLarge) {
    return wrongArity(name);
  }
  if (request.isTooLarge) {
    return new ErrorReply(
      request.lackedMemory === true
        ? "ERR no memory for a large request now"
        : "ERR request is too large",
    );
  }
  // In other cases the command checks its subcommand when it runs.
  const isCheckedNow =
    session.transaction !== undefined ||
    session.isSubscriber ||
    (session.access.acl !== undefined && interceptor?.bodyFor(request.args) === undefined);
  if (isCheckedNow && subcommands !== undefined && request.args.length > 0) {
    try {
      parseSubcommand(name, subcommands, request.args);
    } catch (error) {
      return errorReplyOf(error);
    }
  }
  if (!flags.includes("no_auth") && !session.access.isLoggedIn) {
    return new ErrorReply(notLoggedIn);
  }
  const denial = denialOf(session, spec, request.args);
  if (denial !== undefined) {
    return denial;
  }
  if (flags.includes("admin") && !session.access.mayAdminister(spec, request.args)) {
    return notPermitted(session, name);
  }
  if (session.transaction !== undefined && flags.includes("no_multi")) {
    return new ErrorReply("ERR Command not allowed inside a transaction");
  }
  if (
    !session.access.takeRequest() &&
    !calledCommand(spec, request.args).traits.includes("notRateLimited")
  ) {
    return tooManyRequests;
  }
  return refusalInMode(session, entry, request.args, outage);
}

/** For a subscriber, after SCRIPT DEBUG, and in an outage. */
function refusalInMode(
  session: Session,
  { spec, onSession }: CommandEntry,
  args: Request["args"],
  outage: Services["outage"],
): ErrorReply | undefined {
  const { traits } = spec;
  const isRestricted = session.link.protocolVersion === 2 && session.isSubscriber;
  if (isRestricted && !traits.includes("allowedWhileSubscribed")) {
    return new ErrorReply(
      `ERR Can't execute '${calledCommand(spec, args).fullName}': only (P|S)SUBSCRIBE / ` +
        "(P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context",
    );
  }
  if (session.expectsDebugger && traits.includes("debuggable")) {
    return refusedWithoutDebugger;
  }
  const isOnData = onSession === undefined || isPublishing(spec);
  return session.isDraining && isOnData ? outage.refusal : undefined;
}

/** By the rules of an ACL user. EXEC asks them again for what was queued. */
function denialOf(
  session: Session,
  spec: CommandSpec,
  args: Request["args"],
): ErrorReply | undefined {
  const { acl } = session.access;
  const { transaction } = session;
  let denial = acl?.denialOf(spec, args);
  if (acl !== undefined && spec.traits.includes("executesQueue")) {
    for (const queued of transaction ?? []) {
      denial ??= acl.denialOf(queued.spec, queued.args);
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
  { spec, onSession }: CommandEntry,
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
  const execute = onSession && (() => executeOnSession(session, onSession, args, context));
  transaction.add({ spec, name: spec.name, args, execute });
  const { isTooLarge, sizeBytes } = transaction;
  if (isTooLarge || session.link.refuses(sizeBytes)) {
    transaction.discard();
    throw new ErrorReply(
      isTooLarge ? "ERR transaction is too large" : "ERR no memory for a large transaction now",
    );
  }
  return "QUEUED";
}
