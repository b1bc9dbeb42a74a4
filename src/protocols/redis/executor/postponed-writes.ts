// Where commands take very long, other entries of the log have their turn before the next ones. So
// these are proposed again. The same goes for those behind a command that is too much work.

import type { OnReplies } from "../../../admission/index.ts";
import { tooLarge } from "../commands/limits.ts";
import { postponed } from "../commands/run-commands.ts";
import type { Reply } from "../resp/reply.ts";

/** Commands of one connection. */
export interface Writes {
  /** Proposes those from `first` on, and may answer the last ones with `postponed`. */
  write(first: number, onReplies?: OnReplies<Reply>): Promise<readonly Reply[]>;
  /** Resolves when those have proposed theirs of whom nothing was executed. */
  nextTurn(): Promise<void>;
  /** The reply to a command that was too much work, while none behind it has been executed. */
  onRefused(at: number): Promise<Reply> | Reply;
}

/** Resolves with a reply for each command. */
export async function writeToEnd(
  writes: Writes,
  onReplies?: OnReplies<Reply>,
  first = 0,
): Promise<readonly Reply[]> {
  const replies = await writes.write(first, onReplies && whileFinal(onReplies, first));
  if (!isProvisional(replies.at(-1))) {
    return replies;
  }
  const done = replies.at(-1) === postponed ? replies.indexOf(postponed) : replies.length;
  const executed = replies.slice(0, done);
  if (executed.at(-1) === tooLarge) {
    onReplies?.(first, executed.slice(0, -1));
    executed[done - 1] = await writes.onRefused(first + done - 1);
  }
  if (done === replies.length) {
    return executed;
  }
  if (done > 0) {
    onReplies?.(first, executed);
    await writes.nextTurn();
  }
  return [...executed, ...(await writeToEnd(writes, onReplies, first + done))];
}

function isProvisional(reply: Reply | undefined): boolean {
  return reply === postponed || reply === tooLarge;
}

/** Tells of the replies before the first one that may yet change. */
function whileFinal(onReplies: OnReplies<Reply>, first: number): OnReplies<Reply> {
  let end = -1;
  return (at, replies) => {
    if (end < 0) {
      end = replies.findIndex(isProvisional);
      onReplies(first + at, end < 0 ? replies : replies.slice(0, end));
    }
  };
}
