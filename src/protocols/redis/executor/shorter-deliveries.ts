// A consumer that asks for more entries than one command can deliver gets the first of them, as
// with a lower COUNT. Refused, it would ask for the same again, and never catch up.
//
// The replies of several steps are not joined: a client that gave up waiting for them would leave
// the whole backlog pending, and they would take memory without a bound.

import { utf8 } from "../../../base/index.ts";
import { parseAutomaticOptions } from "../commands/streams/pending.ts";
import { limitOf, parseStreamRead } from "../commands/streams/read-options.ts";
import type { DataCommand } from "./contract.ts";
import type { Reply } from "../resp/reply.ts";
import { type Run, StepSize } from "./step-size.ts";

/** Of several, the last one holds. */
const countOption = utf8("COUNT");

/** An entry that becomes pending costs as much as so many that are only read. */
const readsPerPending = 8;

/** Undefined for a command that delivers nothing. Throws ErrorReply. */
export function deliverFewer(
  run: Run,
  { name, args }: DataCommand,
  stepMax: number,
): Promise<Reply> | undefined {
  const withCount = (at: number, wanted: number, most: number): Promise<Reply> =>
    new StepSize(Math.ceil(Math.min(wanted / 2, most))).fit((count) =>
      run(name, [...args.slice(0, at), countOption, count, ...args.slice(at)]),
    );
  if (name === "xautoclaim") {
    return withCount(args.length, parseAutomaticOptions(args.slice(5)).count, stepMax);
  }
  if (name !== "xreadgroup") {
    return undefined;
  }
  const read = parseStreamRead(args, true);
  const { keys, isAcknowledged } = read;
  const most = (stepMax * (isAcknowledged ? readsPerPending : 1)) / keys.length;
  return withCount(args.length - 2 * keys.length - 1, limitOf(read), most);
}
