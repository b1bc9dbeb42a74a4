// The feature level: which features beyond the first release the cluster may use. A feature that
// earlier versions do not know, such as a new kind of command, belongs to a level. It can be used
// once a command has raised the level. The level never falls.
//
//   0  everything that the first release knows
//   1  registered operations (apply/operation.ts) and the data store; members can promise to elect
//      nobody else, so that a leader may read without asking them (raft/vote-promise.ts); a command
//      may be valid up to a term only, so it can be proposed again (proposals/command-proposer.ts)
//   2  a Redis command is bounded by the bytes and elements that it uses, too (keyspace/work.ts),
//   and
//      a script by what Lua does within its instructions (scripting/loop-counter.ts);
//      rights are checked for each call of a script, and for the target of MOVE and COPY
//   3  the libraries of Lua have integers of 64 bits (scripting/long-integers.ts), and take
//      their arguments as in Redis; scripts may call MEMORY USAGE, and get a small hash from
//      HSCAN in its order
//   4  a pipeline of Redis commands may have transactions and messages in it (connection/batch.ts)
//   5  the settings may name a policy that evicts by frequency (keyspace/expiry/eviction.ts)
//   6  PUBLISH in a script tells how many have heard it (pubsub/script-receivers.ts)
//   7  MEMORY USAGE in a script looks at the elements (keys/memory-usage.ts)
//   8  what a command unpacks from a dump or from entries of a stream is work (keyspace/work.ts)
//   9  a step of the sweep goes on to further collections (expiry/maintenance.ts), and writes may
//      wait for it (expiry/removal-debt.ts)
//  10  an impossible length in a dump is damage, and no work (rdb/strings.ts)
//  11  RESTORE reads dumps of Redis 8.6 and Valkey 9, and counts of any size (rdb/value.ts),
//      and leaves no delivery in the future (streams/dump.ts)
//  12  XINFO counts the entries that a group has still to read (streams/reads.ts)
//  13  scripts stay within the memory that they have allocated, cannot be bytecode, and write NaN
//      alike on all processors (scripting/lua-patches.ts)
//  14  the date of the data store follows the wall clocks (expiry/clock.ts)
//  15  pcall, pairs, rawget and math.randomseed work as in Redis (scripting/prelude.ts)
//  16  the commands and options that streams have got from Redis 8.2 to 8.8
//  17  users of Redis' ACL SETUSER (auth/acl-changes.ts), and their rules in scripts
//  18  bounds on the length of keys and elements (keyspace/work.ts), on the bytes of a step of
//  removal
//      (expiry/removal-budget.ts), and on what a txn reads (apply/txn-reads.ts); long names and
//      more of Lua's libraries count as work; a write begins a search with a few elements;
//      string.find does not fail at the end of a text (libraries/string-library.ts)
//  19  compiling scripts counts as work (scripts/script-loads.ts); INCRBYFLOAT has the range
//      of a long double (arguments/decimal.ts); Lua's libraries count the part of a string or
//      table that they use, and scripts have all types of RESP3 (scripting/script-result.ts);
//      SCAN and its kin, PFADD and BITPOS count only what they use too (keyspace/database.ts)
//  20  scripts may call INFO and PUBSUB, and PUBLISH counts the receivers of any channel
//      (scripts/member-queries.ts); WATCH tells keys of one revision in swapped databases
//      apart (commands/watching.ts)
//  21  small sets of integers are listed in order (sets/integer-sets.ts); scripts that
//      only read are stored too (executor/read-only-scripts.ts); strings may grow to 512 MiB
//      (strings/long-string.ts)
//  22  searches in large lists count less work (collections/collection.ts); a union or difference
//      may change its target in place (sorted-sets/combined-in-place.ts); an entry ends
//      with a command that is too much work, or with a long read (redis/commands/transaction.ts);
//      members of equal scores are removed in steps (executor/removals-in-steps.ts)
//  23  commands on many elements count them first, and are refused before they begin
//      (collections/collection.ts); LREM and XGROUP take steps (executor/removals-in-steps.ts); a
//      stored set is filled without lookups (collections/set-members.ts)
//  24  results of any size are stored in steps (executor/large-results.ts), and LINSERT searches in
//      steps (lists/search.ts)
//  25  INCREX (strings/bounded.ts), the operators that BITOP has got in Redis 8.2,
//      and AGGREGATE COUNT
//  26  scripts may remove consumer groups and let fields expire when the quota is reached
//      (scripts/script-runner.ts)
//  27  trimming a stream with "~" goes by the size of its entries too
//      (streams/trimming.ts)
//  28  members reuse the files of their logs, which is data format 3 (storage/state-pointer.ts)
//  29  entries share records in the logs of members, which is data format 4
//  30  RESTORE reads dumps up to Redis 8.12 (rdb/value.ts), and both widths of a length in a
//      listpack (rdb/packed-elements.ts); DUMP writes streams that Redis accepts; cjson
//      and patterns accept what they do in Redis (libraries/json-library.ts), and so do the
//      options of RESTORE
//  31  LMOVEM, ZMOVE, ZMOVEMEMBER and their forms that wait (blocking/blocking.ts); MAXCOUNT
//      and MAXSIZE (streams/read-budget.ts); SUNIONCARD and SDIFFCARD; the meta
//      flags E, x, and N of ms (memcached/commands/execution.ts)
//  32  all that release 0.3 executes otherwise than release 0.2, whose level is 31

