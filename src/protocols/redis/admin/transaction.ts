// MULTI, EXEC, DISCARD, WATCH and UNWATCH. The commands on data and the messages of a transaction
// take effect in one log entry. All others are executed after that, and not if it is aborted.

import { keysAt } from "../commands/key-specs.ts";
import { isPublishing, publishingCommandOf, usesShardChannels } from "../commands/publishing.ts";
import type { CallRecord } from "../commands/scripts/called-commands.ts";
import { calledCommand } from "../commands/spec.ts";
import { errorReplyOf } from "../errors.ts";
import { estimatedCostOf } from "../executor/command-cost.ts";
import type { DataCommand, Message } from "../executor/contract.ts";
import { type Answer, Pushes } from "../resp/answer.ts";
import { ErrorReply, nullArray, type Reply } from "../resp/reply.ts";
import { sizeOfReply } from "../resp/reply-size.ts";
import { type CommandRecorder, ScriptCalls } from "../session/command-recorder.ts";
import type { Monitors } from "../session/monitors.ts";
import { type QueuedCommand, QueuedCommands } from "../session/queued-commands.ts";
import type { Session } from "../session/session.ts";
import { defineSessionCommands, type SessionCommand } from "./command.ts";
import type { Services } from "./services.ts";

type Parts = Pick<
  Services,
  | "admission"
  | "blocked"
  | "clock"
  | "executor"
  | "longTransactions"
  | "monitors"
  | "recorder"
  | "subscriptions"
>;

/** Of the commands that are not on data. In memory they take up to fifteen times as much. */
const sessionRepliesBytesMax = 32 * 1024 * 1024;
/** How long those may run without yielding. The time for which they wait does not count. */
const sessionCommandsMsMax = 2_000;

/** For reports beyond these limits. What has an effect is never left out. */
const omitted = new ErrorReply("ERR too much work for one transaction: this report was left out");

function isReport({ spec, args }: QueuedCommand): boolean {
  const { traits, hasEffect } = calledCommand(spec as SessionCommand, args);
  return traits.includes("report") && hasEffect?.(args) !== true;
}

const aborted = "EXECABORT Transaction discarded because of previous errors.";

type Transaction = readonly QueuedCommand[];

interface Published {
  readonly message: Message;
  /** It stands among the commands on data then, so as not to overtake those of the script. */
  readonly isBehindScript: boolean;
}

/** Messages behind a change of subscriptions would overtake it: they follow alone. */
function messagesOf(session: Session, all: Transaction): ReadonlyMap<QueuedCommand, Published> {
  const messages = new Map<QueuedCommand, Published>();
  let isBehindScript = false;
  for (const queued of all) {
    if (queued.execute === undefined) {
      isBehindScript ||= queued.spec.group === "scripting";
      continue;
    }
    const { spec } = queued;
    if (spec.channels !== undefined) {
      if (!isPublishing(spec)) {
        break;
      }
      const [channel, text] = queued.args as [Uint8Array, Uint8Array];
      const given: Message = { channel, text, isSharded: usesShardChannels(spec) };
      messages.set(queued, {
        message: session.access.checked(given, spec, queued.args),
        isBehindScript,
      });
    }
  }
  return messages;
}

/**
 * For EXEC: ends the transaction, and returns its commands for a pipeline. Undefined for one that
 * must be executed by itself.
 */
export function takeTransaction(
  session: Session,
  { admission, monitors }: Pick<Services, "admission" | "monitors">,
): readonly DataCommand[] | undefined {
  const { transaction, watched, databaseIndex, touches, link: requester } = session;
  if (transaction?.isBroken !== false || !watched.isEmpty) {
    return undefined;
  }
  const taken: DataCommand[] = [];
  // Other commands take up to half of an entry.
  let leftBytes = admission.requestBytesMax / 4;
  for (const queued of transaction) {
    const inTransaction = taken.length === 0 ? "first" : "further";
    const { spec, name, args } = queued;
    const command: DataCommand = { databaseIndex, name, args, touches, requester, inTransaction };
    if (queued.execute !== undefined && !isPublishing(spec)) {
      return undefined;
    }
    leftBytes -= estimatedCostOf(command);
    if (leftBytes < 0) {
      return undefined;
    }
    session.runsScripts ||= spec.group === "scripting";
    taken.push(session.access.checked(command, spec, args, session.access.acl));
  }
  if (taken.length === 0) {
    return undefined;
  }
  session.transaction = undefined;
  monitors.feedTransaction(session, taken);
  return taken;
}

