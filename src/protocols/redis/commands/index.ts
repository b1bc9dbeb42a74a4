// All commands on data, by name.

import { release03Level } from "../../../base/index.ts";
import { bitfieldCommands } from "./strings/bitfield.ts";
import { bitmapCommands } from "./strings/bitmaps.ts";
import { blockingCommands } from "./blocking/blocking.ts";
import { clientPauseCommand } from "./client-pause.ts";
import type { Command } from "./command.ts";
import { addToDraftCommand, dropDraftCommand, storeDraftCommand } from "./collections/drafts.ts";
import { dumpCommands } from "./keys/dump.ts";
import { elementScanCommands } from "./collections/element-scans.ts";
import { functionCommands } from "./scripts/functions.ts";
import { geoCommands } from "./geo/geo.ts";
import { hashCommands } from "./hashes/hashes.ts";
import { hyperLogLogCommands } from "./hyperloglog/hyperloglog.ts";
import { keyCommands } from "./keys/keys.ts";
import { lcsCommand } from "./strings/lcs.ts";
import { listCommands } from "./lists/lists.ts";
import { listMoveCommands } from "./lists/moves.ts";
import { listInsertionCommand, listRemovalCommand } from "./lists/search.ts";
import { publishingCommands } from "./publishing.ts";
import { release02CommandsOf } from "./release-0-2/index.ts";
import { restoreDraftCommand, restorePartCommand } from "./keys/restore-parts.ts";
import { returnCommands } from "./blocking/returns.ts";
import { scriptCommands, storeScriptCommand } from "./scripts/scripts.ts";
import { setCommands } from "./sets/sets.ts";
import { setCountCommands } from "./sets/counts.ts";
import { sortCommands } from "./keys/sort.ts";
import { limitedRemovalCommand } from "./sorted-sets/by-range.ts";
import { sortedSetCommands } from "./sorted-sets/sorted-sets.ts";
import { sortedSetMoveCommands } from "./sorted-sets/moves.ts";
import { boundedCounterCommand } from "./strings/bounded.ts";
import { conditionalStringCommands } from "./strings/conditional.ts";
import { streamCommands } from "./streams/streams.ts";
import { consumerRemovalCommand, pendingRemovalCommand } from "./streams/removal-steps.ts";
import { stringCommands } from "./strings/strings.ts";

const families: readonly (readonly Command[])[] = [
  bitfieldCommands,
  bitmapCommands,
  blockingCommands,
  dumpCommands,
  elementScanCommands,
  functionCommands,
  geoCommands,
  hashCommands,
  hyperLogLogCommands,
  keyCommands,
  [lcsCommand],
  listCommands,
  listMoveCommands,
  scriptCommands,
  setCommands,
  setCountCommands,
  sortCommands,
  sortedSetCommands,
  sortedSetMoveCommands,
  [boundedCounterCommand],
  conditionalStringCommands,
  streamCommands,
  stringCommands,
];

export const commands: ReadonlyMap<string, Command> = new Map(
  families.flat().map((command) => [command.name, command]),
);

/** With those that only members send, or that are not on data but stand among these in the log. */
export const loggedCommands: ReadonlyMap<string, Command> = new Map(
  [
    ...commands.values(),
    ...publishingCommands,
    clientPauseCommand,
    storeScriptCommand,
    limitedRemovalCommand,
    listRemovalCommand,
    pendingRemovalCommand,
    consumerRemovalCommand,
    listInsertionCommand,
    addToDraftCommand,
    storeDraftCommand,
    dropDraftCommand,
    ...returnCommands,
    restorePartCommand,
    restoreDraftCommand,
  ].map((command) => [command.name, command]),
);

const release02Commands = release02CommandsOf(loggedCommands);

/** What an entry of the log executes at a feature level. */
export function loggedCommandAt(level: number, name: string): Command | undefined {
  const earlier = level < release03Level ? release02Commands.get(name) : undefined;
  return earlier ?? loggedCommands.get(name);
}

/** What scripts find: only what all members know. */
export function commandAt(level: number, name: string): Command | undefined {
  const command = commands.has(name) ? loggedCommandAt(level, name) : undefined;
  return level >= (command?.featureLevel ?? 0) ? command : undefined;
}
