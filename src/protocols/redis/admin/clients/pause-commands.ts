// CLIENT PAUSE and UNPAUSE.

import { optionOf, parseInteger } from "../../commands/arguments/arguments.ts";
import { checkTimeout } from "../../commands/arguments/floats.ts";
import type { Session } from "../../session/session.ts";
import type { Answer } from "../../resp/answer.ts";
import { ErrorReply } from "../../resp/reply.ts";
import type { Services } from "../services.ts";
import { askOthers, type Question } from "./other-members.ts";

type Parts = Pick<Services, "executor" | "node">;

/** The log holds back the writes of the others in any case, but not their reads. */
export const pauseQuestion: Question<Parts> = {
  name: "client pause",
  answer: ({ executor }) => executor.pause.refresh().then(() => ""),
};

export async function pauseClients(
  _session: Session,
  [time, modeArg]: readonly Uint8Array[],
  { executor, node }: Parts,
): Promise<Answer> {
  const mode = modeArg === undefined ? "ALL" : optionOf(modeArg);
  if (mode !== "ALL" && mode !== "WRITE") {
    throw new ErrorReply("ERR CLIENT PAUSE mode must be WRITE or ALL");
  }
  const given = parseInteger(time as Uint8Array, "ERR timeout is not an integer or out of range");
  await executor.pause.begin(mode, Math.min(checkTimeout(Number(given)), Number.MAX_SAFE_INTEGER));
  await askOthers(node.peers, pauseQuestion, []);
  return "OK";
}

export async function unpauseClients(
  _session: Session,
  _args: readonly Uint8Array[],
  { executor, node }: Parts,
): Promise<Answer> {
  await executor.pause.end();
  await askOthers(node.peers, pauseQuestion, []);
  return "OK";
}
