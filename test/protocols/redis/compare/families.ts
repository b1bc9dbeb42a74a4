// The command families that are compared, and the values of their placeholders.

import type { Draw } from "./templates.ts";

function oneOf(...texts: readonly string[]): Draw {
  return (rng) => texts[rng.below(texts.length)] as string;
}

/** How to read the whole of a key whose name begins so. */
export const readers: Readonly<Record<string, string>> = {
  s: "GET KEY",
  h: "HGETALL KEY",
  l: "LRANGE KEY 0 -1",
  u: "SMEMBERS KEY",
  z: "ZRANGE KEY 0 -1 WITHSCORES",
  p: "PFCOUNT KEY",
  g: "ZRANGE KEY 0 -1 WITHSCORES",
  x: "XINFO STREAM KEY FULL",
};
const prefixes = Object.keys(readers);
export const keyNames = prefixes.flatMap((prefix) => [1, 2, 3].map((n) => `${prefix}${n}`));

/** Names tell what the key mostly is; now and then it is something else. */
function keyOf(prefix: string): Draw {
  return (rng) => {
    const actual = rng.below(25) === 0 ? prefixes[rng.below(prefixes.length)] : prefix;
    return `${actual}${1 + rng.below(3)}`;
  };
}

function mostly(usual: Draw, rare: Draw): Draw {
  return (rng) => (rng.below(10) === 0 ? rare : usual)(rng);
}

const oddFloat = oneOf("1e400", "1e-400", "0e-400", "0x10", "0x.8p2", "0x", " 1", "1 ", "1.", "");

const keyOfAll = oneOf(...keyNames);

const words = [
  "a",
  "b",
  "c",
  "d",
  "e",
  "1",
  "2",
  "3",
  "10",
  "-7",
  "3.5",
  "",
  "abc",
  "ABC",
  "\xff\0b",
];
const long = "x".repeat(70);

/** Of a key that is mostly a string. */
const scripts = [
  "return {KEYS[1], ARGV[1], #KEYS, #ARGV}",
  "return redis.call('GET', KEYS[1])",
  "return redis.pcall('INCRBY', KEYS[1], ARGV[1])",
  "redis.call('SET', KEYS[1], ARGV[1]) return redis.call('APPEND', KEYS[1], 'z')",
  "return {redis.call('TYPE', KEYS[1]), redis.call('EXISTS', KEYS[1]) == 1, 1.9}",
  "local n = tonumber(ARGV[1]) return n and n < 1e15 and cjson.encode({n, {a = n}}) or nil",
  "redis.setresp(3) return redis.call('GET', KEYS[1])",
  "return #redis.sha1hex(ARGV[1]) + no",
  "#!lua flags=no-writes\nreturn redis.call('SET', KEYS[1], 1)",
  "#!lua\nreturn redis.status_reply('FINE')",
  "#!lua flags=x\nreturn 1",
  "return redis.error_reply('MY error')",
  "error('no')",
  "return return",
];

const getter = "redis.register_function('get', function(k) return redis.call('GET', k[1]) end)";
const setter =
  "redis.register_function('set', function(k, a) return redis.call('SET', k[1], a[1]) end)";
const libraries = [
  `#!lua name=one\n${getter}`,
  `#!lua name=two\n${setter}`,
  `#!lua name=two\n${getter} ${setter}`,
  "#!lua name=three\nredis.register_function{function_name='add', flags={'no-writes'}, " +
    "description='d', callback=function(k, a) return redis.call('INCRBY', k[1], a[1]) end}",
  "#!lua name=four\nlocal function count(list) return #list end\n" +
    "redis.register_function('many', function(k, a) return {count(k), count(a), k, a} end)\n" +
    "redis.register_function('fail', function() return missing end)",
  "#!lua name=five\nreturn math.random()",
  "#!lua name=a-b\nreturn",
  "#!lua\nreturn",
  "return",
];

