// What a member makes of a write that was too much work for one entry of the log.

import { emptyBytes } from "../../../base/index.ts";
import { tooLarge } from "../commands/limits.ts";
import { listInsertionCommand } from "../commands/lists/search.ts";
import type { DataCommand } from "./contract.ts";
import { removeInSteps, searchedPerRemoved } from "./removals-in-steps.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import { deliverFewer } from "./shorter-deliveries.ts";
import { type Run, StepSize } from "./step-size.ts";

/** `stepMax`: the elements that one entry takes. `store` is as that of `LargeResults`. */
export async function retryInSteps(
  run: Run,
  command: DataCommand,
  stepMax: number,
  store?: () => Promise<Reply> | undefined,
): Promise<Reply> {
  if (command.inTransaction !== undefined) {
    return tooLarge;
  }
  try {
    return await (store?.() ??
      insertInSteps(run, command, stepMax) ??
      deliverFewer(run, command, stepMax) ??
      removeInSteps(run, command, stepMax));
  } catch (error) {
    if (error instanceof ErrorReply) {
      return error;
    }
    throw error;
  }
}

/** Undefined for another command than LINSERT. */
function insertInSteps(
  run: Run,
  { name, args }: DataCommand,
  stepMax: number,
): Promise<Reply> | undefined {
  const size = new StepSize(stepMax * searchedPerRemoved);
  const insertBehind = async (cursor: Uint8Array): Promise<Reply> => {
    const reply = await size.fit((count) =>
      run(listInsertionCommand.name, [...args, cursor, count]),
    );
    return reply instanceof Uint8Array ? insertBehind(reply) : reply;
  };
  return name === "linsert" ? insertBehind(emptyBytes) : undefined;
}
