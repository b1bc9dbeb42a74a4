// CLIENT: lists connections and changes their settings.

import { fromUtf8, utf8 } from "../../../../base/index.ts";
import { optionOf, syntaxError } from "../../commands/arguments/arguments.ts";
import type { Answer } from "../../resp/answer.ts";
import { ErrorReply, VerbatimReply } from "../../resp/reply.ts";
import type { Session } from "../../session/session.ts";
import { defineSessionCommand, type SessionCommand, type Subcommand } from "../command.ts";
import { describeClient } from "./client-list.ts";
import { parseClientName } from "./client-name.ts";
import { killClients, listClients, unblockClient } from "./other-clients.ts";
import { pauseClients, unpauseClients } from "./pause-commands.ts";
import { trackingSubcommands } from "./tracking-commands.ts";

function setReplies(session: Session, [mode]: readonly Uint8Array[]): Answer {
  switch (optionOf(mode)) {
    case "ON":
      session.replyMode = "on";
      return "OK";
    case "OFF":
      session.replyMode = "off";
      return undefined;
    case "SKIP":
      session.replyMode = session.replyMode === "off" ? "off" : "skip";
      return undefined;
    default:
      throw new ErrorReply(syntaxError);
  }
}

function setInformation(session: Session, [name, value]: readonly Uint8Array[]): Answer {
  const option = optionOf(name);
  const isVersion = option === "LIB-VER";
  if (!isVersion && option !== "LIB-NAME") {
    throw new ErrorReply(`ERR Unrecognized option '${fromUtf8(name ?? new Uint8Array(0))}'`);
  }
  const text = parseClientName(value ?? new Uint8Array(0), option.toLowerCase());
  if (isVersion) {
    session.libraryVersion = text;
  } else {
    session.libraryName = text;
  }
  return "OK";
}

function isOn(choice: Uint8Array | undefined): boolean {
  if (!["ON", "OFF"].includes(optionOf(choice))) {
    throw new ErrorReply(syntaxError);
  }
  return optionOf(choice) === "ON";
}

const subcommands: readonly Subcommand[] = [
  {
    name: "id",
    arity: 2,
    doc: "Return the ID of the current connection.",
    execute: ({ id }) => id,
  },
  {
    name: "getname",
    arity: 2,
    traits: ["report"],
    doc: "Return the name of the current connection.",
    execute: ({ name }) => (name === "" ? null : utf8(name)),
  },
  {
    name: "setname",
    arity: 3,
    tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
    usage: "<name>",
    doc: "Assign a name to the current connection.",
    execute: (session, [name = new Uint8Array(0)]) => {
      session.name = parseClientName(name);
      return "OK";
    },
  },
  {
    name: "setinfo",
    arity: 4,
    tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
    usage: "LIB-NAME|LIB-VER <value>",
    doc: "Say which library the client uses.",
    execute: setInformation,
  },
  {
    name: "info",
    arity: 2,
    traits: ["report"],
    tips: ["nondeterministic_output"],
    doc: "Return information about the current connection.",
    execute: (session, _args, services) =>
      new VerbatimReply(`${describeClient(session, services)}\n`),
  },
  {
    name: "list",
    flags: ["admin"],
    arity: -2,
    traits: ["report"],
    tips: ["nondeterministic_output"],
    usage: "[TYPE (NORMAL|MASTER|REPLICA|PUBSUB)] [ID <id> ...]",
    doc: "Return information about the connections of all members.",
    execute: listClients,
  },
  {
    name: "kill",
    flags: ["admin"],
    arity: -3,
    usage: "<ip:port> | [ID|ADDR|LADDR|TYPE|USER|MAXAGE|SKIPME <value>] ...",
    doc: "Close connections, on whichever member.",
    execute: killClients,
  },
  {
    name: "pause",
    flags: ["admin"],
    arity: -3,
    usage: "<timeout> [WRITE|ALL]",
    doc: "Let the clients of all members wait for <timeout> milliseconds.",
    execute: pauseClients,
  },
  {
    name: "unpause",
    flags: ["admin"],
    arity: 2,
    traits: ["notPaused"],
    doc: "End such a pause.",
    execute: unpauseClients,
  },
  {
    name: "reply",
    arity: 3,
    traits: ["notRateLimited"],
    usage: "(ON|OFF|SKIP)",
    doc: "Control the replies sent to the current connection.",
    execute: setReplies,
  },
  {
    name: "unblock",
    flags: ["admin"],
    arity: -3,
    usage: "<clientid> [TIMEOUT|ERROR]",
    doc: "Unblock a client that waits in a blocking command.",
    execute: unblockClient,
  },
  {
    name: "no-evict",
    arity: 3,
    categories: ["connection", "admin", "dangerous"],
    usage: "(ON|OFF)",
    doc: "Accepted: connections are closed only if they do not read.",
    execute: (session, [choice]) => {
      session.refusesEviction = isOn(choice);
      return "OK";
    },
  },
  {
    name: "no-touch",
    arity: 3,
    usage: "(ON|OFF)",
    doc: "Let the reads of this connection leave keys as old as they are.",
    execute: (session, [choice]) => {
      session.touches = !isOn(choice);
      return "OK";
    },
  },
  ...trackingSubcommands,
];

export const clientCommand: SessionCommand = defineSessionCommand("connection", {
  name: "client",
  flags: ["noscript", "loading", "stale"],
  traits: ["keepsCachingChoice"],
  subcommands,
});
