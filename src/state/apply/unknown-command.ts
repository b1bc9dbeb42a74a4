// The error for a command that only later versions know.

import { DecodeError } from "../../base/index.ts";

/** A command, whole as it is, of a version that knows more. */
export class UnknownCommandError extends DecodeError {
  override name = "UnknownCommandError";
}
