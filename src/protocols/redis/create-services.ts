// Builds the parts that the Redis clients of a member share, and connects them.

import { randomBytes } from "node:crypto";
import { ReauthorizedWrites, type Admission } from "../../admission/index.ts";
import { type Clock, type MetricsRegistry, Semaphore } from "../../base/index.ts";
import { budgets, type ConnectionBound } from "../../net/listener/index.ts";
import { AclLog } from "./acl/acl-log.ts";
import { DenialRecorder } from "./admin/acl/denials.ts";
import type { Listener } from "./admin/cluster/client-routes.ts";
import { Topology, type TopologyMode } from "./admin/cluster/cluster-view.ts";
import { FailoverNotifier } from "./admin/cluster/failover-notifier.ts";
import { MemberListeners } from "./admin/cluster/member-listeners.ts";
import type { Context } from "./admin/command.ts";
import { createCommandTable, waitingCommands } from "./admin/commands.ts";
import { applySettings } from "./admin/config/apply-settings.ts";
import { Settings, valueBytesMaxOf } from "./admin/config/settings.ts";
import type { Services } from "./admin/services.ts";
import { BlockedClients } from "./blocking/blocked-clients.ts";
import type { CommandSpec } from "./commands/spec.ts";
import type { Executor } from "./executor/contract.ts";
import { Exports } from "./export/exports.ts";
import { Subscriptions } from "./pubsub/subscriptions.ts";
import { Clients } from "./session/clients.ts";
import { CommandRecorder } from "./session/command-recorder.ts";
import { Monitors } from "./session/monitors.ts";
import { Outage } from "./session/outage.ts";
import { WatchRegistry } from "./session/watched-keys.ts";
import { CommandMetrics } from "./statistics/command-metrics.ts";
import { LatencyMonitor } from "./statistics/latency-monitor.ts";
import { Samples } from "./statistics/samples.ts";
import { SlowLog } from "./statistics/slow-log.ts";
import { Statistics } from "./statistics/statistics.ts";
import { Tracking } from "./tracking/tracking.ts";

export interface RedisOptions {
  readonly executor: Executor;
  readonly admission: Admission;
  readonly clock: Clock;
  readonly registry: MetricsRegistry;
  readonly connections: ConnectionBound;
  /** Of one write or transaction, as it is in the log. */
  readonly writeBytesMax: number;
  readonly topologyMode?: TopologyMode;
  /** Where this member takes Redis clients; without any, at its advertised addresses. */
  readonly listeners?: readonly Listener[];
}

export function createServices(options: RedisOptions): Context {
  const { admission, clock, connections, executor, registry } = options;
  const node = admission.handle;
  const settings = createSettings(options);
  const commands = createCommandTable();
  const clientState = createClientState(commands.specs, options, settings);
  const { clients, monitors } = clientState;
  const outage = new Outage(node, clock, (refusal) => clients.failWaiting(refusal));
  const listeners = new MemberListeners(options.listeners ?? [], node.peers, clock);
  const topology = new Topology(node, listeners, outage, options.topologyMode ?? "any");
  const statistics = new Statistics({
    changes: executor.changes,
    lookups: executor.lookups,
    keyUsage: node.keyUsage,
    refusedConnections: connections.refused,
  });
  const samples = new Samples(clock, {
    hasClients: () => clients.size > 0,
    traffic: () => statistics,
    sizeBytes: () => node.dataQuota.sizeInUseBytes,
  });

  const [slowLog, latency, aclLog] = [new SlowLog(clock), new LatencyMonitor(), new AclLog()];
  const metrics = new CommandMetrics(registry, admission.slow, waitingCommands);
  const denials = new DenialRecorder({ ...clientState, aclLog, clock, commands, node, statistics });
  const context: Context = {
    ...clientState,
    clock,
    node,
    admission,
    reauthorizedWrites: new ReauthorizedWrites(node),
    executor,
    commands,
    longTransactions: new Semaphore(1),
    outage,
    topology,
    failovers: new FailoverNotifier(node, topology, clock),
    settings,
    recorder: new CommandRecorder({
      clock,
      audit: node.audit,
      specs: commands.specs,
      metrics,
      statistics,
      slowLog,
      latency,
      denials,
      monitors,
      outage,
    }),
    statistics,
    samples,
    slowLog,
    latency,
    aclLog,
    instance: {
      runId: randomBytes(20).toString("hex"),
      sinceMs: clock.monotonicMs(),
      connectionsMax: connections.max,
    },
  };
  applySettings(context);
  return context;
}

function createSettings({ admission, connections, writeBytesMax }: RedisOptions): Settings {
  return new Settings(
    admission.handle.dataQuota.limits,
    new Map([
      ["maxclients", String(connections.max)],
      ["proto-max-bulk-len", String(valueBytesMaxOf(writeBytesMax))],
      ["protected-mode", admission.protectedMode ? "yes" : "no"],
    ]),
  );
}

/** The parts that keep something for each client. */
function createClientState(
  specs: ReadonlyMap<string, CommandSpec>,
  { admission, clock, executor }: RedisOptions,
  settings: Settings,
): Pick<Services, "blocked" | "clients" | "exports" | "monitors" | "subscriptions" | "tracking"> {
  const { handle: node } = admission;
  const { state } = admission.memory;
  const { changes, pause } = executor;
  const subscriptions = new Subscriptions(changes, node, state, settings, clock);
  executor.scriptQueries.subscribers = subscriptions;
  executor.lookups.onMissed = (keys) => subscriptions.notifyMisses(keys);
  const parts = {
    subscriptions,
    // Outside the budget, since the tracking table evicts keys instead of refusing them.
    tracking: new Tracking(changes, node, clock, state.bytesMax * budgets.trackedKeys.shareOfState),
    blocked: new BlockedClients(executor, clock),
    exports: new Exports(node.dataReads, clock),
    monitors: new Monitors(clock, specs),
  };
  const watches = new WatchRegistry(changes, state);
  const clients = new Clients(node.status().memberId, { ...parts, admission, pause, watches });
  node.accessChanges.follow(() => clients.enforcePermissions());
  return { ...parts, clients };
}
