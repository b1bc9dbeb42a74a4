// The table of all commands on data, and their definitions at each feature level.

import { release03Level } from "../../../base/index.ts";
import { returnCommands } from "./blocking/put-back.ts";
import { clientPauseCommand } from "./client-pause.ts";
import type { Command } from "./command.ts";
import { geoCommands } from "./geo/geo.ts";
import { geoSearchCommands } from "./geo/search-commands.ts";
import { fieldExpiryCommands } from "./hashes/expiry.ts";
import { hashCommands } from "./hashes/hashes.ts";
import { hyperLogLogCommands } from "./hyperloglog/hyperloglog.ts";
import { dumpCommand } from "./keys/dump.ts";
import { expiryCommands } from "./keys/expiry.ts";
import { keyCommands } from "./keys/keys.ts";
import { listingCommands } from "./keys/listing.ts";
import { objectCommand } from "./keys/object.ts";
import { restoreCommand } from "./keys/restore.ts";
import { sortCommands } from "./sort/sort.ts";
import { blockingListCommands } from "./lists/blocking.ts";
import { listCommands } from "./lists/lists.ts";
import { listMoveCommands } from "./lists/moves.ts";
import { listSearchCommands } from "./lists/search.ts";
import { publishingCommands } from "./publishing.ts";
import { draftCommands } from "./release-0-2/drafts.ts";
import { partialRemovals } from "./release-0-2/partial-removals.ts";
import { release02CommandsOf } from "./release-0-2/index.ts";
import { replicaCommands } from "./replica.ts";
import { functionCommands } from "./scripts/functions.ts";
import { scriptCommands } from "./scripts/scripts.ts";
import { setAlgebraCommands } from "./sets/algebra.ts";
import { setCountCommands } from "./sets/counts.ts";
import { setCommands } from "./sets/sets.ts";
import { blockingSortedSetCommands } from "./sorted-sets/blocking.ts";
import { rangeCommands } from "./sorted-sets/by-range.ts";
import { combiningCommands } from "./sorted-sets/combined.ts";
import { sortedSetMoveCommands } from "./sorted-sets/moves.ts";
import { sampleCommands } from "./sorted-sets/pops.ts";
import { sortedSetCommands } from "./sorted-sets/sorted-sets.ts";
import { groupCommand } from "./streams/groups.ts";
import { settingsCommand } from "./streams/idempotency.ts";
import { infoCommand } from "./streams/info.ts";
import { pendingCommands } from "./streams/pending.ts";
import { readCommands } from "./streams/read.ts";
import { releaseCommand } from "./streams/redelivery.ts";
import { referenceCommands } from "./streams/references.ts";
import { streamCommands } from "./streams/streams.ts";
import { bitfieldCommands } from "./bitmaps/bitfield.ts";
import { bitmapCommands } from "./bitmaps/bitmaps.ts";
import { boundedCounterCommand } from "./strings/increx.ts";
import { conditionalStringCommands } from "./strings/conditional.ts";
import { lcsCommand } from "./strings/lcs.ts";
import { getCommand, stringCommands } from "./strings/strings.ts";
import { bloomCommands } from "./bloom/bloom.ts";
import { jsonChangeCommands } from "./json/changes.ts";
import { jsonReadCommands } from "./json/reads.ts";
import { jsonWriteCommands } from "./json/writes.ts";
import { jsonGetCommands } from "./json/get.ts";

/** With those that only members send. */
export const loggedCommands: ReadonlyMap<string, Command> = new Map(
  [
    [getCommand, stringCommands, conditionalStringCommands, boundedCounterCommand, lcsCommand],
    [bitmapCommands, bitfieldCommands, hyperLogLogCommands, hashCommands, fieldExpiryCommands],
    [listCommands, listSearchCommands, listMoveCommands, blockingListCommands],
    [setCommands, setAlgebraCommands, setCountCommands],
    [sortedSetCommands, rangeCommands, combiningCommands, sampleCommands, sortedSetMoveCommands],
    [blockingSortedSetCommands, geoCommands, geoSearchCommands],
    [streamCommands, readCommands, groupCommand, pendingCommands],
    [referenceCommands, infoCommand, releaseCommand, settingsCommand],
    [jsonGetCommands, jsonReadCommands, jsonWriteCommands, jsonChangeCommands, bloomCommands],
    [keyCommands, expiryCommands, listingCommands, objectCommand, sortCommands],
    [dumpCommand, restoreCommand, draftCommands, partialRemovals],
    [scriptCommands, functionCommands, publishingCommands, returnCommands, clientPauseCommand],
    [replicaCommands],
  ]
    .flat(2)
    .map((command) => [command.name, command]),
);

/** Those that clients may send. */
export const commands: ReadonlyMap<string, Command> = new Map(
  loggedCommands.entries().filter(([, { traits }]) => !traits.includes("internal")),
);

const release02Commands = release02CommandsOf(loggedCommands);

/** What an entry of the log executes at a feature level. */
export function loggedCommandAt(level: number, name: string): Command | undefined {
  const earlier = level < release03Level ? release02Commands.get(name) : undefined;
  return earlier ?? loggedCommands.get(name);
}

/** For scripts, which may call only what all members know. */
export function commandAt(level: number, name: string): Command | undefined {
  const command = commands.has(name) ? loggedCommandAt(level, name) : undefined;
  return level >= (command?.featureLevel ?? 0) ? command : undefined;
}
