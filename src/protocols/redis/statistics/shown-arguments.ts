// The arguments of commands as other people may see them: without passwords.

import { latin1, optionOf } from "../commands/arguments/arguments.ts";
import { utf8 } from "../../../base/index.ts";

const redacted = utf8("(redacted)");
const secretSettings = new Set(["MASTERAUTH", "MASTERUSER", "REQUIREPASS", "TLS-KEY-FILE-PASS"]);

/** `name` is in lower case; `args` are without it. */
export function shownArguments(name: string, args: readonly Uint8Array[]): readonly Uint8Array[] {
  switch (name) {
    case "auth":
      return args.map(() => redacted);
    case "hello":
      return redactedBehind(args, "AUTH", 2);
    // It is refused, but its password is that of another server.
    case "migrate":
      return redactedBehind(redactedBehind(args, "AUTH2", 2), "AUTH", 1);
    case "acl":
      return optionOf(args[0]) === "SETUSER"
        ? args.map((arg, at) => (at > 0 ? redacted : arg))
        : args;
    case "config":
      return args.map((arg, at) =>
        at > 1 && secretSettings.has(latin1(args[at - 1] as Uint8Array).toUpperCase())
          ? redacted
          : arg,
      );
    default:
      return args;
  }
}

/** Hides so many words behind each place where the option stands. */
function redactedBehind(args: readonly Uint8Array[], option: string, count: number): Uint8Array[] {
  let lastAt = -1;
  return args.map((arg, at) => {
    const isSecret = at <= lastAt;
    lastAt = optionOf(arg) === option ? at + count : lastAt;
    return isSecret ? redacted : arg;
  });
}
