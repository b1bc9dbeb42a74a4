// CLIENT LIST, KILL and UNBLOCK: about the clients of all members.

import { fromUtf8 } from "../../../../base/index.ts";
import {
  integerOf,
  optionOf,
  parseCount,
  syntaxError,
} from "../../commands/arguments/arguments.ts";
import { ErrorReply, nullArray, VerbatimReply } from "../../resp/reply.ts";
import { userOf } from "../../acl/acl-users.ts";
import { describeClient, isOfType, parseClientType } from "./client-list.ts";
import type { Answer } from "../command.ts";
import type { RedisMember } from "../../connection/member.ts";
import { askOthers, type Question } from "./other-members.ts";
import type { Session } from "../../connection/session.ts";

type Args = readonly Uint8Array[];
type Test = (session: Session) => boolean;

const unblocked = "UNBLOCKED client unblocked via CLIENT UNBLOCK";
const invalidClientId = "ERR Invalid client ID";

function listHere({ sessions }: RedisMember, [option, ...values]: Args): string {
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
  const chosen = [...sessions.values()].filter(test);
  return chosen.map((client) => `${describeClient(client)}\n`).join("");
}

function parseKillOption(member: RedisMember, option: string, value: Uint8Array): Test {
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
      if (userOf(member.requests.handle.auth, text) === undefined) {
        throw new ErrorReply(`ERR No such user '${text}'`);
      }
      return (client) => client.user === text;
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
function parseKill(member: RedisMember, args: Args, asking: Session | undefined): Test {
  if (args.length === 1) {
    return parseKillOption(member, "ADDR", args[0] as Uint8Array);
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
      tests.set(option, parseKillOption(member, option, value));
    }
  }
  const all = [...tests.values()];
  return (client) => !(skipsItself && client === asking) && all.every((test) => test(client));
}

/** Returns how many. `asking` is closed only after its answer. */
function killHere(member: RedisMember, args: Args, asking?: Session): number {
  const victims = [...member.sessions.values()].filter(parseKill(member, args, asking));
  for (const { link } of victims) {
    if (link === asking?.link) {
      link.end();
    } else {
      link.drop();
    }
  }
  return victims.length;
}

async function unblockHere(member: RedisMember, args: Args): Promise<number> {
  const [id, reason] = args as [Uint8Array, Uint8Array?];
  const isTimeout = reason === undefined || optionOf(reason) === "TIMEOUT";
  if (!isTimeout && optionOf(reason) !== "ERROR") {
    throw new ErrorReply("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  }
  const client = member.sessions.get(parseCount(id));
  const reply = isTimeout ? nullArray : new ErrorReply(unblocked);
  return client !== undefined && (await member.blocked.unblock(client, reply)) ? 1 : 0;
}

const listQuestion: Question = { name: "client list", answer: listHere };
const killQuestion: Question = {
  name: "client kill",
  answer: (member, args) => String(killHere(member, args)),
};
const unblockQuestion: Question = {
  name: "client unblock",
  answer: async (member, args) => String(await unblockHere(member, args)),
};

export const clientQuestions: readonly Question[] = [listQuestion, killQuestion, unblockQuestion];

function sumOf(counts: readonly string[]): number {
  return counts.reduce((sum, count) => sum + Number(count), 0);
}

export async function listClients({ member }: Session, args: Args): Promise<Answer> {
  const own = listHere(member, args);
  return new VerbatimReply(own + (await askOthers(member, listQuestion, args)).join(""));
}

export async function killClients(session: Session, args: Args): Promise<Answer> {
  const { member } = session;
  const count =
    killHere(member, args, session) + sumOf(await askOthers(member, killQuestion, args));
  if (args.length === 1 && count === 0) {
    throw new ErrorReply("ERR No such client");
  }
  return args.length === 1 ? "OK" : count;
}

export async function unblockClient({ member }: Session, args: Args): Promise<Answer> {
  const count = await unblockHere(member, args);
  return count > 0 ? count : sumOf(await askOthers(member, unblockQuestion, args));
}
