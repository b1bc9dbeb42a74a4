// CLIENT LIST, KILL and UNBLOCK, which act on the clients of all members.

import { fromUtf8 } from "../../../../base/index.ts";
import { userOf } from "../../acl/acl-users.ts";
import {
  integerOf,
  optionOf,
  parseCount,
  syntaxError,
} from "../../commands/arguments/arguments.ts";
import type { Session } from "../../session/session.ts";
import type { Answer } from "../../resp/answer.ts";
import { ErrorReply, nullArray, VerbatimReply } from "../../resp/reply.ts";
import type { Services } from "../services.ts";
import { describeClient, isOfType, parseClientType } from "./client-list.ts";
import { askOthers, type Question } from "./other-members.ts";

type Args = readonly Uint8Array[];
type Parts = Pick<Services, "blocked" | "clients" | "monitors" | "node">;
type Test = (session: Session) => boolean;

const unblocked = "UNBLOCKED client unblocked via CLIENT UNBLOCK";
const invalidClientId = "ERR Invalid client ID";

function listHere(parts: Parts, [option, ...values]: Args): string {
  let test: Test = () => true;
  const [first] = values;
  if (optionOf(option) === "TYPE" && first !== undefined && values.length === 1) {
    const type = parseClientType(first);
    test = (client) => isOfType(client, type);
  } else if (optionOf(option) === "ID" && first !== undefined) {
    const ids = new Set(values.map((value) => parseCount(value, invalidClientId)));
    test = ({ id }) => ids.has(id);
  } else if (option !== undefined) {
    throw new ErrorReply(syntaxError);
  }
  const chosen = parts.clients.all().filter(test);
  return chosen.map((client) => `${describeClient(client, parts)}\n`).join("");
}

function parseKillOption(parts: Parts, option: string, value: Uint8Array): Test {
  const text = fromUtf8(value);
  switch (option) {
    case "ID": {
      const id = integerOf(value);
      if (id === undefined || id < 1n) {
        throw new ErrorReply("ERR client-id should be greater than 0");
      }
      return (client) => BigInt(client.id) === id;
    }
    case "ADDR":
      return ({ link }) => link.address === text;
    case "LADDR":
      return ({ link }) => link.localAddress === text;
    case "TYPE": {
      const type = parseClientType(value);
      return (client) => isOfType(client, type);
    }
    case "USER":
      if (userOf(parts.node.auth, text) === undefined) {
        throw new ErrorReply(`ERR No such user '${text}'`);
      }
      return (client) => client.access.user === text;
    case "MAXAGE": {
      const ageSeconds = parseCount(value, "ERR maxage is not an integer or out of range");
      if (ageSeconds <= 0) {
        throw new ErrorReply("ERR maxage should be greater than 0");
      }
      return ({ sinceMs }) => performance.now() - sinceMs >= ageSeconds * 1_000;
    }
    default:
      throw new ErrorReply(syntaxError);
  }
}

/** One argument is the older form: an address. */
function parseKill(parts: Parts, args: Args, asking: Session | undefined): Test {
  if (args.length === 1) {
    return parseKillOption(parts, "ADDR", args[0] as Uint8Array);
  }
  // As in Redis the last one of each kind counts.
  const tests = new Map<string, Test>();
  let skipsItself = true;
  for (let at = 0; at < args.length; at += 2) {
    const value = args[at + 1];
    const option = optionOf(args[at]);
    if (value === undefined) {
      throw new ErrorReply(syntaxError);
    }
    if (option === "SKIPME") {
      const answer = optionOf(value);
      if (answer !== "YES" && answer !== "NO") {
        throw new ErrorReply(syntaxError);
      }
      skipsItself = answer === "YES";
    } else {
      tests.set(option, parseKillOption(parts, option, value));
    }
  }
  const all = [...tests.values()];
  return (client) => !(skipsItself && client === asking) && all.every((test) => test(client));
}

/** Returns how many. `asking` is closed only after its answer. */
function killHere(parts: Parts, args: Args, asking?: Session): number {
  const victims = parts.clients.all().filter(parseKill(parts, args, asking));
  for (const { link } of victims) {
    if (link === asking?.link) {
      link.end();
    } else {
      link.drop();
    }
  }
  return victims.length;
}

async function unblockHere(parts: Parts, args: Args): Promise<number> {
  const [id, reason] = args as [Uint8Array, Uint8Array?];
  const isTimeout = reason === undefined || optionOf(reason) === "TIMEOUT";
  if (!isTimeout && optionOf(reason) !== "ERROR") {
    throw new ErrorReply("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  }
  const client = parts.clients.get(parseCount(id));
  const reply = isTimeout ? nullArray : new ErrorReply(unblocked);
  return client !== undefined && (await parts.blocked.unblock(client, reply)) ? 1 : 0;
}

const listQuestion: Question<Parts> = { name: "client list", answer: listHere };
const killQuestion: Question<Parts> = {
  name: "client kill",
  answer: (parts, args) => String(killHere(parts, args)),
};
const unblockQuestion: Question<Parts> = {
  name: "client unblock",
  answer: async (parts, args) => String(await unblockHere(parts, args)),
};

export const clientQuestions: readonly Question<Parts>[] = [
  listQuestion,
  killQuestion,
  unblockQuestion,
];

function sumOf(counts: readonly string[]): number {
  return counts.reduce((sum, count) => sum + Number(count), 0);
}

export async function listClients(_session: Session, args: Args, parts: Parts): Promise<Answer> {
  const own = listHere(parts, args);
  return new VerbatimReply(own + (await askOthers(parts.node.peers, listQuestion, args)).join(""));
}

export async function killClients(session: Session, args: Args, parts: Parts): Promise<Answer> {
  const count =
    killHere(parts, args, session) + sumOf(await askOthers(parts.node.peers, killQuestion, args));
  if (args.length === 1 && count === 0) {
    throw new ErrorReply("ERR No such client");
  }
  return args.length === 1 ? "OK" : count;
}

export async function unblockClient(_session: Session, args: Args, parts: Parts): Promise<Answer> {
  const count = await unblockHere(parts, args);
  return count > 0 ? count : sumOf(await askOthers(parts.node.peers, unblockQuestion, args));
}
