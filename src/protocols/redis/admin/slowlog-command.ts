// SLOWLOG: lists the latest slow commands.

import { parseCount } from "../commands/arguments/arguments.ts";
import { ErrorReply } from "../resp/reply.ts";
import { defineSessionCommand, type SessionCommand } from "./command.ts";

const shownDefault = 10;
const wrongCount = "ERR count should be greater than or equal to -1";

export const slowlogCommand: SessionCommand = defineSessionCommand("server", {
  name: "slowlog",
  flags: ["admin", "loading", "stale"],
  subcommands: [
    {
      name: "get",
      arity: -2,
      traits: ["report"],
      tips: ["nondeterministic_output", "request_policy:all_nodes"],
      usage: "[<count>]",
      doc: "Return the newest entries: id, time, microseconds, arguments, address, client name.",
      execute: (_session, [given], { slowLog }) => {
        const count = given === undefined ? shownDefault : parseCount(given, wrongCount);
        if (count < -1) {
          throw new ErrorReply(wrongCount);
        }
        return slowLog.first(count === -1 ? slowLog.length : count);
      },
    },
    {
      name: "len",
      arity: 2,
      tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:agg_sum"],
      doc: "Return the number of entries.",
      execute: (_session, _args, { slowLog }) => slowLog.length,
    },
    {
      name: "reset",
      arity: 2,
      tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
      doc: "Remove all entries.",
      execute: (_session, _args, { slowLog }) => {
        slowLog.reset();
        return "OK";
      },
    },
  ],
});
