// The settings that tools and tests ask for, with the defaults of Redis 7. Where this server always
// behaves in one way, the value says so.

import { evictionPolicies } from "../../../../state/keyspace/index.ts";
import { requestBytesMax } from "../../resp/request-parser.ts";
import {
  elsewhere,
  eventClasses,
  fixed,
  integer,
  kept,
  memory,
  memoryOrPercentage,
  noPort,
  oneOf,
  percentiles,
  savePoints,
  type SettingKind,
  text,
  yesNo,
} from "./setting-kinds.ts";

export interface Setting {
  readonly default: string;
  readonly kind: SettingKind;
}

const intMax = 2 ** 31 - 1;
const count = integer(0, intMax);
const size = integer(0, Number.MAX_SAFE_INTEGER);
const signed = integer(-intMax - 1, intMax);
const outputLimits = "normal 0 0 0 slave 0 0 0 pubsub 33554432 0 0";

const rows: readonly (readonly [names: string, defaultText: string, kind: SettingKind])[] = [
  ["acllog-max-len", "128", size],
  ["acl-pubsub-default", "resetchannels", oneOf("allchannels", "resetchannels")],
  ["active-expire-effort", "1", integer(1, 10)],
  ["activedefrag", "no", yesNo],
  ["activerehashing", "yes", yesNo],
  ["appendfsync", "always", oneOf("everysec", "always", "no")],
  ["appendonly", "yes", yesNo],
  ["auto-aof-rewrite-min-size", "67108864", memory],
  ["auto-aof-rewrite-percentage", "100", count],
  ["bind", "", kept("")],
  ["busy-reply-threshold lua-time-limit", "5000", size],
  ["client-output-buffer-limit", outputLimits, kept(outputLimits)],
  ["client-query-buffer-limit", String(requestBytesMax), kept(String(requestBytesMax))],
  ["cluster-enabled", "no", fixed],
  ["daemonize", "no", fixed],
  ["databases", "16", fixed],
  ["dbfilename", "dump.rdb", text],
  ["dir", "", fixed],
  ["hash-max-listpack-entries hash-max-ziplist-entries", "512", size],
  ["hash-max-listpack-value hash-max-ziplist-value", "64", memory],
  ["hll-sparse-max-bytes", "3000", memory],
  ["hz", "10", count],
  ["io-threads", "1", fixed],
  ["latency-monitor-threshold", "0", size],
  ["latency-tracking", "yes", yesNo],
  ["latency-tracking-info-percentiles", "50 99 99.9", percentiles],
  ["lazyfree-lazy-eviction", "yes", yesNo],
  ["lazyfree-lazy-expire", "yes", yesNo],
  ["lazyfree-lazy-server-del", "yes", yesNo],
  ["lazyfree-lazy-user-del", "yes", yesNo],
  ["lazyfree-lazy-user-flush", "yes", yesNo],
  ["lfu-decay-time", "1", count],
  ["lfu-log-factor", "10", count],
  ["list-compress-depth", "0", count],
  ["list-max-listpack-size list-max-ziplist-size", "-2", signed],
  ["loglevel", "notice", oneOf("debug", "verbose", "notice", "warning", "nothing")],
  ["maxclients", "", integer(1, intMax)],
  ["maxmemory", "0", memory],
  ["maxmemory-clients", "0", memoryOrPercentage],
  ["maxmemory-policy", "noeviction", oneOf(...evictionPolicies)],
  ["maxmemory-samples", "5", integer(1, 64)],
  ["min-replicas-max-lag min-slaves-max-lag", "10", count],
  ["min-replicas-to-write min-slaves-to-write", "0", count],
  ["notify-keyspace-events", "", eventClasses],
  ["port", "0", noPort],
  ["protected-mode", "yes", elsewhere("it is set by the flag --protected-mode")],
  ["proto-max-bulk-len", "", memory],
  ["rdbchecksum", "yes", fixed],
  ["rdbcompression", "yes", yesNo],
  ["repl-backlog-size", "1048576", memory],
  ["replicaof slaveof", "", fixed],
  ["replica-announced", "yes", yesNo],
  ["replica-priority slave-priority", "100", count],
  ["replica-read-only slave-read-only", "no", yesNo],
  ["requirepass", "", elsewhere("passwords are those of Quorate's users: quoratectl user add")],
  ["sanitize-dump-payload", "yes", oneOf("no", "yes", "clients")],
  ["save", "", savePoints],
  ["set-max-intset-entries", "512", size],
  ["set-max-listpack-entries", "128", size],
  ["set-max-listpack-value", "64", size],
  ["slowlog-log-slower-than", "10000", integer(-1, Number.MAX_SAFE_INTEGER)],
  ["slowlog-max-len", "128", size],
  ["stop-writes-on-bgsave-error", "yes", yesNo],
  ["stream-node-max-bytes", "4096", memory],
  ["stream-node-max-entries", "100", count],
  ["tcp-keepalive", "60", count],
  ["timeout", "0", count],
  ["tracking-table-max-keys", "1000000", size],
  ["zset-max-listpack-entries zset-max-ziplist-entries", "128", size],
  ["zset-max-listpack-value zset-max-ziplist-value", "64", memory],
];

/** The first of several names is the one that counts; the others are older. */
export const settingNames: ReadonlyMap<string, string> = new Map(
  rows.flatMap(([names]) => {
    const all = names.split(" ");
    return all.map((name) => [name, all[0] as string] as const);
  }),
);

export const settingTable: Readonly<Record<string, Setting>> = Object.fromEntries(
  rows.map(([names, defaultText, kind]) => [
    names.split(" ")[0] as string,
    { default: defaultText, kind },
  ]),
);