export const operationsLevel = 1;
export const leaseReadsLevel = 1;
export const repeatedCommandsLevel = 1;
export const boundedWorkLevel = 2;
export const exactRightsLevel = 2;
export const exactScriptsLevel = 3;
export const mixedPipelinesLevel = 4;
export const frequencyEvictionLevel = 5;
export const scriptReceiversLevel = 6;
export const measuredUsageLevel = 7;
export const countedUnpackingLevel = 8;
export const pacedRemovalLevel = 9;
export const checkedLengthsLevel = 10;
export const laterDumpsLevel = 11;
export const countedLagLevel = 12;
export const patchedLuaLevel = 13;
export const correctedDateLevel = 14;
export const completeLuaLevel = 15;
export const extendedStreamsLevel = 16;
export const aclUsersLevel = 17;
export const boundedKeysLevel = 18;
export const shortWalksLevel = 18;
export const countedLuaLevel = 18;
export const boundedTxnLevel = 18;
export const boundedRemovalLevel = 18;
export const countedLoadsLevel = 19;
export const longDoublesLevel = 19;
export const linearLuaLevel = 19;
export const linearCommandsLevel = 19;
export const scriptQueriesLevel = 20;
export const watchedSpacesLevel = 20;
export const sortedIntegersLevel = 21;
export const storedReadScriptsLevel = 21;
export const hugeStringsLevel = 21;
export const listSearchLevel = 22;
export const combinedInPlaceLevel = 22;
export const endingRefusalsLevel = 22;
export const limitedRemovalLevel = 22;
export const earlyRefusalsLevel = 23;
export const resumedRemovalLevel = 23;
export const draftsLevel = 24;
export const resumedInsertionLevel = 24;
export const boundedCountersLevel = 25;
export const furtherBitOperatorsLevel = 25;
export const countingAggregateLevel = 25;
export const removalsWhenFullLevel = 26;
export const streamNodeBytesLevel = 27;
export const reusedSegmentsLevel = 28;
export const joinedEntriesLevel = 29;
export const portableDumpsLevel = 30;
export const conformingLuaLevel = 30;
export const batchMovesLevel = 31;
export const readBudgetLevel = 31;
export const setCountsLevel = 31;
export const laterMetaFlagsLevel = 31;
/** Every change of replicated behaviour since release 0.2 shares this one. */
export const release03Level = 32;
/** The highest level that this version knows. */
export const newestFeatureLevel: number = release03Level;