export const values: Readonly<Record<string, Draw>> = {
  string: keyOf("s"),
  hash: keyOf("h"),
  list: keyOf("l"),
  set: keyOf("u"),
  zset: keyOf("z"),
  hll: keyOf("p"),
  geo: keyOf("g"),
  stream: keyOf("x"),
  key: keyOfAll,
  value: oneOf(...words, ...words, long, "foobar", "12345678901234567890", "1e3", " 1"),
  member: oneOf(...words, ...words, long),
  many: (rng) => {
    const first = rng.below(200);
    return Array.from({ length: 140 }, (_, index) => `m${first + index}`);
  },
  pairs: (rng) => {
    const first = rng.below(200);
    return Array.from({ length: 140 }, (_, index) => [`m${first + index}`, String(index)]).flat();
  },
  int: oneOf("0", "1", "2", "3", "5", "-1", "-2", "-10", "100", "9223372036854775807", "x", "1.5"),
  count: oneOf("0", "1", "2", "3", "10", "200", "-1", "-3"),
  index: oneOf("0", "1", "2", "3", "5", "7", "130", "-1", "-2", "-4", "-150"),
  long: (rng) => "long ".repeat(800 + rng.below(900)),
  bit: oneOf("0", "1", "0", "1", "2"),
  offset: oneOf(
    "0",
    "1",
    "7",
    "8",
    "15",
    "23",
    "64",
    "100",
    "1000",
    "-1",
    "#1",
    "#3",
    "4294967296",
  ),
  width: oneOf("u1", "u4", "u8", "i5", "i8", "u16", "i16", "u32", "i32", "i64", "u63", "u64", "i0"),
  scored: (rng) => {
    const first = rng.below(200);
    return Array.from({ length: 140 }, (_, at) => [String(at % 50), `m${first + at}`]).flat();
  },
  score: mostly(
    oneOf("0", "1", "2", "3", "-1", "1.5", "0.1", "1e10", "inf", "-inf", "nan", "x", "1e-5"),
    oddFloat,
  ),
  bound: mostly(oneOf("0", "1", "(1", "2", "(2", "3", "-inf", "+inf", "(1.5", "(", "x"), oddFloat),
  lex: oneOf("-", "+", "[a", "(a", "[b", "(c", "[1", "[m20", "(m7", "x"),
  longitude: oneOf("13.361389", "15.087269", "-122.27", "0", "179.9", "-180", "0.5", "200", "x"),
  latitude: oneOf("38.115556", "37.502669", "0", "85", "-85", "-0.5", "90"),
  distance: oneOf("0", "1", "100", "500", "5000", "30000", "-1"),
  float: oneOf("0.5", "1.5", "-2", "3", "1e2", "-0.25", "inf", "nan", "x"),
  // Also taken as milliseconds, and far enough from each other to tell them apart.
  seconds: oneOf("20000", "50000", "90000", "1000000", "0", "-1", "9223372036854775807", "x"),
  glob: oneOf("*", "s*", "?1", "[a-m]*", "[^s]?", "*2", "l1", "\\s1", "**1*", "x", "[", "s[1-2"),
  type: oneOf("string", "hash", "list", "set", "zset", "stream", "nothing"),
  id: oneOf(...["1", "2", "3", "4", "5", "6", "7"].map((time) => `${time}-1`), "0", "3", "x", "1-"),
  "new-id": oneOf("1-*", "2-1", "3-*", "4", "5-*", "6-*", "7-*", "7-5", "0-0", "0-*", "-", "x"),
  "id-bound": oneOf("-", "+", "-", "+", "(2-1", "3-1", "(4", "5", "(-", "(0-0", "x"),
  group: oneOf("g", "g", "h", "none"),
  consumer: oneOf("alice", "bob", "carol"),
  script: oneOf(...scripts),
  library: oneOf(...libraries),
  function: oneOf("get", "SET", "add", "many", "fail", "none"),
  idle: oneOf("0", "0", "0", "100000", "300000", "-1", "x"),
};

export interface Family {
  /** Of the keys that these commands are for. */
  readonly prefix: string;
  readonly texts: readonly string[];
}

