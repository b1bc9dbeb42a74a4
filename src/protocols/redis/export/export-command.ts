// EXPORT, which Redis does not have: the data of one moment as an RDB file, piece by piece.

import { emptyBytes } from "../../../base/index.ts";
import { syntaxError } from "../commands/arguments/arguments.ts";
import { Exports } from "./exports.ts";
import { ErrorReply } from "../resp/reply.ts";
import { container, type SessionCommand } from "../admin/command.ts";
import type { RedisMember } from "../connection/member.ts";
import type { Session } from "../connection/session.ts";

const byMember = new WeakMap<RedisMember, Exports>();

function exportsOf({ member }: Session): Exports {
  const make = (): Exports => new Exports(member.requests.handle.dataReads, member.clock);
  return byMember.getOrInsertComputed(member, make);
}

/** When its connection ends or is reset. */
export function endExport(session: Session): void {
  byMember.get(session.member)?.end(session);
}

export const exportCommand: SessionCommand = container(
  "export",
  "server",
  ["noscript", "no_multi"],
  [
    {
      name: "begin",
      arity: -2,
      usage: "[<prefix>]",
      doc: "Begin an RDB file of the data as it is now, and return its first piece.",
      execute: (session, [prefix = emptyBytes, ...rest]) => {
        if (rest.length > 0) {
          throw new ErrorReply(syntaxError);
        }
        // It is kept, and the bytes of a request are not.
        return exportsOf(session).begin(session, Uint8Array.from(prefix));
      },
    },
    {
      name: "next",
      arity: 2,
      doc: "Return the next piece, 1 for the last, and counts of keys, libraries, keys scanned and all keys.",
      execute: (session) => exportsOf(session).next(session),
    },
  ],
);
