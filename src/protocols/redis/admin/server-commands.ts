// Commands about the member: CONFIG, INFO, TIME, MONITOR, and those for persistence and
// replication, which have nothing to do here.

import { emptyBytes, fromUtf8, QuorateError, utf8 } from "../../../base/index.ts";
import { toUnixMs } from "../../../state/keyspace/index.ts";
import { type Args, optionOf, syntaxError } from "../commands/arguments/arguments.ts";
import type { ScriptClient } from "../commands/command.ts";
import { infoInScript } from "../commands/scripts/queries.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply, MapReply, mapReplyOf, type Reply, VerbatimReply } from "../resp/reply.ts";
import type { Session } from "../session/session.ts";
import { administer } from "./administration.ts";
import {
  type Context,
  defineSessionCommand,
  defineSessionCommands,
  redactBehind,
  redacted,
  type SessionCommand,
  type SessionCommandDefinition,
} from "./command.ts";
import { applySettings } from "./config/apply-settings.ts";
import { SettingError } from "./config/setting-kinds.ts";
import { sharedSettings } from "./config/settings.ts";
import { ownReplication } from "./import-command.ts";
import { information } from "./information.ts";
import type { Services } from "./services.ts";
import { modules } from "../version.ts";

async function setSettings(
  session: Session,
  args: readonly Uint8Array[],
  services: Context,
): Promise<Answer> {
  const { node, reauthorizedWrites, settings } = services;
  if (args.length % 2 !== 0) {
    throw new ErrorReply(syntaxError);
  }
  const given: [string, string][] = [];
  for (let at = 0; at < args.length; at += 2) {
    const [name = new Uint8Array(0), value = new Uint8Array(0)] = args.slice(at, at + 2);
    given.push([fromUtf8(name).toLowerCase(), fromUtf8(value)]);
  }
  try {
    const checked = settings.check(given);
    const shared = sharedSettings(checked);
    if (shared !== undefined) {
      const result = await administer(
        session,
        [configCommand, "set"],
        reauthorizedWrites,
        (caller) => node.dataQuota.changeSettings(caller, shared),
      );
      if (result.kind === "error") {
        throw new QuorateError(result.code);
      }
    }
    settings.remember(checked);
    applySettings(services);
  } catch (error) {
    throw error instanceof SettingError ? new ErrorReply(error.message) : error;
  }
  return "OK";
}

const secretSettings = new Set(["MASTERAUTH", "MASTERUSER", "REQUIREPASS", "TLS-KEY-FILE-PASS"]);

function redactSettings(args: Args): Args {
  return args.map((arg, at) =>
    at > 1 && secretSettings.has(optionOf(args[at - 1])) ? redacted : arg,
  );
}

export const configCommand: SessionCommand = defineSessionCommand("server", {
  name: "config",
  flags: ["admin", "noscript", "loading", "stale"],
  redact: redactSettings,
  subcommands: [
    {
      name: "get",
      arity: -3,
      traits: ["report"],
      usage: "<pattern> ...",
      doc: "Return the settings that match, with their values.",
      execute: (_session, patterns, { settings }) =>
        new MapReply(settings.matching(patterns).map(utf8)),
    },
    {
      name: "set",
      arity: -4,
      tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
      usage: "<setting> <value> ...",
      doc: "Change settings: maxmemory and its policy for the cluster, others until this member stops.",
      execute: setSettings,
    },
    {
      name: "resetstat",
      arity: 2,
      tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
      doc: "Begin to count anew what INFO reports.",
      execute: (_session, _args, { statistics }) => {
        statistics.reset();
        return "OK";
      },
    },
    {
      name: "rewrite",
      arity: 2,
      tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
      doc: "Refused: the settings of a member are its flags.",
      execute: () => {
        throw new ErrorReply("ERR The server is running without a config file");
      },
    },
  ],
});

function time(
  _session: Session,
  _args: readonly Uint8Array[],
  { clock }: Pick<Services, "clock">,
): Answer {
  const nowMs = clock.wallMs();
  const microseconds = Math.floor(performance.now() * 1_000) % 1_000;
  const second = Math.floor(nowMs / 1_000);
  return [utf8(String(second)), utf8(String((nowMs % 1_000) * 1_000 + microseconds))];
}

