// AUTH, HELLO, PING, ECHO, QUIT, RESET and SELECT.

import { fromUtf8Exactly, QuorateError, utf8 } from "../../../../base/index.ts";
import { passwordHashOf } from "../../acl/acl-modifiers.ts";
import { defaultUser } from "../../acl/client-access.ts";
import { type Args, integerOf, optionOf, syntaxError } from "../../commands/arguments/arguments.ts";
import { databaseIndexOf } from "../../commands/keys/keys.ts";
import { wrongPassword } from "../../errors.ts";
import type { Answer } from "../../resp/answer.ts";
import { ErrorReply, mapReplyOf, type Reply } from "../../resp/reply.ts";
import type { Session } from "../../session/session.ts";
import { redisVersion } from "../../version.ts";
import { defineSessionCommands, redactBehind, redacted, type SessionCommand } from "../command.ts";
import type { Services } from "../services.ts";
import { parseClientName } from "./client-name.ts";

const noPassword =
  "ERR AUTH <password> called without any password configured for the default user. " +
  "Are you sure your configuration is correct?";

type Parts = Pick<Services, "admission" | "clients">;

/** Rejects with ErrorReply. */
async function logIn(
  session: Session,
  name: string,
  password: Uint8Array,
  { admission, clients }: Parts,
): Promise<void> {
  const { handle, logins } = admission;
  if (!handle.auth.enabled && name === defaultUser) {
    // As Redis where the default user has no password: any one is right.
    session.access.login = undefined;
    return;
  }
  try {
    const { address } = session.link;
    const isWanted = () => clients.get(session.id) !== undefined;
    const attempt = { name, password: fromUtf8Exactly(password), address, isWanted };
    session.access.login = await logins.logInToRedis(attempt, passwordHashOf(password));
  } catch (error) {
    const code = error instanceof QuorateError ? error.code : undefined;
    throw code === "userEmpty" || code === "authNotEnabled" ? new ErrorReply(wrongPassword) : error;
  }
}

function authenticate(
  session: Session,
  args: readonly Uint8Array[],
  parts: Parts,
): Promise<Answer> {
  const [first = new Uint8Array(0), second] = args;
  if (args.length > 2) {
    throw new ErrorReply(syntaxError);
  }
  if (second === undefined && !parts.admission.handle.auth.enabled) {
    throw new ErrorReply(noPassword);
  }
  const name = second === undefined ? defaultUser : fromUtf8Exactly(first);
  return logIn(session, name, second ?? first, parts).then(() => "OK");
}

interface Greeting {
  version: 2 | 3 | undefined;
  login: readonly [name: string, password: Uint8Array] | undefined;
  clientName: string | undefined;
}

function parseGreeting([version, ...options]: readonly Uint8Array[]): Greeting {
  const greeting: Greeting = { version: undefined, login: undefined, clientName: undefined };
  if (version !== undefined) {
    const asked = integerOf(version);
    if (asked === undefined) {
      throw new ErrorReply("ERR Protocol version is not an integer or out of range");
    }
    if (asked !== 2n && asked !== 3n) {
      throw new ErrorReply("NOPROTO unsupported protocol version");
    }
    greeting.version = asked === 2n ? 2 : 3;
  }
  for (let at = 0; at < options.length; at++) {
    const option = optionOf(options[at]);
    const [first, second] = options.slice(at + 1, at + 3);
    if (option === "AUTH" && first !== undefined && second !== undefined) {
      greeting.login = [fromUtf8Exactly(first), second];
      at += 2;
    } else if (option === "SETNAME" && first !== undefined) {
      greeting.clientName = parseClientName(first);
      at++;
    } else {
      const typed = fromUtf8Exactly(options[at] as Uint8Array);
      throw new ErrorReply(`ERR Syntax error in HELLO option '${typed}'`);
    }
  }
  return greeting;
}

async function greet(session: Session, args: readonly Uint8Array[], parts: Parts): Promise<Answer> {
  const { version, login, clientName } = parseGreeting(args);
  if (login !== undefined) {
    await logIn(session, ...login, parts);
  }
  if (!session.access.isLoggedIn) {
    throw new ErrorReply(
      "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO " +
        "<proto> AUTH <user> <pass> option can be used to authenticate the client and select the " +
        "RESP protocol version at the same time",
    );
  }
  session.name = clientName ?? session.name;
  session.link.protocolVersion = version ?? session.link.protocolVersion;
  return mapReplyOf({
    server: utf8("redis"),
    version: utf8(redisVersion),
    proto: session.link.protocolVersion,
    id: session.id,
    mode: utf8("standalone"),
    role: utf8("master"),
    modules: [],
  });
}

function ping(session: Session, args: readonly Uint8Array[]): Answer {
  const [text] = args;
  if (args.length > 1) {
    throw new ErrorReply("ERR wrong number of arguments for 'ping' command");
  }
  if (session.isSubscriber && session.link.protocolVersion === 2) {
    return [utf8("pong"), text ?? new Uint8Array(0)];
  }
  return text ?? "PONG";
}

function select(client: { databaseIndex: number }, [index]: Args): Reply {
  client.databaseIndex = databaseIndexOf(index as Uint8Array);
  return "OK";
}

function helloLoginName(args: Args): Uint8Array | undefined {
  // SETNAME, which may come before, takes one argument.
  const at = args.findIndex((arg, index) => index % 2 === 1 && optionOf(arg) === "AUTH");
  return at < 0 ? undefined : args[at + 1];
}

const alwaysAllowed = ["noscript", "loading", "stale", "fast", "no_auth", "allow_busy"] as const;

export const connectionCommands: readonly SessionCommand[] = defineSessionCommands("connection", [
  {
    name: "auth",
    arity: -2,
    flags: alwaysAllowed,
    traits: ["notPaused"],
    redact: (args) => args.map(() => redacted),
    loginName: (args) => (args.length === 2 ? args[0] : utf8(defaultUser)),
    execute: authenticate,
  },
  {
    name: "hello",
    arity: -1,
    flags: alwaysAllowed,
    traits: ["notPaused"],
    redact: (args) => redactBehind(args, "AUTH", 2),
    loginName: helloLoginName,
    execute: greet,
  },
  {
    name: "ping",
    arity: -1,
    flags: ["fast"],
    traits: ["allowedWhileSubscribed", "independent"],
    tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
    scriptArgsMax: 1,
    inScript: (_, [text]) => text ?? "PONG",
    execute: ping,
  },
  {
    name: "echo",
    arity: 2,
    flags: ["fast"],
    traits: ["independent"],
    inScript: (_, [text]) => text as Uint8Array,
    execute: (_session, [text = new Uint8Array(0)]) => text,
  },
  {
    name: "quit",
    arity: -1,
    flags: alwaysAllowed,
    traits: ["allowedWhileSubscribed", "notQueued", "notRateLimited"],
    execute: (session) => {
      session.link.end();
      return "OK";
    },
  },
  {
    name: "reset",
    arity: 1,
    flags: alwaysAllowed,
    traits: ["allowedWhileSubscribed", "notQueued", "notRateLimited", "endsMonitor"],
    execute: (session, _args, { clients }) => {
      clients.reset(session);
      return "RESET";
    },
  },
  {
    name: "select",
    arity: 2,
    flags: ["loading", "stale", "fast"],
    traits: ["selectsDatabase", "independent", "notRateLimited"],
    inScript: select,
    execute: select,
  },
]);
