// The log operation by which Redis clients change data: commands that are executed together, in one
// entry. A pipeline, MULTI with EXEC and a single command are all such a transaction.
//
// Each member executes the commands by itself. So a version that adds a command, or changes what
// one does, needs a new feature level.

import { DecodeError, release03Level } from "../../../../base/index.ts";
import type { Operation } from "../../../../node/handle.ts";
import {
  Abort,
  databasesMax,
  KeySpace,
  readReplica,
  TooMuchWork,
} from "../../../../state/keyspace/index.ts";
import { RedisTransaction, sharedWriter } from "../../../../wire/index.ts";
import type { Reply } from "../../resp/reply.ts";
import { Acl } from "../permissions/acl.ts";
import { type Popped, BlockingAttempts } from "../blocking/attempts.ts";
import type { WaitQueueChanges } from "../blocking/wait-queues.ts";
import { type PauseState, pauseStateOf } from "../client-pause.ts";
import type { Command, ScriptRuntime } from "../command.ts";
import { Execution, type KeyEvent, type PlacedMessage } from "./execution.ts";
import { loggedCommands } from "../index.ts";
import { KeyUses } from "./key-uses.ts";
import { AbortingError, recordsMaxAt } from "../limits.ts";
import { runCommandsSeparately } from "../release-0-2/partial-transactions.ts";
import { refusalOf, refusalOfMessages } from "../permissions/roles.ts";
import { enter, stepName } from "../replica.ts";
import { replyTo, runCommands } from "./run-commands.ts";
import type { CalledCommands } from "../scripts/called-commands.ts";
import type { Query } from "../scripts/member-queries.ts";
import { fitsArity } from "../spec.ts";
import { areUnchanged } from "./watched-keys.ts";

/** About what an encoded command takes, and each of its arguments, beside their bytes. */
const commandOverheadBytes = 32;
const argumentOverheadBytes = 6;

/** The result of a transaction, the same on every member. */
export class RedisOutcome {
  /**
   * One for each command that was executed; undefined when nothing was done, because a watched key
   * had changed or a replica had this step already.
   */
  readonly replies: readonly Reply[] | undefined;
  readonly events: readonly KeyEvent[];
  readonly messages: readonly PlacedMessage[];
  /** How many of the events there were after each command. */
  readonly eventEnds: readonly number[];
  /** By scripts. */
  readonly called: CalledCommands | undefined;
  /** Changes of the wait queues. */
  readonly queueChanges: WaitQueueChanges | undefined;
  readonly popped: readonly Popped[] | undefined;
  /** As `KeySpace.discarded`. */
  readonly discarded: readonly number[] | undefined;
  readonly uses: KeyUses | undefined;

  constructor(
    replies: readonly Reply[] | undefined,
    events: readonly KeyEvent[],
    messages: readonly PlacedMessage[],
    eventEnds: readonly number[],
    called?: CalledCommands,
    waits?: Pick<RedisOutcome, "queueChanges" | "popped" | "discarded">,
    uses?: KeyUses,
  ) {
    this.replies = replies;
    this.events = events;
    this.messages = messages;
    this.eventEnds = eventEnds;
    this.called = called;
    this.queueChanges = waits?.queueChanges;
    this.popped = waits?.popped;
    this.discarded = waits?.discarded;
    this.uses = uses;
  }
}

/** Nothing more of the transaction was executed: its scripts need answers to these. */
export class Unanswered extends RedisOutcome {
  readonly queries: readonly Query[];

  constructor(queries: readonly Query[]) {
    super([], [], [], []);
    this.queries = queries;
  }
}

/** Nothing was executed: its member has not seen this pause yet. */
export class Paused extends RedisOutcome {
  readonly state: PauseState;

  constructor(state: PauseState) {
    super([], [], [], []);
    this.state = state;
  }
}

const zero = (): number => 0;

