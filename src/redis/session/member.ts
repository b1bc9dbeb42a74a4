// What all Redis connections of a member share.

import type { Clock, MetricsRegistry } from "../../base/index.ts";
import { Departures, LargeRequests } from "../../port/index.ts";
import type { Requests } from "../../requests/index.ts";
import { BlockedClients } from "../blocking/blocked-clients.ts";
import { commands } from "../commands/index.ts";
import type { DataAccess } from "../data-access.ts";
import { scriptReceivers } from "../pubsub/script-receivers.ts";
import { Subscriptions } from "../pubsub/subscriptions.ts";
import { CommandStatistics } from "../statistics/command-statistics.ts";
import { LatencyMonitor } from "../statistics/latency-monitor.ts";
import { SlowLog } from "../statistics/slow-log.ts";
import { Tracking } from "../tracking/tracking.ts";
import type { SessionCommand } from "./command.ts";
import { CommandMetrics } from "./command-metrics.ts";
import { CommandTable } from "./command-table.ts";
import { FailoverNews } from "./failover-news.ts";
import { Monitors } from "./monitors.ts";
import { Pause } from "./pause.ts";
import type { Session } from "./session.ts";
import { Settings } from "./settings.ts";
import { MissingKeys } from "./watched-keys.ts";

export interface RedisMemberParts {
  readonly data: DataAccess;
  readonly requests: Requests;
  readonly clock: Clock;
  readonly registry: MetricsRegistry;
}

/**
 * The ids of clients begin with digits of their member's id. Behind one address a client may name
 * an id to another member than that which gave it, where it must not be somebody else's.
 */
const idPrefixes = 1_000_000n;
export const idsPerPrefix = 1_000_000_000;

/** Counted since the start, or since CONFIG RESETSTAT. */
export class Statistics {
  connections = 0;
  commands = 0;
  errors = 0;
  inputBytes = 0;
  outputBytes = 0;
  readonly byCommand = new CommandStatistics();
  #seenCommands = 0;
  #seenMs = 0;

  /** `count` errors of this code. */
  erred(code: string, count = 1): void {
    this.errors += count;
    this.byCommand.erred(code, count);
  }

  /** Since it was asked for the last time. */
  commandsPerSecond(nowMs: number): number {
    const seconds = Math.max(1, (nowMs - this.#seenMs) / 1_000);
    const count = this.#seenMs === 0 ? 0 : this.commands - this.#seenCommands;
    this.#seenCommands = this.commands;
    this.#seenMs = nowMs;
    return Math.round(count / seconds);
  }
}

export class RedisMember {
  readonly data: DataAccess;
  readonly requests: Requests;
  readonly clock: Clock;
  readonly commands: CommandTable;
  readonly metrics: CommandMetrics;
  readonly sinceMs: number;
  /** By their ids, in the order in which they came. */
  readonly sessions = new Map<number, Session>();
  readonly settings: Settings;
  readonly subscriptions: Subscriptions;
  readonly failoverNews: FailoverNews;
  readonly monitors = new Monitors();
  readonly pause = new Pause();
  readonly departures = new Departures();
  readonly largeRequests: LargeRequests;
  readonly blocked: BlockedClients;
  readonly tracking: Tracking;
  readonly missingKeys: MissingKeys;
  readonly slowLog: SlowLog;
  readonly latency = new LatencyMonitor();
  statistics = new Statistics();
  #lastId: number;

  constructor(
    { data, requests, clock, registry }: RedisMemberParts,
    sessionCommands: readonly SessionCommand[],
  ) {
    this.data = data;
    this.requests = requests;
    this.clock = clock;
    this.#lastId = Number(requests.handle.status().memberId % idPrefixes) * idsPerPrefix;
    this.slowLog = new SlowLog(clock);
    this.settings = new Settings(requests.handle.data.limits);
    this.metrics = new CommandMetrics(registry, requests.slow);
    this.commands = new CommandTable(commands.values(), sessionCommands);
    this.sinceMs = clock.monotonicMs();
    this.largeRequests = new LargeRequests(clock);
    this.blocked = new BlockedClients(data, clock, () => this.pause.forWrites());
    this.tracking = new Tracking(data, this.settings, clock);
    this.missingKeys = new MissingKeys(data);
    this.subscriptions = new Subscriptions(data, requests.handle, this.settings, clock);
    data.receiversOf = (sent) => scriptReceivers(this.subscriptions, sent);
    this.failoverNews = new FailoverNews(requests.handle, clock);
  }

  /** To be called when settings have changed. */
  applySettings(): void {
    const numberOf = (name: string): number => Number(this.settings.get(name));
    this.slowLog.thresholdMicroseconds = numberOf("slowlog-log-slower-than");
    this.slowLog.entriesMax = numberOf("slowlog-max-len");
    this.latency.thresholdMs = numberOf("latency-monitor-threshold");
    this.tracking.limit();
    this.data.streamNodeEntries = numberOf("stream-node-max-entries");
    this.data.followersMin = numberOf("min-replicas-to-write");
  }

  nextId(): number {
    return ++this.#lastId;
  }
}
