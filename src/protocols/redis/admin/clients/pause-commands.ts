// CLIENT PAUSE and UNPAUSE.

import { optionOf, parseInteger } from "../../commands/arguments/arguments.ts";
import { checkTimeout } from "../../commands/arguments/floats.ts";
import { ErrorReply } from "../../resp/reply.ts";
import type { Answer } from "../command.ts";
import { askOthers, type Question } from "./other-members.ts";
import type { Session } from "../../connection/session.ts";

/** The log holds back the writes of the others in any case, but not their reads. */
export const pauseQuestion: Question = {
  name: "client pause",
  answer: ({ pause }) => pause.refresh().then(() => ""),
};

export async function pauseClients(
  { member }: Session,
  [time, modeArg]: readonly Uint8Array[],
): Promise<Answer> {
  const mode = modeArg === undefined ? "ALL" : optionOf(modeArg);
  if (mode !== "ALL" && mode !== "WRITE") {
    throw new ErrorReply("ERR CLIENT PAUSE mode must be WRITE or ALL");
  }
  const given = parseInteger(time as Uint8Array, "ERR timeout is not an integer or out of range");
  await member.pause.begin(mode, Math.min(checkTimeout(Number(given)), Number.MAX_SAFE_INTEGER));
  await askOthers(member, pauseQuestion, []);
  return "OK";
}

export async function unpauseClients({ member }: Session): Promise<Answer> {
  await member.pause.end();
  await askOthers(member, pauseQuestion, []);
  return "OK";
}
