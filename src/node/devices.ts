// The dependencies and settings of a node: clock, random numbers, disk and network. src/server
// makes the real ones. The simulator has virtual ones and runs the same node.

import type { Clock, ClusterId, Logger, MemberId, Rng } from "../base/index.ts";
import type { StoreConfig } from "../state/mvcc/index.ts";
import type { PeerNetwork } from "../peer/contract.ts";
import type { DataDirectory } from "../storage/index.ts";
import type { EvictionPolicy } from "../state/keyspace/index.ts";

/** An opened data directory, as storage gives it or the simulator models it. */
export type NodeDisk = DataDirectory;

export interface NodeDevices {
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly disk: NodeDisk;
  readonly network: PeerNetwork;
}

export interface CorruptionCheckConfig {
  /** Every so often; 0 for never. */
  readonly everyMs: number;
  /** Every so often, if the store was compacted since; 0 for never. */
  readonly afterCompactionMs: number;
}

/** Settings of a node that are not devices. Times are milliseconds, sizes bytes. */
export interface NodeConfig {
  readonly name: string;
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly clientUrls: readonly string[];
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  /** Whether a leader may read by a lease instead of asking the others; off by default. */
  readonly leaseReads?: boolean | undefined;
  /** Whether a start may shorten the wait for a leader (--initial-election-tick-advance). */
  readonly electionTickAdvance: boolean;
  /** Entries applied between two points at which the log is cut. */
  readonly snapshotCount: number;
  readonly catchUpEntries: number;
  readonly requestSizeBytesMax: number;
  /** The same for the operations of other protocols. */
  readonly operationSizeBytesMax: number;
  readonly quotaBytes: number;
  /** History that stays when the quota is near; 0 or nothing never removes any. */
  readonly quotaCompactionRetentionMs?: number | undefined;
  /** The quota of Redis and Memcached data; none by default or 0. */
  readonly dataQuotaBytes?: number | undefined;
  /** The same for tables. */
  readonly tableQuotaBytes?: number | undefined;
  /** For how long the trash keeps what was deleted wholesale; not at all by default. */
  readonly trashRetentionMs?: number | undefined;
  /** What happens to Redis' data near its quota, unless clients set it; nothing by default. */
  readonly evictionPolicy?: EvictionPolicy | undefined;
  readonly memoryBudgetBytes: number;
  /** Sizes of the store's records, where they are not to be the usual ones. */
  readonly store?: Partial<StoreConfig> | undefined;
  /** Less overwritten data of other protocols waits for its compaction; 64 MiB by default. */
  readonly overwrittenBytesMin?: number | undefined;
  /** Bounds the entries of one message between members; the core's default by default. */
  readonly messageSizeBytesMax?: number | undefined;
  /** How long a simple token lives unused, milliseconds; 300,000 by default. */
  readonly authTokenTtlMs?: number | undefined;
  readonly progressNotifyIntervalMs: number;
  /** How often the others are told how far this member's log has come; 60,000 ms by default. */
  readonly introductionIntervalMs?: number | undefined;
  /** Learners that the cluster may have at once. */
  readonly learnersMax: number;
  /** Whether changes that would endanger the quorum are refused. */
  readonly strictReconfiguration: boolean;
  /** Whether and when the members' stores are compared; never by default. */
  readonly corruptionCheck?: CorruptionCheckConfig | undefined;
  /** Whether learners that have caught up are made voters; off by default. */
  readonly promoteLearners?: boolean | undefined;
  /** Whether no member had published its name in the state that this one has opened. */
  readonly isNewCluster?: boolean | undefined;
  /** The highest feature level that it knows; that of this version by default. */
  readonly featureLevel?: number | undefined;
  /** A command that takes longer than this to apply is logged; 100 ms by default. */
  readonly slowApplyMs?: number | undefined;
  /** Whether everything on the disk is read over and over, to find bit rot; off by default. */
  readonly scrub?: boolean | undefined;
}
