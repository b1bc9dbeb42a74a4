// MEMORY and DEBUG: as much as tools and test suites ask for. Figures of the member are under
// /metrics.

import { afterAtLeast, fromUtf8, ownValue, utf8 } from "../../../base/index.ts";
import { parseDouble } from "../commands/arguments/floats.ts";
import { parseSamples } from "../commands/keys/memory-usage.ts";
import type { Session } from "../session/session.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply, MapReply, type Reply, VerbatimReply } from "../resp/reply.ts";
import { container, type SessionCommand, type Subcommand } from "./command.ts";
import { memoryStatistics } from "./memory-statistics.ts";
import type { Services } from "./services.ts";

const seeMetrics = new VerbatimReply("Figures of the memory are under /metrics.\n");

function nothing(name: string, answer: Reply, arity = -2): Subcommand {
  return { name, arity, doc: "Accepted, with nothing to do or tell.", execute: () => answer };
}

function usage(
  session: Session,
  [key, ...options]: readonly Uint8Array[],
  { executor }: Pick<Services, "executor">,
): Promise<Answer> {
  const { databaseIndex, caller } = session;
  const usage = executor.keyspace.usage(
    caller,
    databaseIndex,
    key as Uint8Array,
    parseSamples(options),
  );
  // The read may bring a change of the rules with it.
  const args = [utf8("usage"), key as Uint8Array];
  return usage.then((sizeBytes) => session.access.acl?.denialOf("memory", args) ?? sizeBytes);
}

function pauseConnection(
  _session: Session,
  [seconds]: readonly Uint8Array[],
  { clock }: Pick<Services, "clock">,
): Promise<Answer> {
  const delayMs = Math.max(0, Math.min(60, parseDouble(seconds as Uint8Array))) * 1_000;
  return new Promise((resolve) => void afterAtLeast(clock, delayMs, () => resolve("OK")));
}

const accepted = [
  "set-active-expire",
  "jmap",
  "reload",
  "loadaof",
  "quicklist-packed-threshold",
  "set-disable-deny-scripts",
  "stringmatch-len",
  "pause-cron",
  "replybuffer",
  "change-repl-id",
];

const debugReplies: Readonly<Record<string, Reply>> = {
  string: utf8("Hello World"),
  integer: 12_345,
  null: null,
  array: [0, 1, 2],
  verbatim: new VerbatimReply("This is a verbatim\nstring"),
  map: new MapReply([0, 0, 1, 1, 2, 0]),
};

export const diagnosticCommands: readonly SessionCommand[] = [
  container(
    "memory",
    "server",
    ["stale"],
    [
      {
        name: "usage",
        arity: -3,
        usage: "<key> [SAMPLES <count>]",
        keys: [2, 2, 1],
        doc: "Estimate the bytes that a key takes.",
        execute: usage,
      },
      nothing("purge", "OK", 2),
      nothing("doctor", seeMetrics, 2),
      nothing("malloc-stats", seeMetrics, 2),
      {
        name: "stats",
        arity: 2,
        doc: "Return the size of the data and the memory of the process.",
        execute: memoryStatistics,
      },
    ],
  ),
  container(
    "debug",
    "server",
    ["admin", "noscript", "loading", "stale"],
    [
      ...accepted.map((name) => nothing(name, "OK")),
      {
        name: "sleep",
        arity: 3,
        usage: "<seconds>",
        doc: "Let this connection wait.",
        execute: pauseConnection,
      },
      {
        name: "protocol",
        arity: 3,
        usage: "<type>",
        doc: "Reply with a value of that type.",
        execute: (_session, [type = new Uint8Array(0)]) => {
          const reply = ownValue(debugReplies, fromUtf8(type));
          if (reply === undefined) {
            throw new ErrorReply("ERR Wrong protocol type name");
          }
          return reply;
        },
      },
    ],
  ),
];
