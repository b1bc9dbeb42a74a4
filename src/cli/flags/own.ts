// Flags that etcd does not have.

import { evictionPolicies } from "../../state/keyspace/index.ts";
import { type Flag, rowsOf } from "./flag.ts";

const row = rowsOf("Quorate's own");

export const ownFlags: readonly Flag[] = [
  row(
    "memory-budget",
    "size",
    "",
    "works",
    "Memory for caches. Default: a sixteenth of the machine's, from 256MiB to 1GiB.",
  ),
  row(
    "quota-compaction-retention",
    "duration",
    "5m",
    "works",
    "Near the space quota, revisions older than this are removed; 0 never removes any.",
  ),
  row(
    "lease-reads",
    "bool",
    "false",
    "works",
    "The leader reads without asking the others. Stale if its clocks stand still.",
  ),
  row(
    "protected-mode",
    "bool",
    "true",
    "works",
    "Without users, refuse remote Redis and Memcached clients; with users, unverified members.",
  ),
  row(
    "max-connections",
    "uint",
    "16384",
    "works",
    "Connections of clients at a time; further ones are closed at once.",
  ),
  row(
    "max-connections-per-address",
    "uint",
    "8192",
    "works",
    "The same from one address, behind which there may be many clients.",
  ),
  row(
    "max-requests-per-second",
    "uint",
    "0",
    "works",
    "Requests a second of one user, or of one address without a login; 0 for any number.",
  ),
  row(
    "emulate-version",
    "string",
    "3.6.14",
    "works",
    "The etcd version that /version and Status answer, as x.y.z.",
  ),
  row(
    "grpc-server",
    "choice",
    "direct",
    "works",
    "Which gRPC server answers: Quorate's own or the @grpc/grpc-js package's.",
    ["direct", "grpc-js"],
  ),
  row(
    "dashboard",
    "choice",
    "on",
    "works",
    "The page at /dashboard: with changes of keys, without them, or no page.",
    ["on", "read-only", "off"],
  ),
  row("redis", "bool", "true", "works", "Serve Redis clients on --listen-client-urls too."),
  row(
    "redis-standalone",
    "bool",
    "false",
    "works",
    "Show Redis clients a single master instead of a Redis Cluster with replicas.",
  ),
  row(
    "quota-data-bytes",
    "size",
    "8GiB",
    "works",
    "Space of what Redis and Memcached clients store; beyond it their writes fail. 0 for no limit.",
  ),
  row(
    "quota-table-bytes",
    "size",
    "8GiB",
    "works",
    "Space of DynamoDB tables with their indexes, streams and backups; beyond it writes that add to them fail. 0 for no limit.",
  ),
  row(
    "data-eviction-policy",
    "choice",
    "noeviction",
    "works",
    "What to evict near that quota, until CONFIG SET maxmemory-policy says otherwise.",
    evictionPolicies,
  ),
  row(
    "listen-redis-urls",
    "urls",
    "",
    "works",
    "Further addresses, for Redis clients alone, such as redis://127.0.0.1:6379.",
  ),
  row("memcached", "bool", "true", "works", "Serve Memcached clients on --listen-client-urls too."),
  row(
    "listen-memcached-urls",
    "urls",
    "",
    "works",
    "Further addresses, for Memcached clients alone, such as http://127.0.0.1:11211.",
  ),
  row(
    "client-cert-allowed-cn",
    "list",
    "",
    "works",
    "Common names of which a client's certificate must have one; etcd has it in its file alone.",
  ),
];
