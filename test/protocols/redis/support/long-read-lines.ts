// The data and the commands of large/long-reads.system.test.ts.

export const size = 1_000;
export const numbers = Array.from({ length: size }, (_, at) => at);
export const each = (word: (at: number) => string): string => numbers.map(word).join(" ");
const some = (word: (at: number) => number | string): string =>
  numbers.slice(0, 120).map(word).join(" ");

export const filling = [
  `MSET ${each((at) => `key${at} v${at}`)}`,
  `HSET hash ${each((at) => `f${at} v${at}`)}`,
  `RPUSH list ${each((at) => `e${at}`)}`,
  `SADD set ${each((at) => `m${at}`)}`,
  `ZADD zset ${each((at) => `${at / 4} m${at}`)} inf last`,
  `RPUSH ids ${each((at) => String((at * 7) % 900))}`,
  ...numbers.map((at) => `XADD stream ${at + 1}-0 f v${at} g ${"w".repeat(at % 3)}`),
  "XGROUP CREATE stream group 0",
  "XREADGROUP GROUP group consumer COUNT 150 STREAMS stream >",
  "XREADGROUP GROUP group other COUNT 350 STREAMS stream >",
  "XGROUP CREATECONSUMER stream group lazy",
  `XCLAIM stream group third 0 ${some((at) => 3 * at + 2)} IDLE 500000 JUSTID`,
  `XCLAIM stream group consumer 0 ${some((at) => 4 * at + 1)} IDLE 400000 RETRYCOUNT 70`,
  `HSET ordered ${some((at) => `f${at} v${at} g${at} w${at}`)}`,
  `HSET timed ${each((at) => `f${at} v${at}`)}`,
  ...[3, 7].map((by) => `HEXPIRE timed ${by * 1_000} FIELDS 120 ${some((at) => `f${by * at}`)}`),
];

export const changes = [
  `MSET ${each((at) => `key${2 * at} other`)}`,
  `DEL ${each((at) => `key${3 * at}`)}`,
  `HSET hash ${each((at) => `f${2 * at} other`)}`,
  `HDEL hash ${each((at) => `f${3 * at}`)}`,
  "LPOP list 400",
  "LSET list 500 other",
  "DEL set",
  "ZPOPMAX zset 300",
  "XTRIM stream MAXLEN 100",
  "XGROUP DESTROY stream group",
  "DEL timed ordered",
  "LTRIM ids 100 700",
];

/** These go in steps. */
export const listings = [
  "KEYS key*",
  "HGETALL hash",
  "HKEYS hash",
  "HVALS hash",
  "HGETALL timed",
  "HKEYS timed",
  "HGETALL ordered",
  "LRANGE list 3 -4",
  "SMEMBERS set",
  "ZRANGE zset 0 -1 WITHSCORES",
  "ZRANGE zset +inf 2 BYSCORE REV LIMIT 7 900",
  "XRANGE stream - +",
  "XREVRANGE stream 990 - COUNT 900",
  "XREAD STREAMS stream missing 5 0",
  "XREAD MAXCOUNT 1500 STREAMS stream stream 0 0",
  "XINFO STREAM stream FULL COUNT 0",
  "LPOS ids 800",
  "LPOS ids 800 RANK -1",
  ...["RANK 2", "COUNT 0 MAXLEN 950", "RANK -1 COUNT 0"].map(
    (options) => `LPOS ids 350 ${options}`,
  ),
  "LPOS ids 7 RANK 2",
  "LPOS ids 63 RANK -2",
  "LPOS list missing MAXLEN 701",
];
