// The data and the commands of `npm run bench:commands`.

import type { CommandLine } from "../../test/protocols/redis/compare/connection.ts";

/** Of each large collection, and of the keys that are strings. */
export const elementCount = 5_000;
const smallCount = 20;
const bitmapBytes = 128 * 1024;

/** In a line, `#` stands for a number. */
export function lineOf(template: string, number: number): CommandLine {
  return template.replaceAll("#", String(number)).split(" ");
}

function linesOf(template: string, count: number, first = 0): CommandLine[] {
  return Array.from({ length: count }, (_, at) => lineOf(template, first + at));
}

/** Elements come one by one, as applications add them. The other sets have half in common. */
export const filling: readonly CommandLine[] = [
  ...[
    "SET key:# value:#",
    "HSET hash field:# value:#",
    "RPUSH list element:#",
    "SADD set member:#",
    "ZADD zset # member:#",
    "XADD stream 1-# field value:#",
    "PFADD visitors a# b# c# d#",
    "PFADD other-visitors c# d# e# f#",
  ].flatMap((template) => linesOf(template, elementCount)),
  ...["SADD other-set member:#", "ZADD other-zset # member:#"].flatMap((template) =>
    linesOf(template, elementCount, elementCount / 2),
  ),
  ...[
    "HSET small-hash field:# value:#",
    "RPUSH small-list element:#",
    "SADD small-set member:#",
    "ZADD small-zset # member:#",
  ].flatMap((template) => linesOf(template, smallCount)),
  ...linesOf("PFADD few-visitors a#", 500),
  ...Array.from({ length: elementCount }, (_, at) =>
    lineOf(`GEOADD places ${(at % 71) / 100} ${(at % 73) / 100} place:#`, at),
  ),
  ["SETRANGE", "bits", "0", "abcd".repeat(bitmapBytes / 4)],
  ["SETRANGE", "other-bits", "0", "wxyz".repeat(bitmapBytes / 4)],
];

/** Whether it stores a large result. */
export function isStoring(row: string): boolean {
  return row.includes(" target ");
}

export const commandRows: readonly string[] = [
  "GET key:#",
  "MGET key:# key:1 key:2 key:3 key:4 key:5 key:6 key:7 key:8 key:9",
  "EXISTS key:#",
  "TTL key:#",
  "SET key:# value:#",
  "INCR counter",
  "SCAN 0 COUNT 1000",
  "SCAN 0 COUNT 1000 MATCH key:12*",
  "KEYS key:12*",
  "RANDOMKEY",
  "MEMORY USAGE hash",
  "MEMORY USAGE small-hash",
  "COPY hash target REPLACE",
  "DUMP hash",
  "SORT list ALPHA LIMIT 0 10",
  "HGET hash field:#",
  "HSET small-hash field:1 value:#",
  "HGETALL small-hash",
  "HGETALL hash",
  "HKEYS hash",
  "HSCAN hash 0 COUNT 100",
  "HRANDFIELD hash 10",
  "LINDEX list #",
  "LRANGE small-list 0 -1",
  "LRANGE list 0 99",
  "LPOS list element:#",
  "LREM list 0 missing:#",
  "LINSERT list BEFORE missing:# element",
  "SISMEMBER set member:#",
  "SMEMBERS small-set",
  "SMEMBERS set",
  "SRANDMEMBER set 10",
  "SSCAN set 0 COUNT 100",
  "SINTER set other-set",
  "SINTERCARD 2 set other-set",
  "SDIFF set other-set",
  "SUNION set other-set",
  "SINTERSTORE target set other-set",
  "ZSCORE zset member:#",
  "ZRANK zset member:#",
  "ZCOUNT zset 0 #",
  "ZRANGE small-zset 0 -1 WITHSCORES",
  "ZRANGE zset 0 99 WITHSCORES",
  "ZRANGEBYSCORE zset # +inf LIMIT 0 10",
  "ZSCAN zset 0 COUNT 100",
  "ZINTER 2 zset other-zset",
  "ZINTERCARD 2 zset other-zset",
  "ZDIFF 2 zset other-zset",
  "ZUNION 2 zset other-zset",
  "ZINTERSTORE target 2 zset other-zset",
  "ZUNIONSTORE target 2 zset other-zset",
  "ZUNIONSTORE other-zset 2 other-zset small-zset",
  "GEOSEARCH places FROMLONLAT 0.3 0.3 BYRADIUS 5 km ASC",
  "XLEN stream",
  "XRANGE stream - + COUNT 100",
  "GETBIT bits #",
  "BITCOUNT bits",
  "BITOP AND target bits other-bits",
  "PFADD visitors a#",
  "PFADD few-visitors a1",
  "PFCOUNT visitors",
  "PFCOUNT few-visitors",
  "PFCOUNT visitors other-visitors",
  "EVAL return(redis.call('get',KEYS[1])) 1 key:#",
];
