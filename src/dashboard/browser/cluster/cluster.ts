// Derives the cluster view and its list of problems from a member's status and metrics.

import type { MetricsText } from "../../../base/metrics-text.ts";
import { compareNames, countText, durationText, hexId, sizeText } from "../format.ts";

export interface Reading {
  readonly atMs: number;
  /** By the member's clock, which may differ from the browser's. */
  readonly memberMs: number;
  readonly metrics: MetricsText;
}

/** maintenance/status; the gateway leaves out what is zero, and writes 64 bits as text. */
export interface StatusReply {
  readonly header?: {
    readonly cluster_id?: string;
    readonly member_id?: string;
    readonly revision?: string;
  };
  readonly leader?: string;
  readonly raftIndex?: string;
  readonly raftTerm?: string;
  readonly raftAppliedIndex?: string;
  readonly dbSize?: string;
  readonly dbSizeInUse?: string;
  readonly dbSizeQuota?: string;
  readonly isLearner?: boolean;
}

/** cluster/member/list. */
export interface MembersReply {
  readonly members?: readonly {
    readonly ID?: string;
    readonly name?: string;
    readonly peerURLs?: readonly string[];
    readonly clientURLs?: readonly string[];
    readonly isLearner?: boolean;
  }[];
}

export interface MemberView {
  readonly id: string;
  readonly name: string;
  readonly role: "leader" | "follower" | "learner";
  /** Whether it is the member that serves the page. */
  readonly isSelf: boolean;
  readonly connected: boolean;
  /** Where clients reach it; undefined until it has started once. */
  readonly clientUrl: string | undefined;
  readonly roundTripMs: number | undefined;
  /** Replication lag in entries. The leader knows it of all members, others only of themselves. */
  readonly lagEntries: number | undefined;
}

export interface Problem {
  readonly severity: "critical" | "warning";
  readonly title: string;
  readonly remedy: string;
}

export interface ClusterView {
  /** The member that serves the page has not answered since. */
  readonly isSilent: boolean;
  readonly members: readonly MemberView[];
  readonly problems: readonly Problem[];
  /** Statistics of the member that serves the page. */
  readonly facts: readonly (readonly [name: string, value: string])[];
}

const quotaWarningShare = 0.8;
const hungSeconds = 5;

/**
 * `list` is undefined on a learner, whose peer connections are used instead. `earlier` is an older
 * reading, to separate recent round trips from old ones.
 */
export function clusterView(
  status: StatusReply,
  list: MembersReply | undefined,
  now: Reading,
  earlier: Reading | undefined,
): ClusterView {
  const self = status.header?.member_id ?? "0";
  const members = ((list ?? linkedMembers(self, now)).members ?? [])
    .map((member): MemberView => {
      const id = member.ID ?? "0";
      const isSelf = id === self;
      const link = now.metrics.sum(
        "etcd_network_active_peers",
        (labels) => labels["Remote"] === hexId(id),
      );
      const isLeader = id === status.leader;
      return {
        id: hexId(id),
        name: member.name ?? `new member at ${member.peerURLs?.[0] ?? "no address"}`,
        role: isLeader ? "leader" : member.isLearner === true ? "learner" : "follower",
        isSelf,
        connected: isSelf || link === 1,
        clientUrl: member.clientURLs?.[0],
        roundTripMs: isSelf ? undefined : roundTripMs(hexId(id), now, earlier),
        lagEntries: isLeader ? 0 : lagEntries(status, isSelf, hexId(id), now),
      };
    })
    .sort((a, b) => compareNames(a.name, b.name));
  return {
    isSilent: false,
    members,
    problems: problemsOf(status, members, now),
    facts: factsOf(status, now),
  };
}

