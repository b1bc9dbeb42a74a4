// The parts that are shared by the Redis clients of a member. They are built in
// ../create-services.ts, and a command handler takes the ones that it needs.

import type { ReauthorizedWrites, Admission } from "../../../admission/index.ts";
import type { Clock, Semaphore } from "../../../base/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import type { AclLog } from "../acl/acl-log.ts";
import type { BlockedClients } from "../blocking/blocked-clients.ts";
import type { CommandRecorder } from "../session/command-recorder.ts";
import type { Clients } from "../session/clients.ts";
import type { Outage } from "../session/outage.ts";
import type { Executor } from "../executor/contract.ts";
import type { Exports } from "../export/exports.ts";
import type { Subscriptions } from "../pubsub/subscriptions.ts";
import type { LatencyMonitor } from "../statistics/latency-monitor.ts";
import type { SlowLog } from "../statistics/slow-log.ts";
import type { Statistics } from "../statistics/statistics.ts";
import type { Tracking } from "../tracking/tracking.ts";
import type { Monitors } from "../session/monitors.ts";
import type { Topology } from "./cluster/cluster-view.ts";
import type { FailoverNotifier } from "./cluster/failover-notifier.ts";
import type { Settings } from "./config/settings.ts";
import type { Samples } from "../statistics/samples.ts";

export interface Services {
  readonly clock: Clock;
  readonly node: NodeHandle;
  readonly admission: Admission;
  readonly reauthorizedWrites: ReauthorizedWrites;
  readonly executor: Executor;
  readonly clients: Clients;
  readonly subscriptions: Subscriptions;
  readonly tracking: Tracking;
  readonly blocked: BlockedClients;
  readonly exports: Exports;
  readonly longTransactions: Semaphore;
  readonly monitors: Monitors;
  readonly outage: Outage;
  readonly topology: Topology;
  readonly failovers: FailoverNotifier;
  readonly settings: Settings;
  readonly recorder: CommandRecorder;
  readonly statistics: Statistics;
  readonly samples: Samples;
  readonly slowLog: SlowLog;
  readonly latency: LatencyMonitor;
  readonly aclLog: AclLog;
  /** What INFO reports about this run of the member. */
  readonly instance: {
    readonly runId: string;
    readonly sinceMs: number;
    readonly connectionsMax: number;
  };
}
