// What all Redis connections of a member share.

import { randomBytes } from "node:crypto";
import { type Clock, type MetricsRegistry, WaitMeter } from "../../../base/index.ts";
import {
  type ConnectionBound,
  Departures,
  InputQueue,
  LargeRequests,
  WriteBacklog,
} from "../../../net/listener/index.ts";
import { RenewedWrites, type Requests } from "../../../admission/index.ts";
import { databasesMax } from "../../../state/keyspace/index.ts";
import { BlockedClients } from "../blocking/blocked-clients.ts";
import { commands } from "../commands/index.ts";
import { streamNodeBytesMax } from "../commands/streams/trimming.ts";
import type { DataAccess, Happened } from "../executor/data-access.ts";
import type { Pause } from "./pause.ts";
import { Subscriptions } from "../pubsub/subscriptions.ts";
import type { ErrorReply } from "../resp/reply.ts";
import { CommandStatistics } from "../statistics/command-statistics.ts";
import { LatencyMonitor } from "../statistics/latency-monitor.ts";
import { SlowLog } from "../statistics/slow-log.ts";
import { Tracking } from "../tracking/tracking.ts";
import { clientIdBaseOf } from "./client-ids.ts";
import type { Listener } from "../admin/cluster/client-routes.ts";
import type { SessionCommand } from "../admin/command.ts";
import { CommandMetrics } from "../statistics/command-metrics.ts";
import { CommandTable } from "../admin/command-table.ts";
import { DatabaseSwaps } from "../tracking/database-swaps.ts";
import { Denials } from "../acl/denials.ts";
import { FailoverNews } from "../admin/cluster/failover-news.ts";
import { endLostAccess } from "../acl/lost-access.ts";
import { MemberListeners } from "../admin/cluster/member-listeners.ts";
import { Monitors } from "../admin/clients/monitors.ts";
import { Outage } from "./outage.ts";
import { Samples } from "../admin/samples.ts";
import type { Session } from "./session.ts";
import { Settings, valueBytesMaxOf } from "../admin/config/settings.ts";
import { MissingKeys } from "./watched-keys.ts";

export interface RedisMemberParts {
  readonly data: DataAccess;
  readonly requests: Requests;
  readonly clock: Clock;
  readonly registry: MetricsRegistry;
  readonly connections: ConnectionBound;
  /** Of one write or transaction, as it is in the log. */
  readonly writeBytesMax: number;
  /** Clients are shown a single master instead of the members. */
  readonly isStandalone?: boolean;
  /** Where this member takes Redis clients; without any, at its advertised addresses. */
  readonly listeners?: readonly Listener[];
}

/** What others count since the start. */
interface Totals {
  readonly refusedConnections: number;
  readonly expiredKeys: number;
  readonly evictedKeys: number;
}

/** The sum of what is counted for each database, without those of others. */
function ofClients(counts: readonly number[]): number {
  return counts.slice(0, databasesMax).reduce((sum, count) => sum + count, 0);
}

/** Counted since the start, or since CONFIG RESETSTAT. */
export class Statistics {
  connections = 0;
  commands = 0;
  errors = 0;
  inputBytes = 0;
  outputBytes = 0;
  readonly denied = { auth: 0, command: 0, key: 0, channel: 0 };
  readonly byCommand = new CommandStatistics();
  /** When counting began. */
  readonly totalsBefore: Totals;

  constructor(totalsBefore: Totals) {
    this.totalsBefore = totalsBefore;
  }

  /** `count` errors of this code. */
  erred(code: string, count = 1): void {
    this.errors += count;
    this.byCommand.erred(code, count);
  }
}

export class RedisMember {
  readonly data: DataAccess;
  readonly requests: Requests;
  readonly clock: Clock;
  readonly connections: ConnectionBound;
  readonly isStandalone: boolean;
  /** Another one after each start. */
  readonly runId: string = randomBytes(20).toString("hex");
  readonly renewed: RenewedWrites;
  readonly commands: CommandTable;
  readonly metrics: CommandMetrics;
  readonly sinceMs: number;
  /** By their ids, in the order in which they came. */
  readonly sessions = new Map<number, Session>();
  readonly settings: Settings;
  readonly subscriptions: Subscriptions;
  readonly failoverNews: FailoverNews;
  readonly listeners: MemberListeners;
  readonly outage: Outage;
  readonly monitors = new Monitors();
  readonly pause: Pause;
  readonly departures = new Departures();
  readonly input = new InputQueue();
  readonly largeRequests: LargeRequests;
  /** Apart from those, a single one of which may hold up the others for seconds. */
  readonly mediumRequests: LargeRequests;
  readonly writeBacklog: WriteBacklog;
  readonly blocked: BlockedClients;
  readonly tracking: Tracking;
  readonly missingKeys: MissingKeys;
  readonly swaps = new DatabaseSwaps();
  readonly slowLog: SlowLog;
  readonly latency = new LatencyMonitor();
  readonly denials = new Denials();
  readonly samples: Samples;
  statistics = new Statistics({ refusedConnections: 0, expiredKeys: 0, evictedKeys: 0 });
  #lastId: number;
  /** Expired keys that commands have removed. The member counts those that it removes itself. */
  #expiredByCommands = 0;

