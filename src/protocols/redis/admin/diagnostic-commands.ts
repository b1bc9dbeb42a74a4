// MEMORY and DEBUG, as far as tools and test suites use them. The member's own figures are under
// /metrics.

import { afterAtLeast, emptyBytes, fromUtf8, ownValue, utf8 } from "../../../base/index.ts";
import { type Args, syntaxError } from "../commands/arguments/arguments.ts";
import { parseDouble } from "../commands/arguments/floats.ts";
import type { ScriptClient } from "../commands/command.ts";
import { keyAt } from "../commands/key-specs.ts";
import { parseSamples, usageOf } from "../commands/keys/memory-usage.ts";
import type { Tip } from "../commands/spec.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply, MapReply, type Reply, VerbatimReply } from "../resp/reply.ts";
import type { Session } from "../session/session.ts";
import {
  type Context,
  defineSessionCommands,
  type SessionCommand,
  type Subcommand,
} from "./command.ts";
import { memoryStatistics } from "./memory-statistics.ts";
import type { Services } from "./services.ts";

const seeMetrics = new VerbatimReply("Figures of the memory are under /metrics.\n");

const ofEachShard: readonly Tip[] = [
  "nondeterministic_output",
  "request_policy:all_shards",
  "response_policy:special",
];

function nothing(name: string, answer: Reply, arity = -2): Subcommand {
  return { name, arity, doc: "Accepted, with nothing to do or tell.", execute: () => answer };
}

function usage(
  session: Session,
  [key, ...options]: readonly Uint8Array[],
  { commands, executor }: Pick<Context, "commands" | "executor">,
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
  return usage.then(
    (sizeBytes) => session.access.acl?.denialOf(commands.named("memory"), args) ?? sizeBytes,
  );
}

function usageInScript(client: ScriptClient, [key = emptyBytes, ...options]: Args): Reply {
  // The call of TYPE checks the permission for the key.
  const type = options.length === 1 ? new ErrorReply(syntaxError) : client.call("type", [key]);
  const database = () => client.environment.keySpace.database(client.databaseIndex);
  return type instanceof ErrorReply
    ? type
    : usageOf(database(), key, parseSamples(options), client.environment.work.featureLevel);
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

export const diagnosticCommands: readonly SessionCommand[] = defineSessionCommands("server", [
  {
    name: "memory",
    flags: ["stale"],
    traits: ["report"],
    subcommands: [
      {
        name: "usage",
        arity: -3,
        categories: ["read"],
        keys: [keyAt(2, "RO")],
        scriptArgsMax: 4,
        inScript: usageInScript,
        usage: "<key> [SAMPLES <count>]",

        doc: "Estimate the bytes that a key takes.",
        execute: usage,
      },
      {
        ...nothing("purge", "OK", 2),
        tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
      },
      { ...nothing("doctor", seeMetrics, 2), tips: ofEachShard },
      { ...nothing("malloc-stats", seeMetrics, 2), tips: ofEachShard },
      {
        name: "stats",
        arity: 2,
        tips: ofEachShard,
        doc: "Return the size of the data and the memory of the process.",
        execute: memoryStatistics,
      },
    ],
  },
  {
    name: "debug",
    flags: ["admin", "noscript", "loading", "stale"],
    traits: ["opaqueSubcommands", "sleeps"],
    subcommands: [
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
        traits: ["report"],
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
  },
]);
