// INFO: the figures that clients look for when they connect, and that dashboards show.

import { totalmem } from "node:os";
import { databasesMax, scriptDatabase } from "../../../state/keyspace/index.ts";
import type { Session } from "../session/session.ts";
import type { Services } from "./services.ts";
import { modules, redisVersion } from "../version.ts";

type Fields = readonly (readonly [name: string, value: string | number])[];
type Section = (services: Services, session: Session) => Fields | Promise<Fields>;

const units = ["B", "K", "M", "G", "T"];

function human(bytes: number): string {
  const power = Math.max(0, Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10)));
  return `${(bytes / 1024 ** power).toFixed(power === 0 ? 0 : 2)}${units[power]}`;
}

const server: Section = ({ clock, instance, topology }, { link }) => {
  const uptimeSeconds = Math.floor((clock.monotonicMs() - instance.sinceMs) / 1_000);
  return [
    ["redis_version", redisVersion],
    ["redis_mode", topology.mode === "cluster" ? "cluster" : "standalone"],
    ["os", `${process.platform} ${process.arch}`],
    ["arch_bits", 64],
    ["process_id", process.pid],
    ["run_id", instance.runId],
    ["tcp_port", link.localAddress.slice(link.localAddress.lastIndexOf(":") + 1)],
    ["server_time_usec", Math.floor(clock.wallMs() * 1_000)],
    ["uptime_in_seconds", uptimeSeconds],
    ["uptime_in_days", Math.floor(uptimeSeconds / 86_400)],
    ["hz", 10],
  ];
};

const clients: Section = ({ blocked, clients: connected, executor, instance, tracking }) => {
  const sessions = connected.all();
  const watching = sessions.filter(({ watched }) => watched.size > 0);
  return [
    ["connected_clients", sessions.length],
    ["maxclients", instance.connectionsMax],
    ["blocked_clients", blocked.count + executor.pause.clients.size],
    ["tracking_clients", tracking.counts.clients],
    ["pubsub_clients", sessions.filter(({ isSubscriber }) => isSubscriber).length],
    ["watching_clients", watching.length],
    ["total_watched_keys", watching.reduce((sum, { watched }) => sum + watched.size, 0)],
    ["total_blocking_keys", blocked.keyCount],
    ["total_blocking_keys_on_nokey", blocked.groupKeyCount],
  ];
};

/** "Used memory" is the size of the data, which the quota limits. The process holds only caches. */
const memory: Section = async ({ executor, node, samples }, { caller }) => {
  const countScripts = { databaseIndex: scriptDatabase, name: "dbsize", args: [] };
  const [scripts] = await executor.commands.run(caller, [countScripts]);
  const rssBytes = process.memoryUsage.rss();
  const { sizeInUseBytes, limits } = node.dataQuota;
  const peakBytes = samples.peakBytes();
  return [
    ["used_memory", sizeInUseBytes],
    ["used_memory_human", human(sizeInUseBytes)],
    ["used_memory_rss", rssBytes],
    ["used_memory_rss_human", human(rssBytes)],
    ["used_memory_peak", peakBytes],
    ["used_memory_peak_human", human(peakBytes)],
    [
      "used_memory_peak_perc",
      `${(peakBytes === 0 ? 100 : (100 * sizeInUseBytes) / peakBytes).toFixed(2)}%`,
    ],
    ["used_memory_dataset", sizeInUseBytes],
    ["total_system_memory", totalmem()],
    ["total_system_memory_human", human(totalmem())],
    ["number_of_cached_scripts", typeof scripts === "number" ? scripts : 0],
    ["maxmemory", limits.bytesMax],
    ["maxmemory_human", human(limits.bytesMax)],
    ["maxmemory_policy", limits.evictionPolicy],
    ["mem_fragmentation_ratio", "1.00"],
    ["mem_not_counted_for_evict", 0],
    ["lazyfree_pending_objects", 0],
  ];
};

/** All is on disk when it is acknowledged. */
const persistence: Section = ({ clock }) => [
  ["loading", 0],
  ["async_loading", 0],
  ["rdb_changes_since_last_save", 0],
  ["rdb_bgsave_in_progress", 0],
  ["rdb_last_save_time", Math.floor(clock.wallMs() / 1_000)],
  ["rdb_last_bgsave_status", "ok"],
  ["aof_enabled", 1],
  ["aof_rewrite_in_progress", 0],
  ["aof_last_bgrewrite_status", "ok"],
  ["aof_last_write_status", "ok"],
];

const stats: Section = ({
  executor,
  samples,
  statistics,
  subscriptions,
  tracking: { counts: tracking },
}) => {
  const { totals } = statistics;
  const { perSecond } = samples;
  const { hits, misses } = executor.lookups;
  return [
    ["total_connections_received", statistics.connections],
    ["total_commands_processed", statistics.commands],
    ["instantaneous_ops_per_sec", Math.round(perSecond.commands)],
    ["total_net_input_bytes", statistics.inputBytes],
    ["total_net_output_bytes", statistics.outputBytes],
    ["instantaneous_input_kbps", (perSecond.inputBytes / 1024).toFixed(2)],
    ["instantaneous_output_kbps", (perSecond.outputBytes / 1024).toFixed(2)],
    ["rejected_connections", totals.refusedConnections],
    ["expired_keys", totals.expiredKeys],
    ["evicted_keys", totals.evictedKeys],
    ["keyspace_hits", hits],
    ["keyspace_misses", misses],
    ["pubsub_channels", subscriptions.nameCount("channels")],
    ["pubsub_patterns", subscriptions.nameCount("patterns")],
    ["pubsubshard_channels", subscriptions.nameCount("shardChannels")],
    ["migrate_cached_sockets", 0],
    ["tracking_total_keys", tracking.keys],
    ["tracking_total_items", tracking.items],
    ["tracking_total_prefixes", tracking.prefixes],
    ["total_error_replies", statistics.errors],
    ["acl_access_denied_auth", statistics.denied.auth],
    ["acl_access_denied_cmd", statistics.denied.command],
    ["acl_access_denied_key", statistics.denied.key],
    ["acl_access_denied_channel", statistics.denied.channel],
  ];
};