  constructor(
    {
      data,
      requests,
      clock,
      registry,
      connections,
      isStandalone = false,
      listeners = [],
      writeBytesMax,
    }: RedisMemberParts,
    sessionCommands: readonly SessionCommand[],
  ) {
    this.data = data;
    this.pause = data.pause;
    this.requests = requests;
    this.renewed = new RenewedWrites(requests.handle);
    this.clock = clock;
    this.connections = connections;
    this.isStandalone = isStandalone;
    this.listeners = new MemberListeners(listeners, requests.handle.peers, clock);
    this.samples = new Samples(clock, {
      hasClients: () => this.sessions.size > 0,
      traffic: () => this.statistics,
      sizeBytes: () => requests.handle.dataQuota.sizeInUseBytes,
    });
    this.#lastId = clientIdBaseOf(requests.handle.status().memberId);
    this.slowLog = new SlowLog(clock);
    this.settings = new Settings(
      requests.handle.dataQuota.limits,
      new Map([
        ["maxclients", String(connections.max)],
        ["proto-max-bulk-len", String(valueBytesMaxOf(writeBytesMax))],
        ["protected-mode", requests.protectedMode ? "yes" : "no"],
      ]),
    );
    this.metrics = new CommandMetrics(registry, requests.slow);
    this.commands = new CommandTable(commands.values(), sessionCommands);
    this.sinceMs = clock.monotonicMs();
    const waits = new WaitMeter(
      registry,
      clock,
      "quorate_redis_large_request_wait_seconds_total",
      "Time for which Redis clients have waited to send a large request.",
    );
    this.largeRequests = new LargeRequests(clock, waits);
    this.mediumRequests = new LargeRequests(clock, waits);
    this.writeBacklog = new WriteBacklog(clock, waits);
    this.input.isBehind = () =>
      this.writeBacklog.isFull || this.mediumRequests.hasWaiting || this.largeRequests.hasWaiting;
    this.blocked = new BlockedClients(data, clock, () => this.pause.forWrites());
    // Beside the budget: what is too much of this is forgotten, not refused.
    const trackedBytesMax = requests.state.bytesMax / 8;
    this.tracking = new Tracking(data, requests.handle, this.settings, clock, trackedBytesMax);
    this.missingKeys = new MissingKeys(data);
    this.subscriptions = new Subscriptions(data, requests, this.settings, clock);
    data.useSubscribers?.(this.subscriptions);
    this.outage = new Outage(requests.handle, clock, (refusal) => this.#sendListenersAway(refusal));
    this.failoverNews = new FailoverNews(requests.handle, clock);
    data.follow((happened) => this.#onHappened(happened));
    requests.handle.accessChanges.follow(() => this.sessions.forEach(endLostAccess));
    this.applySettings();
  }

  #onHappened({ events, eventEnds }: Happened): void {
    for (const event of events) {
      if (event.eventClass === "-") {
        this.swaps.hear(event);
      } else if (event.eventClass === "x" && eventEnds !== undefined) {
        this.#expiredByCommands++;
      }
    }
  }

  /** Clients that only wait get no timeout that would tell them of an outage. */
  #sendListenersAway(refusal: ErrorReply): void {
    for (const session of this.sessions.values()) {
      if (this.blocked.has(session)) {
        void this.blocked.unblock(session, refusal);
      }
    }
    this.subscriptions.disconnectAll();
  }

  get totals(): Totals {
    const { expiredKeys, evictedKeys } = this.requests.handle.keyUsage;
    return {
      refusedConnections: this.connections.refused(),
      expiredKeys: ofClients(expiredKeys) + this.#expiredByCommands,
      evictedKeys: ofClients(evictedKeys),
    };
  }

  /** To be called when settings have changed. */
  applySettings(): void {
    const numberOf = (name: string): number => Number(this.settings.get(name));
    this.slowLog.thresholdMicroseconds = numberOf("slowlog-log-slower-than");
    this.slowLog.entriesMax = numberOf("slowlog-max-len");
    this.latency.thresholdMs = numberOf("latency-monitor-threshold");
    this.denials.entriesMax = numberOf("acllog-max-len");
    this.tracking.limit();
    this.data.streamNodeEntries = numberOf("stream-node-max-entries");
    this.data.streamNodeBytes = Math.min(numberOf("stream-node-max-bytes"), streamNodeBytesMax);
    this.data.followersMin = numberOf("min-replicas-to-write");
  }

  nextId(): number {
    return ++this.#lastId;
  }
}