/** The first one suits keys of all types. */
export const families: readonly Family[] = [
  {
    prefix: "",
    texts: [
      "DEL {<key>}+",
      "UNLINK <key>",
      "EXISTS {<key>}+",
      "TOUCH {<key>}+",
      "TYPE <key>",
      "{EXPIRE|PEXPIRE} <key> <seconds> [NX|XX|ab]",
      "EXPIRE <key> <seconds> {NX|XX|GT|LT}+",
      // Only absolute times are the same on both.
      "EXPIREAT <key> {1|100000000000|200000000000|x} [NX|XX|GT|LT|NX LT|GT XX|GT LT]",
      "PEXPIREAT <key> {1|100000000000000|300000000000000} [GT|LT]",
      "TTL <key>",
      "PTTL <key>",
      "EXPIRETIME <key>",
      "PEXPIRETIME <key>",
      "PERSIST <key>",
      "RENAME <key> <key>",
      "RENAMENX <key> <key>",
      "COPY <key> <key> [REPLACE] [DB {0|1|99}]",
      "COPY <key> <key> {REPLACE|DB {0|1}}+",
      "MOVE <key> {0|1|2|x}",
      "SWAPDB {0|1|x} {1|2|x|99}",
      "KEYS <glob>",
      "SCAN 0 COUNT 1000 [MATCH <glob>] [TYPE <type>]",
      "SCAN 0 {COUNT 1000|MATCH <glob>|TYPE <type>}+ COUNT 1000",
      // Redis may answer with a key that has expired.
      "RANDOMKEY",
      "{FLUSHDB|FLUSHALL} [ASYNC|SYNC|x]",
      "OBJECT {REFCOUNT|IDLETIME|FREQ|x} <key>",
    ],
  },
  {
    prefix: "s",
    texts: [
      "SET <string> <value> [NX|XX] [GET] [EX <seconds>|PX <seconds>|KEEPTTL]",
      "SET <string> <value> {NX|XX|GET|EX <seconds>|PX <seconds>|KEEPTTL}+",
      "SET <string> <value>",
      "GET <string>",
      "GETSET <string> <value>",
      "GETDEL <string>",
      "GETEX <string> [EX <seconds>|PERSIST|PXAT 100000000000000]",
      "GETEX <string> {EX <seconds>|PX <seconds>|PERSIST}+",
      "SETNX <string> <value>",
      "{SETEX|PSETEX} <string> <seconds> <value>",
      "STRLEN <string>",
      "APPEND <string> <value>",
      "{GETRANGE|SUBSTR} <string> <index> <index>",
      "SETRANGE <string> <index> <value>",
      "MGET {<key>}+",
      "MSET {<string> <value>}+",
      "MSETNX {<string> <value>}+",
      "{INCR|DECR} <string>",
      "{INCRBY|DECRBY} <string> <int>",
      "INCRBYFLOAT <string> <float>",
      "LCS <string> <string> [LEN|IDX] [MINMATCHLEN <count>] [WITHMATCHLEN]",
      "LCS <string> <string> {LEN|IDX|MINMATCHLEN <count>|WITHMATCHLEN}+",
    ],
  },
  {
    prefix: "s",
    texts: [
      "SET <string> <value>",
      "SETBIT <string> <offset> <bit>",
      "GETBIT <string> <offset>",
      "BITCOUNT <string> [<index> <index> [BYTE|BIT|x]]",
      "BITPOS <string> <bit> [<index> [<index> [BYTE|BIT]]]",
      "BITOP {AND|OR|XOR|NOT|x} <string> {<string>}+",
      "BITOP NOT <string> <string>",
      "BITFIELD <string> {GET <width> <offset>|SET <width> <offset> <int>|" +
        "INCRBY <width> <offset> <int>|OVERFLOW {WRAP|SAT|FAIL|x}}+",
      "BITFIELD_RO <string> {GET <width> <offset>}+",
      "GET <string>",
      // Long strings lie in pieces.
      "SETRANGE <string> {4000|9000|20000} {<value>|<long>}",
      "SETBIT <string> {65535|65536|100000} <bit>",
      "BITFIELD <string> {SET|INCRBY} <width> {65530|81917} <int>",
      "APPEND <string> {<value>|<long>}",
      "GETRANGE <string> {<index>|8190|-2050} {<index>|8194|12000}",
      "BITPOS <string> <bit> {<index>|8000|-3000}",
      "STRLEN <string>",
      "{RENAME|COPY} <string> <string>",
    ],
  },
  {
    prefix: "s",
    texts: [
      "SET <string> <value>",
      "{EVAL|EVAL|EVAL_RO} <script> {1 <string>|1 <string>|<count> <string>} [{<value>}+]",
      "FUNCTION LOAD [REPLACE|x] <library>",
      "FUNCTION LOAD REPLACE <library>",
      "FUNCTION {DELETE {one|two|three}|STATS|FLUSH [SYNC|x]|KILL|DUMP x|x}",
      "FUNCTION LIST [WITHCODE] [LIBRARYNAME {one|t*|T*|x}]",
      "{FCALL|FCALL|FCALL_RO} <function> {1 <string>|1 <string>|<count> <string>} [{<value>}+]",
    ],
  },
  {
    prefix: "p",
    texts: [
      "PFADD <hll> [{<member>}+]",
      "PFADD <hll> <many>",
      "PFCOUNT {<hll>}+",
      "PFMERGE {<hll>}+",
      "STRLEN <hll>",
    ],
  },
  {
    prefix: "h",
    texts: [
      "{HSET|HMSET} <hash> {<member> <value>}+",
      "HSET <hash> {<member> <int>}+",
      "HSET <hash> <pairs>",
      "HSETNX <hash> <member> <value>",
      "{HGET|HEXISTS|HSTRLEN} <hash> <member>",
      "HMGET <hash> {<member>}+",
      "{HGETALL|HKEYS|HVALS|HLEN} <hash>",
      "HDEL <hash> {<member>}+",
      "HDEL <hash> <many>",
      "HINCRBY <hash> <member> <int>",
      "HINCRBYFLOAT <hash> <member> <float>",
      "HRANDFIELD <hash> [{<count>|x} [WITHVALUES|x]]",
      "HSCAN <hash> {0|x} [MATCH <glob>] COUNT {1000|1000|0|x}",
    ],
  },
  {
    prefix: "l",
    texts: [
      "{LPUSH|RPUSH|LPUSHX|RPUSHX} <list> {<member>}+",
      "{LPUSH|RPUSH} <list> <many>",
      "{LPOP|RPOP} <list> [<count>]",
      "LLEN <list>",
      "LINDEX <list> {<index>|x}",
      "LRANGE <list> <index> <index>",
      "LSET <list> <index> <member>",
      "LTRIM <list> <index> <index>",
      "LREM <list> <count> <member>",
      "LINSERT <list> {BEFORE|AFTER|x} <member> <member>",
      "LPOS <list> <member> [RANK <int>] [COUNT <count>] [MAXLEN <count>]",
      "LPOS <list> <member> {RANK <int>|COUNT <count>|MAXLEN <count>}+",
      "RPOPLPUSH <list> <list>",
      "LMOVE <list> <list> {LEFT|RIGHT} {LEFT|RIGHT|x}",
      "LMPOP {1 <list>|2 <list> <list>|<count> <list>} {LEFT|RIGHT|x} [COUNT <count>]",
      "LMPOP 1 <list> LEFT {COUNT <count>}+",
    ],
  },
  {
    prefix: "u",
    texts: [
      "{SADD|SREM|SMISMEMBER} <set> {<member>}+",
      "{SADD|SADD|SREM} <set> <many>",
      "SISMEMBER <set> <member>",
      "{SCARD|SMEMBERS} <set>",
      "SMOVE <set> <set> <member>",
      "{SINTER|SUNION|SDIFF} {<set>}+",
      "{SINTERSTORE|SUNIONSTORE|SDIFFSTORE} <set> {<set>}+",
      "SINTERCARD {1 <set>|2 <set> <set>|<count> <set>} [LIMIT <count>]",
      "SINTERCARD 1 <set> {LIMIT <count>}+",
      "SRANDMEMBER <set> [<count>]",
      "SPOP <set> [<count>]",
      "SSCAN <set> {0|x} [MATCH <glob>] COUNT {1000|1000|0|x}",
    ],
  },
  {
    prefix: "z",
    texts: [
      "ZADD <zset> [NX|XX|GT|LT|NX GT] [CH] {<score> <member>}+",
      "ZADD <zset> {NX|XX|GT|LT|CH|INCR}+ <score> <member>",
      "ZADD <zset> {<score> <member>}+",
      "ZADD <zset> [NX|XX|GT|LT] [CH] INCR <score> <member>",
      "ZADD <zset> <scored>",
      "ZINCRBY <zset> <score> <member>",
      "{ZREM|ZMSCORE} <zset> {<member>}+",
      "ZREM <zset> <many>",
      "ZCARD <zset>",
      "{ZSCORE|ZRANK|ZREVRANK} <zset> <member>",
      "ZRANGE <zset> <index> <index> [REV] [WITHSCORES]",
      "ZRANGE <zset> <bound> <bound> BYSCORE [REV] [LIMIT <index> <count>] [WITHSCORES]",
      "ZRANGE <zset> <bound> <bound> {BYSCORE|REV|LIMIT <index> <count>|WITHSCORES}+",
      "ZRANGEBYSCORE <zset> <bound> <bound> {WITHSCORES|LIMIT <index> <count>}+",
      "ZREVRANGE <zset> <index> <index> [WITHSCORES]",
      "{ZRANGEBYSCORE|ZREVRANGEBYSCORE} <zset> <bound> <bound> [WITHSCORES] [LIMIT <index> <count>]",
      "{ZCOUNT|ZREMRANGEBYSCORE} <zset> <bound> <bound>",
      "ZREMRANGEBYRANK <zset> <index> <index>",
      "{ZPOPMIN|ZPOPMAX} <zset> [<count>]",
      "ZMPOP {1 <zset>|2 <zset> <zset>|<count> <zset>} {MIN|MAX|x} [COUNT <count>]",
      "ZRANGESTORE <zset> <zset> {<index> <index>|<bound> <bound> BYSCORE} [REV]",
      "{ZUNION|ZINTER} 2 <zset> <zset> [WEIGHTS <score> <score>] [AGGREGATE {SUM|MIN|MAX}] [WITHSCORES]",
      "ZUNION 2 <zset> <zset> {WEIGHTS <score> <score>|AGGREGATE {SUM|MIN|MAX}|WITHSCORES}+",
      "ZDIFF {1 <zset>|2 <zset> <zset>|0 <zset>} [WITHSCORES]",
      "{ZUNIONSTORE|ZINTERSTORE} <zset> 2 <zset> <zset> [WEIGHTS <score> <score>] [AGGREGATE {SUM|MIN|MAX}]",
      "ZDIFFSTORE <zset> 2 <zset> <zset>",
      "ZINTERCARD 2 <zset> <zset> [LIMIT <count>]",
      "ZRANDMEMBER <zset> [<count> [WITHSCORES]]",
      "ZSCAN <zset> {0|x} [MATCH <glob>] COUNT {1000|1000|0|x}",
    ],
  },
  {
    // Names have an order only among members of the same score.
    prefix: "z",
    texts: [
      "ZADD same {0 <member>}+",
      "ZADD same 0 m20 0 m21 0 m3 0 n",
      "ZRANGE same <lex> <lex> BYLEX [REV] [LIMIT <index> <count>]",
      "{ZRANGEBYLEX|ZREVRANGEBYLEX} same <lex> <lex> [LIMIT <index> <count>]",
      "{ZLEXCOUNT|ZREMRANGEBYLEX} same <lex> <lex>",
      "ZRANGESTORE <zset> same <lex> <lex> BYLEX [REV]",
    ],
  },
  {
    prefix: "g",
    texts: [
      "GEOADD <geo> [NX|XX] [CH] {<longitude> <latitude> <member>}+",
      "GEOADD <geo> {<longitude> <latitude> <member>}+",
      "{GEOPOS|GEOHASH} <geo> {<member>}+",
      "GEODIST <geo> <member> <member> [M|KM|FT|MI|x]",
      "GEOADD <geo> {NX|XX|CH}+ <longitude> <latitude> <member>",
      "GEOSEARCH <geo> FROMMEMBER <member> BYRADIUS <distance> KM ASC {ASC|WITHCOORD|WITHDIST|COUNT <count>}+",
      "GEOSEARCH <geo> {FROMMEMBER <member>|FROMLONLAT <longitude> <latitude>} " +
        "{BYRADIUS <distance> {M|KM|MI}|BYBOX <distance> <distance> {KM|FT}} {ASC|DESC} " +
        "[COUNT <count> [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH]",
      "GEOSEARCHSTORE <geo> <geo> FROMLONLAT <longitude> <latitude> " +
        "BYRADIUS <distance> KM [STOREDIST]",
      "GEORADIUS <geo> <longitude> <latitude> <distance> KM ASC " +
        "[WITHCOORD] [WITHDIST] [COUNT <count>]",
      "GEORADIUSBYMEMBER <geo> <member> <distance> KM ASC [WITHDIST] [STORE <geo>]",
      "ZRANGE <geo> 0 -1",
      "ZREM <geo> <member>",
    ],
  },
  {
    prefix: "l",
    texts: [
      "RPUSH <list> {<int>}+",
      "RPUSH <list> {<member>}+",
      "SADD <set> {<int>}+",
      "MSET w_1 3 w_2 1 w_3 2 w_a 7 w_b 5",
      "HSET o_1 f 3 g x",
      "{SORT|SORT_RO} {<list>|<set>} [LIMIT <index> <count>] [DESC|ASC]",
      "SORT <list> {LIMIT <index> <count>|DESC|ASC}+",
      "SORT <list> BY nosort [GET {#|w_*|o_*->g}] [DESC]",
      // Under ALPHA equal weights have no order.
      "SORT <list> [BY {w_*|o_*->f}] [GET {#|w_*|o_*->g}] [DESC] [STORE <list>]",
      "SORT {<list>|<set>} ALPHA [GET {#|w_*|o_*->g}] [DESC] [STORE <list>]",
    ],
  },
  {
    prefix: "x",
    texts: [
      "XADD <stream> [NOMKSTREAM] [{MAXLEN|MINID} [=] <count>] <new-id> {<member> <value>}+",
      "XADD <stream> <new-id> <member> <value>",
      "XADD <stream> {NOMKSTREAM|MAXLEN <count>|MINID <count>|LIMIT <count>}+ <new-id> <member> <value>",
      "XTRIM <stream> {MAXLEN <count>|MINID <count>|LIMIT <count>}+",
      "XRANGE <stream> - + {COUNT <count>}+",
      "XREAD {COUNT <count>}+ STREAMS <stream> <id>",
      "XADD <stream> 6-* <pairs>",
      "XADD <stream> [MAXLEN ~ <count>] [LIMIT <count>] <new-id> <member> <value>",
      "XTRIM <stream> {MAXLEN|MINID} [=|~] <count> [LIMIT <count>]",
      "{XRANGE|XREVRANGE} <stream> <id-bound> <id-bound> [COUNT <count>]",
      "XLEN <stream>",
      "XDEL <stream> {<id>}+",
      // Redis 7.2 refuses ids below deleted ones, too.
      "XSETID <stream> {7-9|7-3|9|x} [ENTRIESADDED <count>] [MAXDELETEDID <id>]",
      "XREAD [COUNT <count>] STREAMS {<stream> <id>|<stream> <stream> <id> <id>|<stream> $}",
      "XINFO {STREAM|GROUPS} <stream>",
    ],
  },
  {
    prefix: "x",
    texts: [
      "XADD <stream> <new-id> <member> <value>",
      "XADD <stream> {5-*|6-*|7-*} <member> <value>",
      "XDEL <stream> {<id>}+",
      "XTRIM <stream> MAXLEN <count>",
      "XGROUP CREATE <stream> <group> {<id>|$|0} [MKSTREAM] [ENTRIESREAD <count>]",
      "XGROUP CREATE <stream> <group> 0 MKSTREAM",
      "XGROUP CREATE <stream> <group> 0 {ENTRIESREAD <count> MKSTREAM|MKSTREAM ENTRIESREAD <count>}",
      "XREADGROUP GROUP <group> <consumer> {COUNT <count>|NOACK}+ STREAMS <stream> {>|<id>}",
      "XAUTOCLAIM <stream> <group> <consumer> <idle> <id-bound> {COUNT <count>|JUSTID}+",
      "XGROUP SETID <stream> <group> {<id>|$|-|+} [ENTRIESREAD <count>]",
      "XGROUP {DESTROY <stream> <group>|{CREATECONSUMER|DELCONSUMER} <stream> <group> <consumer>}",
      "XREADGROUP GROUP <group> <consumer> [COUNT <count>] [NOACK] STREAMS <stream> {>|>|<id>}",
      "XREADGROUP GROUP <group> <consumer> STREAMS <stream> <stream> {>|<id>} >",
      "XACK <stream> <group> {<id>}+",
      "XPENDING <stream> <group> [[IDLE <idle>] <id-bound> <id-bound> <count> [<consumer>]]",
      "XCLAIM <stream> <group> <consumer> <idle> {<id>}+ [IDLE 200000] [RETRYCOUNT <count>] [FORCE] [JUSTID] [LASTID <id>]",
      "XAUTOCLAIM <stream> <group> <consumer> <idle> <id-bound> [COUNT <count>] [JUSTID]",
      "XINFO {CONSUMERS <stream> <group>|GROUPS <stream>|STREAM <stream> FULL COUNT <count>}",
    ],
  },
];