/** Throws ErrorReply if there is none to execute. */
function endTransaction(session: Session, monitors: Monitors): Transaction {
  const { transaction, watched } = session;
  session.transaction = undefined;
  if (transaction?.isBroken === false) {
    return [...transaction];
  }
  monitors.feedTransaction(session, []);
  if (transaction === undefined) {
    throw new ErrorReply("ERR EXEC without MULTI");
  }
  watched.clear();
  throw new ErrorReply(aborted);
}

interface Plan {
  readonly onData: readonly DataCommand[];
  /** All commands, for MONITOR. */
  readonly lines: readonly CallRecord[];
  /** The answers that are known of the other commands. */
  readonly chosen: Map<object, Answer>;
  readonly published: ReadonlyMap<QueuedCommand, Published>;
}

/** Runs SELECT already, since it decides the database of the commands behind it. */
async function planOf(
  session: Session,
  transaction: Transaction,
  recorder: CommandRecorder,
): Promise<Plan> {
  const onData: DataCommand[] = [];
  const lines: CallRecord[] = [];
  const chosen = new Map<object, Answer>();
  const published = messagesOf(session, transaction);
  for (const queued of transaction) {
    const { databaseIndex, touches, link: requester } = session;
    const { spec, name, args } = queued;
    const command: DataCommand = { databaseIndex, name, args, touches, requester };
    lines.push(command);
    if (queued.execute === undefined || published.get(queued)?.isBehindScript === true) {
      onData.push(session.access.checked(command, spec, args));
    } else if (spec.traits.includes("selectsDatabase")) {
      chosen.set(queued, await run(session, queued, recorder));
    }
  }
  return { onData, lines, chosen, published };
}

/** Long transactions take turns. One that waits stays packed, and counts as buffered. */
function executeInTurn(session: Session, _args: unknown, parts: Parts): Promise<Answer> {
  if (session.transaction?.isLong !== true) {
    return execute(session, parts);
  }
  const { promise: turn, resolve } = Promise.withResolvers<void>();
  const release = parts.longTransactions.acquire(resolve);
  return turn.then(() => execute(session, parts)).finally(release);
}

async function execute(session: Session, parts: Parts): Promise<Answer> {
  const { blocked, executor, monitors, recorder, subscriptions } = parts;
  const { watched } = session;
  const transaction = endTransaction(session, monitors);
  const databaseBefore = session.databaseIndex;
  const { onData, lines, chosen, published } = await planOf(session, transaction, recorder);
  const { all: keys, isBroken, swapped, areStillMissing } = watched;
  const messages = [...published.values()].flatMap((each) =>
    each.isBehindScript ? [] : each.message,
  );
  const isEmpty = onData.length === 0 && keys.length === 0 && messages.length === 0;
  const calls = new ScriptCalls();
  const look = (index: number, names: readonly Uint8Array[]) =>
    executor.transactions.watch(session.caller, index, names);
  const onExecuted = calls.observe(session.tracked?.begin(onData, true));
  const sinceMs = performance.now();
  let replies: readonly Reply[] | undefined;
  try {
    const isChanged =
      isBroken || (swapped.length > 0 && (await watched.haveChangedIn(swapped, look)));
    if (!isChanged) {
      const running = isEmpty
        ? []
        : executor.transactions.exec(
            session.caller,
            onData,
            keys,
            onExecuted,
            messages,
            areStillMissing,
          );
      blocked.signalReady(onData);
      replies = await running;
    }
  } catch (error) {
    onData.forEach((command) => recorder.audit(session, command, errorReplyOf(error)));
    throw error;
  } finally {
    watched.clear();
    // Nothing was done, so SELECT was not either.
    session.databaseIndex = replies === undefined ? databaseBefore : session.databaseIndex;
    monitors.feedTransaction(session, replies === undefined ? [] : lines);
  }
  const elapsedMs = performance.now() - sinceMs;
  session.runsScripts = false;
  if (replies === undefined) {
    return nullArray;
  }
  for (const [queued, { message }] of published) {
    const count = await subscriptions.countInOrder(() => subscriptions.allReceivers(message));
    recorder.started(queued.name);
    recorder.answered(session, queued, count, elapsedMs);
    chosen.set(queued, count);
  }
  const ofData = replies.filter((_, at) => !publishingCommandOf((onData[at] as DataCommand).name));
  const all = await repliesOf(session, transaction, ofData, chosen, elapsedMs, parts);
  recorder.calledByScripts(session, calls);
  return all;
}

