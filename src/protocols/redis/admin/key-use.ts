// OBJECT IDLETIME and FREQ outside of transactions and scripts, where members may know different
// things.

import { fromUtf8, utf8 } from "../../../base/index.ts";
import { hashOf } from "../../../state/keyspace/index.ts";
import { optionOf } from "../commands/arguments/arguments.ts";
import { noFrequency } from "../commands/keys/object.ts";
import type { Session } from "../session/session.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply } from "../resp/reply.ts";
import { askOthers, type Question } from "./clients/other-members.ts";
import type { Services } from "./services.ts";

type Parts = Pick<Services, "executor" | "node">;

/** About the hash of a key, which may be long. */
export const idleQuestion: Question<Parts> = {
  name: "idle time",
  answer: ({ node }, [hash]) =>
    String(node.keyUsage.idleSeconds(Number(fromUtf8(hash as Uint8Array)))),
};

export function asksForUse({ name, args }: DataCommand): boolean {
  return name === "object" && ["IDLETIME", "FREQ"].includes(optionOf(args[0]));
}

export function useOfKey(session: Session, command: DataCommand, parts: Parts): Promise<Answer> {
  return (optionOf(command.args[0]) === "FREQ" ? frequency : idleTime)(session, command, parts);
}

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
