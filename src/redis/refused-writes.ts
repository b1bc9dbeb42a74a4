// What a member makes of a write that was too much work for one entry of the log.

import { tooLarge } from "./commands/limits.ts";
import type { DataCommand } from "./data-access.ts";
import { removeInSteps } from "./removals-in-steps.ts";
import { ErrorReply, type Reply } from "./reply.ts";
import { deliverFewer } from "./shorter-deliveries.ts";
import type { Run } from "./step-size.ts";

/** `stepMax`: the elements that one entry takes. */
export async function retryInSteps(
  run: Run,
  command: DataCommand,
  stepMax: number,
  featureLevel: number,
): Promise<Reply> {
  if (command.inTransaction !== undefined) {
    return tooLarge;
  }
  try {
    const delivery = deliverFewer(run, command, stepMax);
    return await (delivery ?? removeInSteps(run, command, stepMax, featureLevel));
  } catch (error) {
    if (error instanceof ErrorReply) {
      return error;
    }
    throw error;
  }
}