/** A learner and its connected peers, whose names and addresses it cannot list. */
function linkedMembers(self: string, { metrics }: Reading): MembersReply {
  const links = metrics.samples("etcd_network_active_peers");
  const others = links.map(({ labels }) => BigInt(`0x${labels["Remote"]}`).toString());
  const unnamed = (id: string): NonNullable<MembersReply["members"]>[number] => ({
    ID: id,
    name: hexId(id),
    clientURLs: [""],
    isLearner: id === self,
  });
  return { members: [self, ...others].map(unnamed) };
}

/** The mean of what was measured since `earlier`, or ever if there is nothing newer. */
function roundTripMs(id: string, now: Reading, earlier: Reading | undefined): number | undefined {
  const total = (reading: Reading | undefined, part: string): number =>
    reading?.metrics.sum(
      `etcd_network_peer_round_trip_time_seconds_${part}`,
      (labels) => labels["To"] === id,
    ) ?? 0;
  const mean = (from: Reading | undefined): number =>
    (1_000 * (total(now, "sum") - total(from, "sum"))) /
    (total(now, "count") - total(from, "count"));
  return [mean(earlier), mean(undefined)].find((value) => value > 0 && Number.isFinite(value));
}

function lagEntries(
  status: StatusReply,
  isSelf: boolean,
  id: string,
  now: Reading,
): number | undefined {
  const index = Number(status.raftIndex ?? 0);
  const reached = isSelf
    ? Number(status.raftAppliedIndex ?? 0)
    : now.metrics.sum("quorate_raft_peer_match_index", (labels) => labels["To"] === id);
  // A new leader counts 0 for a member until that has answered it.
  return reached === undefined || (reached === 0 && !isSelf)
    ? undefined
    : Math.max(0, index - reached);
}

function problemsOf(
  status: StatusReply,
  members: readonly MemberView[],
  { metrics }: Reading,
): Problem[] {
  const nameOf = (id: string | undefined): string =>
    members.find((member) => member.id === id)?.name ?? `member ${id ?? ""}`;
  const problems = metrics
    .samples("etcd_debugging_server_alarms")
    .map(({ labels }) => alarmProblem(labels["alarm_type"] ?? "", nameOf(labels["server_id"])));
  if (status.leader === undefined) {
    problems.unshift({
      severity: "critical",
      title: "This member knows no leader: writes and linearizable reads wait",
      remedy:
        "More than half of the voting members must run and reach each other. Start those that are away, and look at the network between them.",
    });
  }
  const away = members.filter(({ connected }) => !connected);
  if (away.length > 0) {
    problems.push(unreachableProblem(away, members));
  }
  const size = Number(status.dbSizeInUse ?? 0);
  const quota = Number(status.dbSizeQuota ?? 0);
  if (quota > 0 && size >= quotaWarningShare * quota) {
    problems.push({
      severity: "warning",
      title: `${sizeText(size)} of the quota of ${sizeText(quota)} are used`,
      remedy:
        "At the quota the cluster refuses to grow. Delete keys, compact old revisions, or raise --quota-backend-bytes.",
    });
  }
  if ((metrics.sum("quorate_disk_space_low") ?? 0) > 0) {
    problems.push({
      severity: "warning",
      title: "This member is low on disk space",
      remedy: "Backups may fail, and it stops when none is left. Enlarge the disk, or delete keys.",
    });
  }
  return [...diskProblems(metrics), ...problems, ...dataProblems(metrics)];
}

function diskProblems(metrics: MetricsText): Problem[] {
  const logSeconds = metrics.sum("quorate_disk_wal_write_pending_seconds") ?? 0;
  const seconds = Math.max(logSeconds, metrics.sum("quorate_disk_state_pending_seconds") ?? 0);
  const what = seconds === logSeconds ? "a write to its log" : "a read or write of its state";
  const problem: Problem = {
    severity: "critical",
    title: `The disk of this member hangs: ${what} has lasted ${durationText(seconds)}`,
    remedy: "Writes through this member may time out. Look at the device and its file system.",
  };
  return seconds < hungSeconds ? [] : [problem];
}

