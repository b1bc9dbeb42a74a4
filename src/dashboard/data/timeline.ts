// Records cluster events since this member started: elections, membership changes, alarms, a slow
// disk. It polls once a second and compares with the previous state.

import { type Buckets, idToHex, system } from "../../base/index.ts";
import type { Alarm, Member, NodeHandle } from "../../node/handle.ts";
import type { AuditEvent } from "../../wire/index.ts";
import type { ClusterEvent } from "./replies.ts";
import type { MetricsReader } from "./metrics-reader.ts";

interface ClusterState {
  readonly leader: bigint;
  readonly term: number;
  readonly members: ReadonlyMap<bigint, Member>;
  /** By kind and member. */
  readonly alarms: ReadonlyMap<string, Alarm>;
  /** Ids in hex of the members that this one has a connection to. */
  readonly connected: ReadonlySet<string>;
}

const linksMetric = "etcd_network_active_peers";
const walSyncMetric = "etcd_disk_wal_fsync_duration_seconds";
const everyMs = 1_000;
const eventsMax = 500;
/** A write to the log that takes longer delays everybody. */
const slowWriteSeconds = 0.5;
/** The warning about a slow disk is repeated at this interval. */
const slowEveryMs = 60_000;

export class Timeline {
  readonly #handle: NodeHandle;
  readonly #metrics: MetricsReader;
  readonly #events: ClusterEvent[] = [];
  readonly #timer: NodeJS.Timeout;
  #previous: ClusterState | undefined;
  #slowWrites = 0;
  #warnedSlowMs = Number.NEGATIVE_INFINITY;

  constructor(handle: NodeHandle, metrics: MetricsReader) {
    this.#handle = handle;
    this.#metrics = metrics;
    this.#add("notice", "This member started");
    this.#timer = setInterval(() => void this.#poll(), everyMs).unref();
  }

  /** The newest first. */
  eventsWith(audited: readonly AuditEvent[]): readonly ClusterEvent[] {
    const events = [...this.#events, ...audited.map(eventOf)];
    return events.sort((a, b) => a.atMs - b.atMs).reverse();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  async #poll(): Promise<void> {
    const read = async () =>
      this.#handle.read(system, false, (reader) => ({
        members: reader.members(),
        alarms: reader.alarms(),
      }));
    // A stopped member throws, also synchronously; its timeline ends with it.
    const state = await read().catch(() => undefined);
    if (state === undefined) {
      return;
    }
    const metrics = await this.#metrics.read([linksMetric, walSyncMetric]);
    const links = metrics.samples(linksMetric).filter(({ value }) => value === 1);
    const { leader, term } = this.#handle.standing;
    const next: ClusterState = {
      leader,
      term,
      members: new Map(state.members.map((member) => [member.id, member])),
      alarms: new Map(state.alarms.map((alarm) => [`${alarm.kind} ${alarm.memberId}`, alarm])),
      connected: new Set(links.map(({ labels }) => labels["Remote"] ?? "")),
    };
    this.#recordLeader(next);
    if (this.#previous !== undefined) {
      this.#recordMembers(this.#previous, next);
      this.#recordAlarms(this.#previous, next);
    }
    this.#recordSlowDisk(slowIn(metrics.histogram(walSyncMetric)));
    this.#previous = next;
  }

  #recordLeader({ leader, term, members }: ClusterState): void {
    if (
      leader === (this.#previous?.leader ?? 0n) &&
      (leader === 0n || term === this.#previous?.term)
    ) {
      return;
    }
    if (leader === 0n) {
      this.#add("critical", "No leader: writes wait");
    } else {
      this.#add("good", `${nameOf(members, leader)} leads, in term ${term}`);
    }
  }

  #recordMembers(before: ClusterState, { members, connected }: ClusterState): void {
    for (const [id, { isLearner }] of members) {
      const known = before.members.get(id);
      if (known === undefined) {
        this.#add("notice", `${nameOf(members, id)} was added`);
      } else if (known.isLearner && !isLearner) {
        this.#add("notice", `${nameOf(members, id)} became a voting member`);
      }
      const hex = idToHex(id);
      if (before.connected.has(hex) && !connected.has(hex)) {
        this.#add("warning", `Lost the connection to ${nameOf(members, id)}`);
      } else if (!before.connected.has(hex) && connected.has(hex)) {
        this.#add("good", `Connected to ${nameOf(members, id)}`);
      }
    }
    for (const id of before.members.keys()) {
      if (!members.has(id)) {
        this.#add("notice", `${nameOf(before.members, id)} was removed`);
      }
    }
  }

  #recordAlarms(before: ClusterState, { members, alarms }: ClusterState): void {
    for (const [key, { kind, memberId }] of alarms) {
      if (!before.alarms.has(key)) {
        const name = nameOf(members, memberId);
        this.#add("critical", `${name} raised the alarm ${alarmNames[kind]}`);
      }
    }
    for (const [key, { kind, memberId }] of before.alarms) {
      if (!alarms.has(key)) {
        this.#add("good", `The alarm ${alarmNames[kind]} of ${nameOf(members, memberId)} ended`);
      }
    }
  }

  #recordSlowDisk(slow: number): void {
    const count = slow - this.#slowWrites;
    const nowMs = performance.now();
    if (count > 0 && nowMs - this.#warnedSlowMs > slowEveryMs) {
      this.#warnedSlowMs = nowMs;
      this.#slowWrites = slow;
      this.#add("warning", `Slow disk: a write to the log took longer than ${slowWriteSeconds} s`);
    }
  }

  #add(severity: ClusterEvent["severity"], text: string): void {
    this.#events.push({ atMs: Date.now(), severity, text });
    if (this.#events.length > eventsMax) {
      this.#events.shift();
    }
  }
}

const alarmNames: Readonly<Record<Alarm["kind"], string>> = {
  noSpace: "NOSPACE",
  corrupt: "CORRUPT",
};

function eventOf({ atMs, protocol, action, subject, user, address, outcome }: AuditEvent) {
  const what = subject === "" ? action : `${action} ${JSON.stringify(subject)}`;
  const who = user === "" ? "" : ` by ${JSON.stringify(user)}`;
  const isOk = outcome === "ok";
  const text = `${what}${who} from ${address} through ${protocol}${isOk ? "" : `: ${outcome}`}`;
  return { atMs, severity: isOk ? "notice" : "warning", text } as const;
}

function nameOf(members: ReadonlyMap<bigint, Member>, id: bigint): string {
  const member = members.get(id);
  return member === undefined || member.name === "" ? `member ${idToHex(id)}` : member.name;
}

/** Observations above the last bound that is not slow. */
function slowIn({ bounds, counts }: Buckets = { bounds: [], counts: [] }): number {
  const at = bounds.findIndex((bound) => bound >= slowWriteSeconds);
  return (counts.at(-1) ?? 0) - (counts[at] ?? 0);
}