const replication: Section = async ({ topology }, { link }) => {
  const { self, leader, followers, hasLeader, offset } = await topology.viewReplication(link);
  const rows = followers
    .filter(({ isDown }) => !isDown)
    .map(
      ({ host, port, offset: own }, i) =>
        [`slave${i}`, `ip=${host},port=${port},state=online,offset=${own},lag=0`] as const,
    );
  const roleFields: Fields = self.isLeader
    ? [["role", "master"], ["connected_slaves", rows.length], ...rows]
    : [
        ["role", "slave"],
        ["master_host", leader.host],
        ["master_port", leader.port],
        ["master_link_status", hasLeader ? "up" : "down"],
        ["master_last_io_seconds_ago", hasLeader ? 0 : -1],
        ["master_sync_in_progress", 0],
        ["slave_repl_offset", offset],
        ["slave_read_only", 0],
        ["connected_slaves", 0],
      ];
  return [...roleFields, ["master_replid", leader.id], ["master_repl_offset", offset]];
};

const cpu: Section = () => {
  const { user, system } = process.cpuUsage();
  return [
    ["used_cpu_sys", (system / 1e6).toFixed(6)],
    ["used_cpu_user", (user / 1e6).toFixed(6)],
  ];
};

const keyspace: Section = async ({ executor }, { caller }) => {
  const sizes = await executor.commands.run(
    caller,
    Array.from({ length: databasesMax }, (_, databaseIndex) => {
      return { databaseIndex, name: "dbsize", args: [] };
    }),
  );
  const expiring = await executor.keyspace.expiringKeys(caller);
  return sizes.flatMap((size, index) => {
    const { count = 0, averageLeftMs = 0 } = expiring.get(index) ?? {};
    return typeof size === "number" && size > 0
      ? [[`db${index}`, `keys=${size},expires=${count},avg_ttl=${averageLeftMs}`] as const]
      : [];
  });
};

const commandStatistics: Section = ({ statistics }) =>
  [...statistics.byCommand.commands].map(([name, figures]) => {
    const { calls, rejected, failed } = figures;
    const microseconds = Math.round(figures.microseconds);
    const each = (calls === 0 ? 0 : microseconds / calls).toFixed(2);
    const value =
      `calls=${calls},usec=${microseconds},usec_per_call=${each},` +
      `rejected_calls=${rejected},failed_calls=${failed}`;
    return [`cmdstat_${name}`, value] as const;
  });

const errorStatistics: Section = ({ statistics }) =>
  [...statistics.byCommand.errors].map(
    ([code, count]) => [`errorstat_${code}`, `count=${count}`] as const,
  );

const latencyStatistics: Section = ({ settings, statistics }) => {
  const percentiles = settings.get("latency-tracking-info-percentiles");
  if (settings.get("latency-tracking") === "no" || percentiles === "") {
    return [];
  }
  return [...statistics.byCommand.commands]
    .filter(([, { latency }]) => latency.count > 0)
    .map(([name, { latency }]) => {
      const values = percentiles
        .split(" ")
        .map((percent) => `p${percent}=${latency.percentile(Number(percent)).toFixed(3)}`);
      return [`latency_percentiles_usec_${name}`, values.join(",")] as const;
    });
};

/** Shown only when asked for by name, or with "all". */
const onRequest = new Set(["Commandstats", "Latencystats"]);

/** In the order in which they are shown. */
const sections = new Map<string, Section>([
  ["Server", server],
  ["Clients", clients],
  ["Memory", memory],
  ["Persistence", persistence],
  ["Stats", stats],
  ["Replication", replication],
  ["CPU", cpu],
  [
    "Modules",
    () =>
      modules.map(({ name, version }) => [
        "module",
        `name=${name},ver=${version},api=1,filters=0,usedby=[],using=[],options=[]`,
      ]),
  ],
  ["Commandstats", commandStatistics],
  ["Errorstats", errorStatistics],
  ["Latencystats", latencyStatistics],
  ["Cluster", ({ topology }) => [["cluster_enabled", Number(topology.mode === "cluster")]]],
  ["Keyspace", keyspace],
]);

/** `asked` are names of sections in upper case; the usual ones when there are none. */
export async function information(
  session: Session,
  asked: readonly string[],
  services: Services,
): Promise<string> {
  const isAll = asked.includes("ALL") || asked.includes("EVERYTHING");
  const isDefault = asked.length === 0 || asked.includes("DEFAULT");
  const shown: string[] = [];
  for (const [name, section] of sections) {
    const isUsual = isDefault && !onRequest.has(name);
    if (isAll || isUsual || asked.includes(name.toUpperCase())) {
      const fields = await section(services, session);
      const lines = fields.map(([field, value]) => `${field}:${value}\r\n`);
      shown.push(`# ${name}\r\n${lines.join("")}`);
    }
  }
  return shown.join("\r\n");
}
