// Command tips. Clients decide by them which replies they may cache, to which members they send a
// command, and how they combine the replies.

import { utf8 } from "../../../base/index.ts";
import { type Reply, SetReply } from "../resp/reply.ts";

const varies = "nondeterministic_output";
const allNodes = "request_policy:all_nodes";
const allShards = "request_policy:all_shards";
const multiShard = "request_policy:multi_shard";
const allSucceeded = "response_policy:all_succeeded";
const sum = "response_policy:agg_sum";
const special = "response_policy:special";

const rows: readonly (readonly [names: string, ...tips: string[]])[] = [
  ["dump hpttl hrandfield hscan httl pttl spop srandmember sscan ttl zrandmember zscan", varies],
  ["object|encoding object|freq object|idletime object|refcount", varies],
  ["xadd xautoclaim xclaim xinfo|consumers xpending xtrim", varies],
  ["client|info client|list lastsave time cluster|info cluster|links cluster|myshardid", varies],
  ["cluster|nodes cluster|replicas cluster|shards cluster|slaves cluster|slots", varies],
  ["command command|docs command|info command|list function|list module|list", `${varies}_order`],
  ["hgetall hkeys hvals sdiff sinter smembers sunion", `${varies}_order`],
  ["keys", allShards, `${varies}_order`],
  ["scan", varies, "request_policy:special", special],
  ["dbsize", allShards, sum],
  ["function|stats info randomkey", varies, allShards, special],
  ["memory|doctor memory|malloc-stats memory|stats", varies, allShards, special],
  ["flushall flushdb memory|purge ping", allShards, allSucceeded],
  ["function|delete function|flush function|load function|restore", allShards, allSucceeded],
  ["function|kill script|kill", allShards, "response_policy:one_succeeded"],
  ["script|exists", allShards, "response_policy:agg_logical_and"],
  ["wait waitaof", allShards, "response_policy:agg_min"],
  ["mget", multiShard],
  ["mset msetex", multiShard, allSucceeded],
  ["del exists touch unlink", multiShard, sum],
  ["client|setinfo client|setname script|flush script|load", allNodes, allSucceeded],
  ["config|resetstat config|rewrite config|set slowlog|reset", allNodes, allSucceeded],
  ["latency|doctor latency|graph latency|histogram", varies, allNodes, special],
  ["latency|history latency|latest", varies, allNodes, special],
  ["latency|reset", allNodes, sum],
  ["slowlog|get", varies, allNodes],
  ["slowlog|len", varies, allNodes, sum],
];

const byName: ReadonlyMap<string, readonly string[]> = new Map(
  rows.flatMap(([names, ...tips]) => names.split(" ").map((name) => [name, tips] as const)),
);

/** `name` is that of a command, or of a subcommand as in "client|list". */
export function tipsOf(name: string): Reply {
  return new SetReply((byName.get(name) ?? []).map(utf8));
}
