// RESTORE of a value that is too large for one entry of the log: its parts are added to a draft,
// which then takes the place of the key (executor/large-restores.ts). Only members send these
// commands.
//
// A draft is named by two arguments: its name, and the deadline that the last part has answered,
// or 0. Whether it exists tells nothing, since all fields of a hash may have expired.

import { release03Level } from "../../../../base/index.ts";
import { transientDatabase } from "../../../../state/keyspace/index.ts";
import type { Reply } from "../../resp/reply.ts";
import { parseCount } from "../arguments/arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { draftExpired, draftKey, draftLifeMs } from "../collections/drafts.ts";
import { parseDump, restoreWith, storeValue } from "./dump.ts";

type Args = readonly Uint8Array[];

/** Throws `draftExpired`. */
function openDraft({ keySpace, nowMs }: CommandContext, [name, deadline]: Args) {
  const deadlineMs = parseCount(deadline as Uint8Array);
  if (deadlineMs !== 0 && deadlineMs <= nowMs) {
    throw draftExpired;
  }
  return { drafts: keySpace.database(transientDatabase), key: draftKey(name as Uint8Array) };
}

/** The key, the draft, and a dump of some elements; or offsets and pieces of a string in turn. */
function addPart(context: CommandContext, args: Args): Reply {
  const { drafts, key } = openDraft(context, args.slice(1));
  if (args.length === 4) {
    const part = parseDump(args[3] as Uint8Array, context.work);
    storeValue({ ...context, database: drafts }, key, part, true);
  }
  for (let at = 3; at + 1 < args.length; at += 2) {
    drafts.writeStringPart(key, parseCount(args[at] as Uint8Array), args[at + 1] as Uint8Array);
  }
  const deadlineMs = Math.floor(context.nowMs) + draftLifeMs;
  drafts.setDeadline(key, deadlineMs);
  return deadlineMs;
}

/** As RESTORE, with the draft in place of the dump. */
function restoreDraft(context: CommandContext, args: Args): Reply {
  return restoreWith(context, args.toSpliced(3, 1), () => {
    const { drafts, key } = openDraft(context, args.slice(2));
    return () => {
      if (drafts.has(key)) {
        drafts.move(key, context.database, args[0] as Uint8Array);
      }
    };
  });
}

const common = { group: "generic", keys: [1, 1, 1], featureLevel: release03Level } as const;

export const restorePartCommand: Command = {
  name: "restorepart",
  arity: -5,
  flags: ["write", "denyoom"],
  execute: addPart,
  ...common,
};

export const restoreDraftCommand: Command = {
  name: "restoredraft",
  arity: -5,
  flags: ["write"],
  execute: restoreDraft,
  ...common,
};
