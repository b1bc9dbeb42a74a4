// Proposes again the commands that an entry has postponed. It does so when earlier ones took very
// long, to let other entries in, and after a command that was too much work.

import type { OnReplies } from "../../../admission/index.ts";
import { tooLarge } from "../commands/limits.ts";
import { postponed } from "../commands/execution/run-commands.ts";
import type { Reply } from "../resp/reply.ts";

/** Commands of one connection. */
export interface Writes {
  /** Proposes those from `first` on, and may answer the last ones with `postponed`. */
  write(first: number, onReplies?: OnReplies<Reply>): Promise<readonly Reply[]>;
  /** Resolves when the clients of which nothing was executed have proposed again. */
  nextTick(): Promise<void>;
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
    await writes.nextTick();
  }
  return [...executed, ...(await writeToEnd(writes, onReplies, first + done))];
}

function isProvisional(reply: Reply | undefined): boolean {
  return reply === postponed || reply === tooLarge;
}

/** Passes on the replies before the first provisional one. */
function whileFinal(onReplies: OnReplies<Reply>, first: number): OnReplies<Reply> {
  let end = -1;
  return (at, replies) => {
    if (end < 0) {
      end = replies.findIndex(isProvisional);
      onReplies(first + at, end < 0 ? replies : replies.slice(0, end));
    }
  };
}
