// lock acquires a lock and holds it until it is interrupted, or while a command runs.

import { runSupervised } from "../../locked-command/run.ts";
import {
  type Arguments,
  type Context,
  positionals,
  wholeFlag,
} from "../../command-line/context.ts";
import { CommandError, exitCodes, orFail } from "../../command-line/failure.ts";
import { emptyBytes } from "../../../base/index.ts";
import {
  awaitPredecessors,
  enter,
  firstOf,
  type Contender,
  revisionWith,
  Session,
} from "../../session.ts";
import { textOfBytes } from "../../terminal/raw-text.ts";
import { numberFlag, type Verb } from "../../command-line/verb.ts";

const ttlSecondsDefault = 10;
const lostMessage = "the lock was lost while the command ran";

async function lock(context: Context, argv: Arguments): Promise<void> {
  const [name, ...command] = positionals(argv);
  if (name === undefined) {
    throw new CommandError(
      exitCodes.badArguments,
      "lock takes a lock name argument and an optional command to execute",
    );
  }
  const printer = context.printer();
  const { client, io } = context;
  const ttl = wholeFlag(argv, "ttl", ttlSecondsDefault);
  await using session = await orFail(Session.open(client, ttl));
  const interruption = io.interruption();
  const contender = await orFail(enter(client, session, name, emptyBytes));
  try {
    const revision = await awaitPredecessors(client, name, contender, session, interruption);
    session.endWith(contender, revision);
    if (command.length > 0) {
      return await runLocked(context, command, contender, revision, session);
    }
    const held = await orFail(client.range({ key: contender.key }));
    if (held.kvs.length === 0) {
      throw new CommandError(exitCodes.error, "lock lost on init");
    }
    printer.get(held);
    await firstOf(interruption, session.over);
    if (!interruption.aborted) {
      throw new CommandError(exitCodes.error, "session expired");
    }
  } finally {
    await client.deleteRange({ key: contender.key }).catch(() => {});
  }
}

/** The command's exit code is this one's, unless the lock was lost. */
async function runLocked(
  context: Context,
  command: readonly string[],
  contender: Contender,
  revision: number,
  session: Session,
): Promise<void> {
  const environment = {
    ...context.environment,
    ETCD_LOCK_KEY: textOfBytes(contender.key),
    ETCD_LOCK_REV: String(revision),
  };
  const end = await runSupervised(command, environment, session);
  if (end.wasStopped) {
    throw new CommandError(exitCodes.error, lostMessage);
  }
  if (end.text !== "") {
    throw new CommandError(end.exitCode, end.text);
  }
  // The notification of a loss may still be in flight.
  const isLost = await revisionWith(context.client, contender, session.over).then(
    (seen) => seen === undefined,
    () => session.over.aborted,
  );
  if (isLost) {
    throw new CommandError(exitCodes.error, lostMessage);
  }
}

export const lockVerbs: readonly Verb[] = [
  {
    name: "lock",
    usage: "<name> [-- command [arguments]]",
    doc: "Hold a lock until interrupted, or while a command runs; a loss ends the command",
    examples: ["lock deploy", "lock deploy -- ./deploy.sh"],
    flags: [
      numberFlag("ttl", "Seconds after which a holder that is gone loses the lock", {
        default: String(ttlSecondsDefault),
      }),
    ],
    run: lock,
  },
];
