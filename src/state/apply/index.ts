// apply: executes committed commands.
// Each command changes the replicated state and returns a result and the events for watchers. The
// caller brings the commands in the order of the log.
//
// The same commands in the same order give the same state and the same results on every member. So
// nothing here uses a clock, random numbers, settings or the id of this member. An error that every
// member sees alike is a result (`{ kind: "error", code }`) and leaves the state unchanged. An
// error that other members might not see, such as a damaged record or a command of a newer version,
// is thrown and stops this member.
//
// Records that are not in memory: the store throws MissingRecords. The caller loads them and
// executes the command again from the beginning. Nearly every command writes in one store
// transaction, so an aborted execution has changed nothing. The exception is `leaseExpiry`, which
// ends one lease after another; the next execution skips those that are gone. Applier.missing tells
// in advance what a command will need.
//
// A command that deletes many keys is executed in steps, and the event loop serves others in
// between. Nobody else can read or change the store until its transaction has ended.
//
// Read next: commands.ts (the table of all kinds), applier.ts (how one is executed), txn.ts, and
// operation.ts (commands that protocols add).

export type * from "./command.ts";
export type * from "./operation.ts";
export { Alarms, alarmsKey } from "./alarms.ts";
export { Applier } from "./applier.ts";
export type { ApplyOutcome, BegunEntry } from "./applier.ts";
export { CallerPermissions } from "./caller-permissions.ts";
export {
  clockAgeMsMax,
  encodeCommand,
  encodeOperation,
  isDataSettings,
  isOperation,
  setClockAge,
} from "./command-table.ts";
export { commands } from "./commands.ts";
export { isOfThisMember } from "./data-operation.ts";
export { correctedDateMs, type DateBounds, isOfDataStore } from "./data-maintenance.ts";
export { encodeSettings, readSettings } from "./data-settings.ts";
export type { ReplicatedParts } from "./definition.ts";
export { FeatureLevel, featureLevelKey } from "./feature-level.ts";
export { readTogether } from "./dry-run/recording-transaction.ts";
export { checkLogTail } from "./release-0-2/unmigrated-log.ts";
export { bumpedRevisionMax, revisionBumpKey, RevisionBumps } from "./revision-bumps.ts";
export { RevisionTimes, revisionTimesRange } from "./revision-times.ts";
export { readTxn } from "./txn.ts";
export { MigratingStore, migrationKey } from "./release-0-2/migrating-store.ts";
