// EXPORT, which Redis does not have: returns a snapshot of the data as an RDB file, in chunks.

import { emptyBytes } from "../../../base/index.ts";
import { optionOf, syntaxError } from "../commands/arguments/arguments.ts";
import { ErrorReply } from "../resp/reply.ts";
import { defineSessionCommand, type SessionCommand } from "./command.ts";
import { refuseAclUser } from "./import-command.ts";

export const exportCommand: SessionCommand = defineSessionCommand("server", {
  name: "export",
  flags: ["noscript", "no_multi"],
  categories: ["keyspace"],
  subcommands: [
    {
      name: "begin",
      arity: -2,
      categories: ["keyspace", "read"],
      usage: "[<prefix>]",
      doc: "Begin an RDB file of the data as it is now, and return its first piece.",
      execute: ({ access }, [prefix = emptyBytes, ...rest], { exports }) => {
        if (rest.length > 0) {
          throw new ErrorReply(syntaxError);
        }
        // It is kept, and the bytes of a request are not.
        return exports.begin(access, Uint8Array.from(prefix));
      },
    },
    {
      name: "changes",
      arity: 3,
      flags: ["admin"],
      usage: "ALL|NEW",
      doc: "Begin the same with Memcached's items and tables: all, or what has changed since the last call.",
      execute: (session, [which], { exports }) => {
        refuseAclUser(session);
        if (!["ALL", "NEW"].includes(optionOf(which))) {
          throw new ErrorReply(syntaxError);
        }
        return exports.beginChanges(session.access, optionOf(which) === "ALL");
      },
    },
    {
      name: "next",
      arity: 2,
      categories: ["keyspace", "read"],
      doc: "Return the next piece, 1 for the last, and counts of keys, libraries, keys scanned and all keys, and a piece of other changes.",
      execute: ({ access }, _args, { exports }) => exports.next(access),
    },
  ],
});