/** By the clock of the state, which is the same on all members. */
function timeInScript({ environment: { keySpace, nowMs } }: ScriptClient): Reply {
  const unixMs = toUnixMs(keySpace, nowMs);
  return [utf8(String(Math.floor(unixMs / 1_000))), utf8(String((unixMs % 1_000) * 1_000))];
}

/** What was acknowledged is on the disks of a majority already. */
function saved(answer: string): SessionCommand["execute"] {
  return () => answer;
}

/** Mostly it is `redis-cli --rdb` that asks. */
const noReplicas = `${ownReplication}. An RDB file is made by quoratectl export --redis`;

/** Commands that Redis has and a member refuses, each with what to do instead. */
const refusals = [
  ["shutdown", "ERR a member is stopped by its process: send it SIGTERM"],
  ["failover", "ERR leadership is handed over with quoratectl move-leader"],
  ["sync", noReplicas],
  ["psync", noReplicas],
  ["replconf", noReplicas],
] as const;

const noMigration = "ERR keys are brought over with quoratectl import --redis";

export const serverCommands: readonly SessionCommand[] = defineSessionCommands("server", [
  {
    name: "info",
    arity: -1,
    flags: ["loading", "stale"],
    traits: ["report"],
    categories: ["dangerous"],
    tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
    inScript: infoInScript,
    execute: async (session, sections, services) =>
      new VerbatimReply(await information(session, sections.map(optionOf), services)),
  },
  {
    name: "time",
    arity: 1,
    flags: ["loading", "stale", "fast"],
    tips: ["nondeterministic_output"],
    inScript: timeInScript,
    execute: time,
  },
  {
    name: "lastsave",
    arity: 1,
    flags: ["loading", "stale", "fast"],
    categories: ["admin", "dangerous"],
    tips: ["nondeterministic_output"],
    execute: (_session, _args, { clock }) => Math.floor(clock.wallMs() / 1_000),
  },
  {
    name: "save",
    arity: 1,
    flags: ["admin", "noscript", "no_multi"],
    execute: saved("OK"),
  },
  {
    name: "bgsave",
    arity: -1,
    flags: ["admin", "noscript"],
    execute: (_session, args) => {
      if (args.length > 1 || args.some((arg) => optionOf(arg) !== "SCHEDULE")) {
        throw new ErrorReply(syntaxError);
      }
      return "Background saving started";
    },
  },
  {
    name: "bgrewriteaof",
    arity: 1,
    flags: ["admin", "noscript"],
    execute: saved("Background append only file rewriting started"),
  },
  {
    name: "lolwut",
    arity: -1,
    flags: ["fast"],
    traits: ["report"],
    categories: ["read"],
    execute: () => new VerbatimReply("Quorate\n"),
  },
  {
    name: "monitor",
    arity: 1,
    flags: ["admin", "noscript", "loading", "stale"],
    refusalInTransaction: "ERR MONITOR isn't allowed for DENY BLOCKING client",
    execute: (session, _args, { commands, monitors }) => {
      monitors.add(session, () => session.access.mayAdminister(commands.named("monitor"), []));
      return "OK";
    },
  },
  ...refusals.map(
    ([name, text]): SessionCommandDefinition => ({
      name,
      arity: -1,
      flags: ["admin", "noscript", "no_multi"],
      traits: ["refused"],
      execute: () => {
        throw new ErrorReply(text);
      },
    }),
  ),
  {
    name: "migrate",
    arity: -6,
    flags: ["movablekeys"],
    traits: ["refused"],
    categories: ["keyspace", "write", "dangerous"],
    // Its password is that of another server.
    redact: (args) => redactBehind(redactBehind(args, "AUTH2", 2), "AUTH", 1),
    execute: () => {
      throw new ErrorReply(noMigration);
    },
  },
  {
    name: "module",
    flags: ["admin", "noscript"],
    subcommands: [
      {
        name: "list",
        arity: 2,
        tips: ["nondeterministic_output_order"],
        doc: "Return the modules whose types are built in.",
        execute: () =>
          modules.map(({ name, version }) =>
            mapReplyOf({ name: utf8(name), ver: version, path: emptyBytes, args: [] }),
          ),
      },
      ...["load", "loadex", "unload"].map((name) => ({
        name,
        arity: -3,
        traits: ["refused"] as const,
        doc: "Refused.",
        execute: () => {
          throw new ErrorReply("ERR modules cannot be loaded or unloaded here");
        },
      })),
    ],
  },
]);
