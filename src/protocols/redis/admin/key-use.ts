// OBJECT IDLETIME and FREQ outside of transactions and scripts, where members may know different
// things.

import { fromUtf8, utf8 } from "../../../base/index.ts";
import { hashOf } from "../../../state/keyspace/index.ts";
import { optionOf } from "../commands/arguments/arguments.ts";
import { noFrequency } from "../commands/keys/object.ts";
import type { DataCommand } from "../executor/data-access.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { Answer } from "./command.ts";
import { askOthers, type Question } from "./clients/other-members.ts";
import type { Session } from "../connection/session.ts";

/** About the hash of a key, which may be long. */
export const idleQuestion: Question = {
  name: "idle time",
  answer: ({ requests }, [hash]) =>
    String(requests.handle.keyUsage.idleSeconds(Number(fromUtf8(hash as Uint8Array)))),
};

export function asksForUse({ name, args }: DataCommand): boolean {
  return name === "object" && ["IDLETIME", "FREQ"].includes(optionOf(args[0]));
}

export function useOfKey(session: Session, command: DataCommand): Promise<Answer> {
  return (optionOf(command.args[0]) === "FREQ" ? frequency : idleTime)(session, command);
}

async function frequency({ member, caller }: Session, command: DataCommand): Promise<Answer> {
  const [reply] = await member.data.run(caller, [command]);
  // That is its answer where the key exists and the client may ask.
  return reply instanceof ErrorReply && reply.message === noFrequency
    ? (member.requests.handle.keyUsage.frequencyOf(hashOf(command.args[1] as Uint8Array)) ?? reply)
    : reply;
}

async function idleTime({ member, caller }: Session, command: DataCommand): Promise<Answer> {
  // The command on data finds errors, and whether there is such a key.
  const [reply] = await member.data.run(caller, [command]);
  if (typeof reply !== "number") {
    return reply;
  }
  const hash = hashOf(command.args[1] as Uint8Array);
  const others = await askOthers(member, idleQuestion, [utf8(String(hash))]);
  const { handle } = member.requests;
  // Keys are deleted for being idle, so what is not known counts as used.
  const isKnown = others.length >= handle.status().otherMemberCount;
  return isKnown ? Math.min(handle.keyUsage.idleSeconds(hash), ...others.map(Number)) : 0;
}
