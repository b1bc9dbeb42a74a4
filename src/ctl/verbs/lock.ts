// lock acquires a lock and holds it until it is interrupted, or while a command runs.

import { runChild } from "../terminal/child-process.ts";
import { type Arguments, type Context, positionals, wholeFlag } from "../command-line/context.ts";
import { CommandError, exitCodes, orFail } from "../command-line/failure.ts";
import { emptyBytes } from "../../base/index.ts";
import { onAbort } from "../../client/index.ts";
import { awaitTurn, enter, firstOf, type Place, Session } from "../session.ts";
import { textOfBytes } from "../terminal/raw-text.ts";
import { numberFlag, type Verb } from "../command-line/verb.ts";

const ttlSecondsDefault = 10;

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
  const place = await orFail(enter(client, session, name, emptyBytes));
  try {
    const revision = await awaitTurn(client, name, place, session, interruption);
    if (command.length > 0) {
      return await runLocked(context, command, place, revision, session);
    }
    const held = await orFail(client.range({ key: place.key }));
    if (held.kvs.length === 0) {
      throw new CommandError(exitCodes.error, "lock lost on init");
    }
    printer.get(held);
    await firstOf(interruption, session.over);
    if (!interruption.aborted) {
      throw new CommandError(exitCodes.error, "session expired");
    }
  } finally {
    await client.deleteRange({ key: place.key }).catch(() => {});
  }
}

/** The command's exit code is this one's. It goes on when the lock is lost; this fails then. */
async function runLocked(
  context: Context,
  command: readonly string[],
  { key }: Place,
  revision: number,
  session: Session,
): Promise<void> {
  const warn = (): void => context.io.errorLine("Warning: the lock is lost; the command goes on");
  const stopWarning = onAbort(session.over, warn);
  const end = await runChild(command, {
    ETCD_LOCK_KEY: textOfBytes(key),
    ETCD_LOCK_REV: String(revision),
    ...context.environment,
  }).finally(stopWarning);
  if (end.text !== "") {
    throw new CommandError(end.exitCode, end.text);
  }
  // The next renewal, which would tell, may not be due yet.
  const lease = await context.client.leaseTimeToLive({ id: session.lease }).catch(() => undefined);
  if (lease === undefined ? session.over.aborted : lease.ttl < 0) {
    throw new CommandError(exitCodes.error, "the lock was lost while the command ran");
  }
}

export const lockVerbs: readonly Verb[] = [
  {
    name: "lock",
    usage: "<name> [-- command [arguments]]",
    doc: "Hold a lock until interrupted, or while a command runs",
    examples: ["lock deploy", "lock deploy -- ./deploy.sh"],
    flags: [
      numberFlag("ttl", "Seconds after which a holder that is gone loses the lock", {
        default: String(ttlSecondsDefault),
      }),
    ],
    run: lock,
  },
];
