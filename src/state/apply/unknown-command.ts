// The error for a command that only later versions know.

import { DecodeError } from "../../base/index.ts";

/** A well-formed command of a later version. */
export class UnknownCommandError extends DecodeError {
  override name = "UnknownCommandError";
}
