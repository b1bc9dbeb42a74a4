// Reads and prints the times that --to takes.

import { durationMs } from "../../base/index.ts";
import { goQuoteText } from "../output/go-text.ts";
import { type Arguments, textFlag } from "./context.ts";
import { CommandError, exitCodes } from "./failure.ts";

export const timeExamples =
  '"5m ago", 2027-01-09T14:30:00Z, or in local time "2027-01-09 14:30:00"';

/** In UTC, as `timeFlag` reads it. */
export function timeText(unixSeconds: number): string {
  return new Date(unixSeconds * 1_000).toISOString().replace(".000Z", "Z");
}

/** In whole Unix seconds; undefined when it is not given. */
export function timeFlag(argv: Arguments, name: string): number | undefined {
  if (argv[name] === undefined) {
    return undefined;
  }
  const text = textFlag(argv, name).trim();
  try {
    const seconds = Math.floor(unixMsOf(text) / 1_000);
    if (seconds > 0) {
      return seconds;
    }
  } catch (error) {
    if (!(error instanceof Error) || error instanceof TypeError) {
      throw error;
    }
  }
  throw new CommandError(
    exitCodes.badArguments,
    `--${name}: ${goQuoteText(text)} is no time, or one that the local clocks show twice`,
    `it takes ${timeExamples}`,
  );
}

function unixMsOf(text: string): number {
  const [, duration] = /^((?:\d+(?:\.\d+)?[smhd])+) +ago$/.exec(text) ?? [];
  if (duration !== undefined) {
    return Date.now() - durationMs(duration.replace(/([\d.]+)d/g, (_, days) => `${24 * days}h`));
  }
  if (/(?:Z|:\d\d(?:\.\d+)?[+-]\d\d(?::?\d\d)?)$/i.test(text)) {
    return Temporal.Instant.from(text).epochMilliseconds;
  }
  const isOfToday = /^\d\d:\d\d/.test(text);
  const local = isOfToday
    ? Temporal.Now.plainDateISO().toPlainDateTime(text)
    : Temporal.PlainDateTime.from(text);
  return local.toZonedDateTime(Temporal.Now.timeZoneId(), { disambiguation: "reject" })
    .epochMilliseconds;
}
