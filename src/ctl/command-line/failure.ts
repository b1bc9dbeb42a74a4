// The failures of quoratectl. Exit codes and texts are those of etcdctl; a hint has its own line.

import { grpcStatus } from "../../base/index.ts";
import { ClientError } from "../../client/transport/index.ts";
import { hintOf } from "./hints.ts";

export const exitCodes = {
  error: 1,
  badConnection: 2,
  invalidInput: 3,
  badFeature: 4,
  interrupted: 5,
  io: 6,
  badArguments: 128,
} as const;

/** Ends the command with "Error: <message>" on standard error. */
export class CommandError extends Error {
  override name = "CommandError";
  readonly exitCode: number;
  /** A suggestion, printed on a line of its own. */
  readonly hint: string | undefined;

  /** An empty message exits silently. */
  constructor(exitCode: number, message: string, hint?: string, options?: ErrorOptions) {
    super(message, options);
    this.exitCode = exitCode;
    this.hint = hint;
  }
}

/** The message of a failed call; Go's text if no server replied. */
export function callText(error: unknown): string {
  return error instanceof ClientError && isUnanswered(error)
    ? "context deadline exceeded"
    : textOf(error);
}

/** The text of an error. */
export function textOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** An error of the system in Go's words: "open /nowhere/file: no such file or directory". */
export function systemText(error: unknown): string {
  const text = textOf(error);
  const [, reason, call, path] = /^E\w+: (.*), (\w+)(?: '(.*)')?$/s.exec(text) ?? [];
  return reason === undefined || call === undefined
    ? text
    : `${call}${path === undefined ? "" : ` ${path.replace("' -> '", " ")}`}: ${reason}`;
}

/** Runs `call`; an error from the server fails the command, with its text inside `wrap`. */
export async function orFail<T>(
  call: Promise<T>,
  exitCode: number = exitCodes.error,
  wrap: (text: string) => string = (text) => text,
): Promise<T> {
  try {
    return await call;
  } catch (error) {
    if (error instanceof ClientError) {
      throw callFailure(error, exitCode, wrap);
    }
    throw error;
  }
}

/** Whether the call got no reply: the server was unreachable, or too slow. */
export function isUnanswered({ status, code, uncertain }: ClientError): boolean {
  return (
    code === undefined &&
    (status === grpcStatus.deadlineExceeded || (status === grpcStatus.unavailable && !uncertain))
  );
}

/** Converts a call's error to the command's. A failed login counts as a bad connection. */
export function callFailure(
  error: ClientError,
  exitCode: number = exitCodes.error,
  wrap: (text: string) => string = (text) => text,
): CommandError {
  if (isUnanswered(error)) {
    // ../main.ts diagnoses why there was no reply.
    return new CommandError(exitCode, wrap(callText(error)), undefined, { cause: error });
  }
  return error.code === "authFailed"
    ? new CommandError(exitCodes.badConnection, error.message, hintOf(error), { cause: error })
    : new CommandError(exitCode, wrap(error.message), hintOf(error), { cause: error });
}

export function failIfInterrupted(interruption: AbortSignal): void {
  if (interruption.aborted) {
    throw new CommandError(exitCodes.interrupted, "interrupted");
  }
}
