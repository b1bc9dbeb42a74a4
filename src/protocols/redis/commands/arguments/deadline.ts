// Parses the expiry options EX, PX, EXAT and PXAT into deadlines.

import { fromUnixMs } from "../../../../state/keyspace/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { integerMax, parseInteger } from "./arguments.ts";
import type { CommandContext } from "../command.ts";

/** The unit of an option, and whether it is Unix time or relative to now. */
export interface TimeUnit {
  readonly milliseconds: bigint;
  readonly isAbsolute: boolean;
}

export const timeOptions: Readonly<Record<string, TimeUnit>> = {
  EX: { milliseconds: 1000n, isAbsolute: false },
  PX: { milliseconds: 1n, isAbsolute: false },
  EXAT: { milliseconds: 1000n, isAbsolute: true },
  PXAT: { milliseconds: 1n, isAbsolute: true },
};

/** Later than any clock, and still stored exactly. */
const deadlineMsMax = BigInt(Number.MAX_SAFE_INTEGER);

export function invalidExpireTime(command: string): string {
  return `ERR invalid expire time in '${command}' command`;
}

/** By the clock of the state; below 1 for a time before 1970. Throws ErrorReply. */
export function deadlineOf(
  arg: Uint8Array,
  { milliseconds, isAbsolute }: TimeUnit,
  context: CommandContext,
  command: string,
): number {
  const time = parseInteger(arg) * milliseconds;
  const deadline = isAbsolute ? time : time + BigInt(context.nowMs);
  if (time > integerMax || time < -integerMax || deadline > integerMax) {
    throw new ErrorReply(invalidExpireTime(command));
  }
  const deadlineMs = Number(deadline > deadlineMsMax ? deadlineMsMax : deadline);
  return isAbsolute ? fromUnixMs(context.keySpace, deadlineMs) : deadlineMs;
}

/** As `deadlineOf`, for commands that refuse times that are not positive. */
export function positiveDeadlineOf(
  arg: Uint8Array,
  unit: TimeUnit,
  context: CommandContext,
  command: string,
): number {
  if (parseInteger(arg) <= 0n) {
    throw new ErrorReply(invalidExpireTime(command));
  }
  return deadlineOf(arg, unit, context, command);
}