export const redisTransactionWith = (
  scripts: ScriptRuntime,
): Operation<RedisTransaction, RedisOutcome> => ({
  number: 1,
  name: "Redis",
  request: { encode, decode },
  recordsMaxAt,
  stoppedBy: (alarm) => alarm === "corrupt",
  authorize(caller, request) {
    for (const { databaseIndex, name, args } of request.commands) {
      const command = loggedCommands.get(name) as Command;
      const refusal = refusalOf(caller, command, databaseIndex, args);
      if (refusal !== undefined) {
        return refusal;
      }
    }
    // Some commands need no permission for any key, but still a login.
    return refusalOfMessages(caller, request.messages) ?? caller.login();
  },
  execute(transaction, request, parts, context) {
    const { watched, messages } = request;
    const { first } = parts;
    const seed = (request.seed + first) >>> 0;
    const uses = new KeyUses();
    const keySpace = new KeySpace(transaction, transaction, uses.add);
    const nowMs = keySpace.clockMs + context.clockAgeMs;
    const isOf03 = context.featureLevel >= release03Level;
    if (first === 0 && isOf03 && isPausable(request)) {
      // In a key space of its own, so that it is no work of the commands.
      const pause = pauseStateOf(new KeySpace(transaction), nowMs);
      if (pause[0] !== request.pauseNumber) {
        return new Paused(pause);
      }
    }
    const replica = isOf03 ? readReplica(transaction) : undefined;
    const step = request.commands[0]?.name === stepName ? request.commands[0].args : undefined;
    if (!enter(keySpace, replica, step) || !areUnchanged(keySpace, watched)) {
      return new RedisOutcome(undefined, [], [], []);
    }
    const acl = Acl.decode(request.aclRules);
    const limits = acl === undefined ? context : { acl, ...context };
    const atMs = step === undefined ? nowMs : keySpace.clockMs;
    const execution = new Execution(keySpace, atMs, seed, scripts, request, limits, uses);
    execution.replica = step === undefined ? replica : "step";
    const attempts = BlockingAttempts.of(request, keySpace, execution, first);
    const results = runUnlessGuessed(request, execution, attempts, parts);
    if (results === undefined) {
      parts.rollBack();
      return new Unanswered(execution.openQueries as readonly Query[]);
    }
    const { replies, eventEnds } = results;
    const waits = {
      queueChanges: attempts?.changes(),
      popped: attempts?.popped,
      discarded: keySpace.discarded,
    };
    keySpace.flush();
    const { events, calledByScripts } = execution;
    // An entry with both messages and commands is one transaction.
    const hasMessages = first === 0 && !(replies[0] instanceof AbortingError);
    const published = hasMessages ? [...messages, ...execution.messages] : execution.messages;
    return new RedisOutcome(replies, events, published, eventEnds, calledByScripts, waits, uses);
  },
  failed({ commands: sent }, failure, first) {
    const left = sent.slice(first);
    const replies = left.map(() => replyTo(failure));
    return new RedisOutcome(replies, [], [], left.map(zero));
  },
});

export function isPausable({
  commands,
  messages,
}: Pick<RedisTransaction, "commands" | "messages">): boolean {
  return (
    messages.length > 0 ||
    commands.some(({ name }) => !loggedCommands.get(name)?.traits.includes("notPaused"))
  );
}

/** Undefined when a script has gone on with a guess, so that nothing counts. */
function runUnlessGuessed(
  ...given: Parameters<typeof runCommands>
): ReturnType<typeof runCommands> | undefined {
  const [, execution] = given;
  const run = execution.work.featureLevel >= release03Level ? runCommands : runCommandsSeparately;
  try {
    const results = run(...given);
    return execution.openQueries === undefined ? results : undefined;
  } catch (error) {
    // The guess may have led there.
    const isRefusal = error instanceof TooMuchWork || error instanceof Abort;
    if (isRefusal && execution.openQueries !== undefined) {
      return undefined;
    }
    throw error;
  }
}

function encode(request: RedisTransaction): Uint8Array {
  let sizeBytes = 0;
  for (const { args } of request.commands) {
    sizeBytes += commandOverheadBytes;
    for (const { length } of args) {
      sizeBytes += length + argumentOverheadBytes;
    }
  }
  sharedWriter.expect(sizeBytes);
  return RedisTransaction.encode(request);
}

/** A command that is not known here must stop this member, as others execute it. */
function decode(bytes: Uint8Array): RedisTransaction {
  const request = RedisTransaction.decode(bytes);
  const { commands: sent, watched, left, passed, waiters } = request;
  // Rules that do not parse must be refused here, before they enter the log.
  Acl.decode(request.aclRules);
  const keys = [...sent, ...watched, ...left, ...passed];
  if (keys.some(({ databaseIndex }) => databaseIndex >= databasesMax)) {
    throw new DecodeError("a database that does not exist");
  }
  if (waiters.some(({ commandIndex }) => commandIndex >= sent.length)) {
    throw new DecodeError("a client that waits without a command");
  }
  for (const { name, args } of sent) {
    const command = loggedCommands.get(name);
    if (command === undefined || !fitsArity(command, args)) {
      throw new DecodeError(`a Redis command that is not known: ${JSON.stringify(name)}`);
    }
  }
  return request;
}
