// The ACL categories of commands, as in Redis 7.4. Rules of users name them, and every member
// checks the calls of scripts by them: a change needs a feature level.

import { optionOf } from "./arguments/arguments.ts";
import type { Command } from "./command.ts";
import { commands } from "./index.ts";

const administration = "admin dangerous slow";

/**
 * What does not follow from the flags of a command on data. Commands that only Redis has are here
 * too, so that its rules can be taken over. "a|b,c" stands for the subcommands a|b and a|c.
 */
const rows: readonly (readonly [categories: string, names: string])[] = [
  [administration, "acl|deluser,dryrun,getuser,list,load,log,save,setuser,users"],
  [administration, "bgrewriteaof bgsave debug failover monitor psync replconf replicaof save"],
  [administration, "cluster|addslots,addslotsrange,bumpepoch,count-failure-reports,delslots"],
  [administration, "cluster|delslotsrange,failover,flushslots,forget,meet,replicas,replicate"],
  [administration, "cluster|reset,saveconfig,set-config-epoch,setslot,slaves"],
  [administration, "config|get,resetstat,rewrite,set module|list,load,loadex,unload"],
  [administration, "latency|doctor,graph,histogram,history,latest,reset"],
  [administration, "shutdown slaveof slowlog|get,len,reset sync"],
  [`${administration} connection`, "client|kill,list,no-evict,pause,unblock,unpause"],
  [`${administration} hyperloglog`, "pfselftest"],
  [`${administration} hyperloglog write`, "pfdebug"],
  ["admin dangerous fast", "lastsave role"],
  ["blocking connection slow", "wait waitaof"],
  ["connection fast", "asking auth echo hello ping quit readonly readwrite reset select"],
  ["connection slow", "client|caching,getname,getredir,help,id,info,no-touch,reply,setinfo"],
  ["connection slow", "client|setname,tracking,trackinginfo"],
  ["connection slow", "command command|count,docs,getkeys,getkeysandflags,help,info,list"],
  ["dangerous keyspace slow write", "migrate restore-asking"],
  ["dangerous list set sortedset slow read", "sort_ro"],
  ["dangerous list set sortedset slow write", "sort"],
  ["dangerous slow", "info"],
  ["fast", "time"],
  ["keyspace read slow", "export|begin,next"],
  ["keyspace slow", "export export|help object|help"],
  ["pubsub fast", "publish spublish"],
  ["pubsub slow", "psubscribe punsubscribe ssubscribe subscribe sunsubscribe unsubscribe"],
  ["pubsub slow", "pubsub|channels,numpat,numsub,shardchannels,shardnumsub"],
  ["read fast", "lolwut"],
  ["read slow", "memory|usage"],
  ["scripting slow", "eval eval_ro evalsha evalsha_ro fcall fcall_ro"],
  ["scripting slow", "function|dump,help,kill,list,stats script|debug,exists,flush,help,kill,load"],
  ["slow", "acl acl|cat,genpass,help,whoami client config config|help function"],
  ["slow", "cluster cluster|countkeysinslot,getkeysinslot,help,info,keyslot,links,myid"],
  ["slow", "cluster|myshardid,nodes,shards,slots latency latency|help module module|help"],
  ["slow", "memory memory|doctor,help,malloc-stats,purge,stats object pubsub pubsub|help"],
  ["slow", "script sentinel slowlog slowlog|help xgroup xinfo"],
  ["stream slow", "xgroup|help xinfo|help"],
  ["transaction fast", "discard multi unwatch watch"],
  ["transaction slow", "exec"],
];

const dangerous = new Set(["flushall", "flushdb", "keys", "restore", "swapdb"]);

function byFlags({ name, group, flags }: Command): readonly string[] {
  return [
    flags.includes("write") ? "write" : "",
    flags.includes("readonly") ? "read" : "",
    dangerous.has(name) ? "dangerous" : "",
    group === "generic" ? "keyspace" : group,
    flags.includes("fast") ? "fast" : "slow",
    flags.includes("blocking") ? "blocking" : "",
  ].filter((category) => category !== "");
}

/** Of a command and its subcommands, as "client|list". */
export function namesOf({
  name,
  subcommands = {},
}: {
  readonly name: string;
  readonly subcommands?: Command["subcommands"];
}): readonly string[] {
  return [name, ...Object.keys(subcommands).map((each) => `${name}|${each.toLowerCase()}`)];
}

function expanded(names: string): readonly string[] {
  return names.split(" ").flatMap((each) => {
    const [name, subcommands] = each.split("|");
    return subcommands?.split(",").map((subcommand) => `${name}|${subcommand}`) ?? [each];
  });
}

const byName: ReadonlyMap<string, readonly string[]> = new Map([
  ...[...commands.values()].flatMap((command) =>
    namesOf(command).map((name) => [name, byFlags(command)] as const),
  ),
  ...rows.flatMap(([categories, names]) =>
    expanded(names).map((name) => [name, categories.split(" ")] as const),
  ),
]);

function parentOf(name: string): string {
  return name.replace(/\|.*/s, "");
}

/** Commands whose subcommands have categories of their own. */
export const containers: ReadonlySet<string> = new Set(
  [...byName.keys()].filter((name) => name.includes("|")).map(parentOf),
);

export const allCategories: ReadonlySet<string> = new Set([...byName.values()].flat());

export function isCategorized(fullName: string): boolean {
  return byName.has(fullName);
}

export function categoriesOf(fullName: string): readonly string[] {
  return byName.get(fullName) ?? byName.get(parentOf(fullName)) ?? [];
}

/** With the subcommand that `args` choose, if there is such a one. */
export function fullNameOf(name: string, args: readonly Uint8Array[]): string {
  const fullName = containers.has(name) ? `${name}|${optionOf(args[0]).toLowerCase()}` : name;
  return byName.has(fullName) ? fullName : name;
}
