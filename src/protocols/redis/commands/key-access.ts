// What commands do with their keys, in Redis' words: proxies and tools ask by GETKEYSANDFLAGS. The
// rules of ACL users follow it, also in scripts: a change needs a feature level.
//
// The first word says how a key is used: RO it is read, RW changed, OW overwritten whatever was
// there, RM removed. The others are about its value: "access" if the client learns of it, "update",
// "insert" and "delete" for what changes.

import { optionOf } from "./arguments/arguments.ts";
import { fullNameOf } from "./categories.ts";

const readsValue = "RO access";

/** `others` is for the keys behind the first one, if they are used in another way. */
interface KeyAccess {
  readonly first: string;
  readonly others: string;
}

/** What is not here only reads. The name of a subcommand follows that of its command. */
const rows: readonly (readonly [first: string, others: string, names: string])[] = [
  ["RO", "RO", "exists hexists hlen hstrlen llen memory object scard sismember strlen touch"],
  ["RO", "RO", "type watch xlen zcard"],
  ["OW insert", "OW insert", "msetnx setnx"],
  ["OW update", "OW update", "mset msetex psetex restore set setex"],
  ["OW update", readsValue, "bitop geosearchstore sdiffstore sunionstore zdiffstore"],
  ["OW update", readsValue, "sinterstore zinterstore zrangestore zunionstore"],
  [readsValue, "OW update", "copy georadius georadiusbymember sort"],
  ["RM delete", "RM delete", "del unlink"],
  ["RW insert", "RW insert", "append hsetnx linsert lpush lpushx pfadd rpush rpushx sadd"],
  ["RW insert", "RW insert", "xgroup|create xgroup|createconsumer"],
  ["RW update", "RW update", "expire expireat geoadd hexpire hexpireat hmset hpersist hpexpire"],
  ["RW update", "RW update", "hpexpireat hset hsetex lset persist pexpire pexpireat setrange"],
  ["RW update", "RW update", "xack xadd xcfgset xclaim xgroup|setid xnack xsetid zadd"],
  ["RW delete", "RW delete", "delex delifeq hdel lrem ltrim srem xautoclaim xdel xtrim zrem"],
  ["RW delete", "RW delete", "xgroup|delconsumer xgroup|destroy zremrangebylex zremrangebyrank"],
  ["RW delete", "RW delete", "xdelex zremrangebyscore"],
  ["RW update delete", "RW update delete", "xackdel"],
  ["RW access update", "RW access update", "bitfield decr decrby eval evalsha fcall getex getset"],
  ["RW access update", "RW access update", "hgetex hincrby hincrbyfloat incr incrby incrbyfloat"],
  ["RW access update", "RW access update", "increx move setbit zincrby"],
  ["RW access insert", readsValue, "pfmerge"],
  ["RW access delete", "RW access delete", "blmpop blpop brpop bzmpop bzpopmax bzpopmin getdel"],
  ["RW access delete", "RW access delete", "hgetdel lmpop lpop rpop spop zmpop zpopmax zpopmin"],
  ["RW access delete", "RW insert", "blmove blmovem brpoplpush lmove lmovem rpoplpush smove"],
  ["RW access delete", "RW update", "bzmove zmove zmovemember"],
  ["RW access delete", "OW insert", "renamenx"],
  ["RW access delete", "OW update", "rename"],
  ["not_key", "not_key", "spublish ssubscribe sunsubscribe"],
];

const byName: ReadonlyMap<string, KeyAccess> = new Map(
  rows.flatMap(([first, others, names]) =>
    names.split(" ").map((name) => [name, { first, others }] as const),
  ),
);
const onlyReads: KeyAccess = { first: readsValue, others: readsValue };

/** Whatever the arguments. `name` may be that of a subcommand. */
export function generalAccessOf(name: string): KeyAccess {
  if (name === "set" || name === "bitfield") {
    const flags = "RW access update variable_flags";
    return { first: flags, others: flags };
  }
  return byName.get(name) ?? byName.get(name.replace(/\|.*/, "")) ?? onlyReads;
}

function hasOption(args: readonly Uint8Array[], from: number, option: string): boolean {
  return args.some((arg, at) => at >= from && optionOf(arg) === option);
}

export function accessOf(name: string, fullName: string, args: readonly Uint8Array[]): KeyAccess {
  if (name === "set" && hasOption(args, 2, "GET")) {
    return byName.get("getset") as KeyAccess;
  }
  if (name === "bitfield" && !hasOption(args, 1, "SET") && !hasOption(args, 1, "INCRBY")) {
    return onlyReads;
  }
  return byName.get(fullName) ?? byName.get(name) ?? onlyReads;
}

/** `keys` are those that the command names, in their order. */
export function withFlags(
  name: string,
  args: readonly Uint8Array[],
  keys: readonly Uint8Array[],
): readonly (readonly [key: Uint8Array, flags: string[]])[] {
  const { first, others } = accessOf(name, fullNameOf(name, args), args);
  return keys.map((key, at) => [key, (at === 0 ? first : others).split(" ")]);
}