/** Size and quota of the Redis and Memcached data. */
function dataSizes(metrics: MetricsText): { readonly size: number; readonly quota: number } {
  return {
    size: metrics.sum("quorate_data_size_in_use_bytes") ?? 0,
    quota: metrics.sum("quorate_data_quota_bytes") ?? 0,
  };
}

function dataProblems(metrics: MetricsText): Problem[] {
  const { size, quota } = dataSizes(metrics);
  // A cache that evicts is normally full.
  if (metrics.sum("quorate_data_evicts") === 1 || quota <= 0 || size < quotaWarningShare * quota) {
    return [];
  }
  const used = `Redis and Memcached clients use ${sizeText(size)} of their ${sizeText(quota)}`;
  return [
    {
      severity: size < quota ? "warning" : "critical",
      title: size < quota ? used : `${used}: their writes that add data are refused`,
      remedy:
        "Delete keys, raise --quota-data-bytes and maxmemory, or set a maxmemory-policy that evicts.",
    },
  ];
}

function alarmProblem(type: string, name: string): Problem {
  switch (type) {
    case "NOSPACE":
      return {
        severity: "critical",
        title: `${name} is out of space: the cluster refuses writes that add data`,
        remedy:
          "Delete keys and compact old revisions, or raise --quota-backend-bytes. Writes go on by themselves when there is room.",
      };
    case "CORRUPT":
      return {
        severity: "critical",
        title: `The data of ${name} differs from that of the others: the cluster refuses writes`,
        remedy:
          "Remove that member, add it anew with an empty data directory, then run quoratectl alarm disarm.",
      };
    default:
      return {
        severity: "critical",
        title: `${name} has raised the alarm ${type}`,
        remedy: "Run quoratectl doctor.",
      };
  }
}

function unreachableProblem(away: readonly MemberView[], members: readonly MemberView[]): Problem {
  const names = away.map(({ name }) => name).join(", ");
  const voters = members.filter(({ role }) => role !== "learner");
  const spare = voters.filter(({ connected }) => connected).length - quorumOf(voters.length);
  const bearing =
    spare < 0
      ? "Too few are left to go on."
      : spare === 0
        ? "The cluster goes on, but cannot lose another voting member."
        : `The cluster goes on, and can lose ${spare} more.`;
  return {
    severity: "warning",
    title: `This member has no connection to ${names}`,
    remedy: `${bearing} See whether ${away.length === 1 ? "it runs" : "they run"} and can be reached.`,
  };
}

function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

function factsOf(status: StatusReply, { memberMs, metrics }: Reading): ClusterView["facts"] {
  const count = (text: string | number | undefined): string => countText(Number(text ?? 0));
  const quota = Number(status.dbSizeQuota ?? 0);
  const data = dataSizes(metrics);
  const version = metrics.label("quorate_version", "version") ?? "";
  const startedSeconds = metrics.sum("process_start_time_seconds") ?? 0;
  return [
    ["Version", version],
    ["Running for", durationText(Math.max(0, memberMs / 1_000 - startedSeconds))],
    ["Keys", count(metrics.sum("etcd_debugging_mvcc_keys_total"))],
    ["Revision", count(status.header?.revision)],
    ["Store on disk", sizeText(Number(status.dbSize ?? 0))],
    ["In use", sizeText(Number(status.dbSizeInUse ?? 0))],
    ["Quota", quota > 0 ? sizeText(quota) : "none"],
    [
      "Redis and Memcached",
      sizeText(data.size) + (data.quota > 0 ? ` of ${sizeText(data.quota)}` : ""),
    ],
    ["Memory", sizeText(metrics.sum("process_resident_memory_bytes") ?? 0)],
    ["Raft term", count(status.raftTerm)],
    ["Raft index", count(status.raftIndex)],
    ["Applied index", count(status.raftAppliedIndex)],
    ["Watchers", count(metrics.sum("etcd_debugging_mvcc_watcher_total"))],
  ];
}