/** `replies` are those on data, `chosen` those that are known of the others. Executes the rest. */
async function repliesOf(
  session: Session,
  transaction: Transaction,
  replies: readonly Reply[],
  chosen: ReadonlyMap<object, Answer>,
  elapsedMs: number,
  { clock, recorder }: Parts,
): Promise<readonly Reply[]> {
  const all: Reply[] = [];
  let next = 0;
  let leftBytes = sessionRepliesBytesMax;
  let leftMs = sessionCommandsMsMax;
  for (const queued of transaction) {
    if (queued.execute !== undefined) {
      let answer = chosen.get(queued);
      if (answer === undefined && ((leftBytes > 0 && leftMs > 0) || !isReport(queued))) {
        if (leftMs <= 0) {
          await new Promise<void>((resolve) => clock.soon(resolve));
        }
        const sinceMs = performance.now();
        const running = run(session, queued, recorder);
        leftMs -= performance.now() - sinceMs;
        answer = (await running) ?? null;
      }
      const answers =
        answer instanceof Pushes ? answer.messages : [answer === undefined ? omitted : answer];
      leftBytes -= sizeOfReply(answers);
      // One by one: there may be more than a function takes arguments.
      answers.forEach((each) => all.push(each));
    } else {
      const reply = replies[next++] as Reply;
      recorder.started(queued.name);
      recorder.answered(session, queued, reply, elapsedMs);
      all.push(reply);
    }
  }
  return all;
}

async function run(
  session: Session,
  queued: QueuedCommand,
  recorder: CommandRecorder,
): Promise<Answer> {
  const sinceMs = performance.now();
  const { spec, name, args } = queued;
  const refusal = (spec as SessionCommand).refusalInTransaction;
  let answer: Answer;
  try {
    // AUTH or ACL SETUSER may stand before it.
    answer =
      session.access.acl?.denialOf(spec, args) ??
      (refusal === undefined ? await queued.execute?.() : new ErrorReply(refusal));
  } catch (error) {
    answer = errorReplyOf(error);
  }
  recorder.started(name);
  recorder.answered(session, queued, answer, performance.now() - sinceMs);
  return answer;
}

export const transactionCommands: readonly SessionCommand[] = defineSessionCommands(
  "transactions",
  [
    {
      name: "multi",
      arity: 1,
      flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
      traits: ["notQueued", "independent", "notRateLimited"],
      execute: (session) => {
        if (session.transaction !== undefined) {
          throw new ErrorReply("ERR MULTI calls can not be nested");
        }
        session.transaction = new QueuedCommands();
        return "OK";
      },
    },
    {
      name: "exec",
      arity: 1,
      flags: ["noscript", "loading", "stale"],
      traits: ["notQueued", "executesQueue"],
      execute: executeInTurn,
    },
    {
      name: "discard",
      arity: 1,
      flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
      traits: ["notQueued", "independent", "notRateLimited"],
      execute: (session) => {
        if (session.transaction === undefined) {
          throw new ErrorReply("ERR DISCARD without MULTI");
        }
        session.transaction = undefined;
        session.watched.clear();
        return "OK";
      },
    },
    {
      name: "watch",
      arity: -2,
      flags: ["noscript", "loading", "stale", "fast", "allow_busy"],

      traits: ["notQueued", "notRateLimited"],
      keys: [keysAt(1, -1, "RO")],
      execute: async (session, keys, { executor }) => {
        if (session.transaction !== undefined) {
          throw new ErrorReply("ERR WATCH inside MULTI is not allowed");
        }
        const { caller, databaseIndex, watched } = session;
        await watched.add(databaseIndex, keys, (unseen, onLook) =>
          executor.transactions.watch(caller, databaseIndex, unseen, onLook),
        );
        return "OK";
      },
    },
    {
      name: "unwatch",
      arity: 1,
      flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
      traits: ["independent", "notRateLimited"],
      execute: (session) => {
        session.watched.clear();
        return "OK";
      },
    },
  ],
);
