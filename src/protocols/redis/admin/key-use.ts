// OBJECT IDLETIME and FREQ outside of transactions and scripts, where they can use statistics that
// are not replicated.

import { fromUtf8, utf8 } from "../../../base/index.ts";
import { hashOf } from "../../../state/keyspace/index.ts";
import { optionOf } from "../commands/arguments/arguments.ts";
import { noFrequency, objectCommand } from "../commands/keys/object.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { Session } from "../session/session.ts";
import { askOthers, type Question } from "./clients/other-members.ts";
import type { Interceptor } from "./command.ts";
import type { Services } from "./services.ts";

type Parts = Pick<Services, "executor" | "node">;

/** About the hash of a key, which may be long. */
export const idleQuestion: Question<Parts> = {
  name: "idle time",
  answer: ({ node }, [hash]) =>
    String(node.keyUsage.idleSeconds(Number(fromUtf8(hash as Uint8Array)))),
};

async function frequency(
  { caller }: Session,
  command: DataCommand,
  { executor, node }: Parts,
): Promise<Answer> {
  const [reply] = await executor.commands.run(caller, [command]);
  // That is its answer where the key exists and the client may ask.
  return reply instanceof ErrorReply && reply.message === noFrequency
    ? (node.keyUsage.frequencyOf(hashOf(command.args[1] as Uint8Array)) ?? reply)
    : reply;
}

async function idleTime(
  { caller }: Session,
  command: DataCommand,
  { executor, node }: Parts,
): Promise<Answer> {
  // The command on data finds errors, and whether there is such a key.
  const [reply] = await executor.commands.run(caller, [command]);
  if (typeof reply !== "number") {
    return reply;
  }
  const hash = hashOf(command.args[1] as Uint8Array);
  const others = await askOthers(node.peers, idleQuestion, [utf8(String(hash))]);

  // Keys are deleted for being idle, so what is not known counts as used.
  const isKnown = others.length >= node.status().otherMemberCount;
  return isKnown ? Math.min(node.keyUsage.idleSeconds(hash), ...others.map(Number)) : 0;
}

const bodies = new Map([
  ["FREQ", frequency],
  ["IDLETIME", idleTime],
]);

export const keyUseInterceptor: Interceptor = {
  command: objectCommand,
  bodyFor: ([subcommand]) => bodies.get(optionOf(subcommand)),
};
