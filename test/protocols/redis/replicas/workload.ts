// Every command that the log can have, on collections that are small, large, and longer than what
// is read at once.

import type { SeededRng } from "../../../../src/base/index.ts";
import type { Command } from "../../../../src/protocols/redis/commands/command.ts";
import { loggedCommands } from "../../../../src/protocols/redis/commands/index.ts";
import type { CommandGroup } from "../../../../src/protocols/redis/commands/spec.ts";
import type { CommandLine } from "../compare/connection.ts";
import { families, keyNames, values } from "../compare/families.ts";
import { type Draw, Template, templatesOf } from "../compare/templates.ts";

const fields = "FIELDS 2 <member> <member>";
const ids = "IDS 2 <id> <id>";
const references = "[KEEPREF|DELREF|ACKED]";
const listEnds = "{LEFT|RIGHT} {LEFT|RIGHT}";
const listBatch = "[{COUNT|EXACTLY} {<count>|200} {OBO|BULK}]";
const readBounds = "[MAXCOUNT {<count>|200}] [MAXSIZE {100|9000}]";
/** Of "return(1)". */
const sha1 = "930269f31393d0be681588b6ab08dccee7d6bb67";

/** What is not compared with Redis 7.0. */
const furtherTexts = [
  "{BLPOP|BRPOP} {<list>}+ 0",
  "{BZPOPMIN|BZPOPMAX} {<zset>}+ 0",
  "BLMPOP 0 1 <list> LEFT [COUNT <count>]",
  "BZMPOP 0 1 <zset> MAX [COUNT <count>]",
  "BLMOVE <list> <list> LEFT RIGHT 0",
  "BRPOPLPUSH <list> <list> 0",
  `LMOVEM <list> <list> ${listEnds} ${listBatch}`,
  `BLMOVEM <list> <list> ${listEnds} 0 ${listBatch}`,
  "ZMOVE <zset> <zset> {MIN|MAX|BYSCORE <bound> <bound>} [COUNT {<count>|200}]",
  "BZMOVE <zset> <zset> {MIN|MAX} 0 [COUNT <count>]",
  "ZMOVEMEMBER <zset> <zset> [NX|XX] MEMBERS 2 <member> <member>",
  "{SUNIONCARD|SDIFFCARD} {2 <set> <set>|3 <set> <set> <set>} [LIMIT {<count>|300}]",
  `XREAD ${readBounds} STREAMS <stream> <stream> <id> <id>`,
  `XREADGROUP GROUP <group> <consumer> [CLAIM <idle>] ${readBounds} STREAMS <stream> {>|0}`,
  "DBSIZE",
  "DUMP <key>",
  "RESTORE <key> 0 <value> REPLACE",
  "EVAL <copying> 2 <key> <key>",
  "GEORADIUS_RO <geo> <longitude> <latitude> <distance> KM",
  "GEORADIUSBYMEMBER_RO <geo> <member> <distance> KM",
  `{HEXPIRE|HPEXPIRE} <hash> <seconds> [NX|GT] ${fields}`,
  "HPEXPIRE <hash> <seconds> FIELDS 140 <many>",
  `{HEXPIREAT|HPEXPIREAT} <hash> {1|1800000000|1800000000000} ${fields}`,
  `{HTTL|HPTTL|HEXPIRETIME|HPEXPIRETIME|HPERSIST|HGETDEL} <hash> ${fields}`,
  `HGETEX <hash> [PX <seconds>|PERSIST] ${fields}`,
  "HSETEX <hash> [FNX|FXX] [PX <seconds>|KEEPTTL] FIELDS 1 <member> <value>",
  `SCRIPT {LOAD return(1)|EXISTS ${sha1}|FLUSH}`,
  `{EVALSHA|EVALSHA_RO} ${sha1} 0`,
  "SETBIT <string> {536870912|4294967295} 1",
  "STORESCRIPT <script>",
  "LREMSOME <list> <count> <member> <member> <count>",
  "LINSERTNEAR <list> {BEFORE|AFTER} <member> <value> <member> <count>",
  "DRAFTADD new 0 0.0.0 {a|b} {0|0|1} list {<member> <value>}+",
  "DRAFTSTORE new 0 0.0.0 {a|b} {0|1} l sortstore 0 0 0",
  "DRAFTDROP {a|b}",
  "CLIENTPAUSE",
  // Of a database that no other command uses.
  "REPLICACLAIM owner 32768",
  "REPLICASTEP owner {1|2} 0 <member>",
  "REPLICARELEASE [owner]",
  "REPLICAITEM <member> [value 7 0 0]",
  "POPRESERVE {<list>|<zset>}",
  "POPRETURN <list> <count> {0|1800000000000} {lpush|rpush} <value>",
  "POPRELEASE <list> <count>",
  "XACKSOME <stream> <group> <consumer> <count>",
  "XDELCONSUMERS <stream> <group> <count>",
  "ZREMSOMEBYSCORE <zset> <bound> <bound> <count>",
  "DELEX <string> [{IFEQ|IFNE} <value>|IFDNE 0123456789abcdef]",
  "INCREX <string> [BYINT <count>|BYFLOAT <float>] [UBOUND <count>] [SATURATE] [PX <seconds> [ENX]]",
  "BITOP {DIFF|DIFF1|ANDOR|ONE} <string> {<string>}+",
  "{ZUNIONSTORE|ZINTERSTORE} <zset> 2 <zset> <zset> [WEIGHTS <score> <score>] AGGREGATE COUNT",
  "DELIFEQ <string> <value>",
  "DIGEST <string>",
  "MSETEX 2 <string> <value> <string> <long> [NX|XX] [PX <seconds>]",
  "{ZUNIONSTORE|ZINTERSTORE|ZDIFFSTORE} <zset> 2 {<set> <zset>|<zset> <set>}",
  "OBJECT ENCODING <key>",
  `XADD <stream> ${references} [IDMP p <member>|IDMPAUTO p] [MAXLEN <count>] * <member> <value>`,
  `XDELEX <stream> ${references} ${ids}`,
  `XACKDEL <stream> <group> ${references} ${ids}`,
  `XNACK <stream> <group> {FAIL|SILENT|FATAL} ${ids}`,
  "XCFGSET <stream> {IDMP-DURATION|IDMP-MAXSIZE} <count>",
  "XREADGROUP GROUP <group> <consumer> [COUNT <count>] CLAIM <idle> STREAMS <stream> >",
  "{PUBLISH|SPUBLISH} <member> <value>",
  ...["GET", "DEL", "FORGET", "CLEAR", "TYPE", "TOGGLE", "RESP", "MGET"].map(
    (name) => `JSON.${name} <json> <path>`,
  ),
  ...["STRLEN", "OBJLEN", "OBJKEYS", "ARRLEN", "ARRPOP"].map(
    (name) => `JSON.${name} <json> <path>`,
  ),
  ...["SET", "MSET", "MERGE", "ARRAPPEND", "ARRINDEX", "STRAPPEND"].map(
    (name) => `JSON.${name} <json> <path> <part>`,
  ),
  ...["NUMINCRBY", "NUMMULTBY", "NUMPOWBY"].map((name) => `JSON.${name} <json> <path> {2|0.5}`),
  "JSON.ARRINSERT <json> <path> <count> <part>",
  "JSON.ARRTRIM <json> <path> <count> <count>",
  "JSON.DEBUG MEMORY <json> <path>",
  "BF.RESERVE <bloom> 0.01 <count>",
  ...["ADD", "MADD", "EXISTS", "MEXISTS"].map((name) => `BF.${name} <bloom> <member>`),
  "BF.INSERT <bloom> ITEMS {<member>}+",
  ...["CARD", "INFO", "DEBUG"].map((name) => `BF.${name} <bloom>`),
  "BF.SCANDUMP <bloom> <count>",
  "BF.LOADCHUNK <bloom> 300 <member>",
];

const keyWords: Readonly<Partial<Record<CommandGroup, string>>> = {
  string: "<string>",
  bitmap: "<string>",
  hash: "<hash>",
  list: "<list>",
  set: "<set>",
  sortedset: "<zset>",
  hyperloglog: "<hll>",
  geo: "<geo>",
  stream: "<stream>",
};

/** For a command without a template of its own: keys of its type, and numbers or members. */
function defaultTextOf({ name, arity, group, keyPositions: [first, last] }: Command): string {
  const words = Array.from({ length: Math.abs(arity) - 1 }, (_, at) =>
    first > 0 && at + 1 >= first && (last < 0 || at < last)
      ? (keyWords[group] ?? "<key>")
      : "{<count>|<member>}",
  );
  return [name.toUpperCase(), ...words].join(" ");
}

const written = [...families.flatMap(({ texts }) => texts), ...furtherTexts].flatMap(templatesOf);

export const templates: readonly Template[] = [
  ...written,
  ...[...loggedCommands.values()]
    .filter((command) => !written.some(({ name }) => name === command.name))
    .map((command) => new Template(defaultTextOf(command))),
];

const oneOf =
  (...choices: readonly string[]): Draw =>
  (rng) =>
    choices[rng.below(choices.length)] as string;
const [jsonKeys, bloomKeys] = [
  ["j1", "j2", "j3"],
  ["b1", "b2", "b3"],
] as const;

/** For the types that release 0.2 does not have. */
export const laterValues: Readonly<Record<string, Draw>> = {
  json: oneOf(...jsonKeys),
  bloom: oneOf(...bloomKeys),
  path: oneOf("$", "$..*", "$.m1", ".m2.*", "$.*.list", "$[?(@.name=~'1$'&&@.list[0]>9)].list[0]"),
  part: oneOf("1", '"text"', '{"m1":null,"m2":{"new":[]}}'),
};

const drawn: Readonly<Record<string, Draw>> = {
  ...values,
  ...laterValues,
  member: (rng) => (rng.below(2) === 0 ? `m${rng.below(600)}` : (values["member"] as Draw)(rng)),
  copying: () => "return redis.call('restore', KEYS[1], 0, redis.call('dump', KEYS[2]), 'replace')",
};

/** With as many arguments as the log takes. */
export function drawLine(template: Template, rng: SeededRng, words = drawn): CommandLine {
  const { arity } = loggedCommands.get(template.name) as { readonly arity: number };
  for (;;) {
    const line = template.draw(rng, words);
    if (arity < 0 ? line.length >= -arity : line.length === arity) {
      return line;
    }
  }
}

/** It goes on after any error that it can catch. */
const caller = `local at, replies = 1, {}
  while ARGV[at] do
    local last = at + ARGV[at]
    local isDone, reply = pcall(redis.pcall, unpack(ARGV, at + 1, last))
    replies[#replies + 1], at = isDone and reply, last + 1
  end
  return replies`;

export function inScript(lines: readonly CommandLine[]): CommandLine {
  return ["EVAL", caller, "0", ...lines.flatMap((line) => [String(line.length), ...line])];
}

/** By the letter of a key: how it gets its element `i`, which has a `name`. */
const additions: Readonly<Record<string, string>> = {
  s: "'append', key, name:rep(4)",
  h: "'hset', key, name, i",
  l: "'rpush', key, i % 3 == 0 and i % 4 or name",
  u: "'sadd', key, name",
  z: "'zadd', key, i % 5, name",
  p: "'pfadd', key, i, -i, 'a' .. i, 'b' .. i",
  g: "'geoadd', key, 13 + i / 200, 38 - i / 900, name",
  j: "'json.merge', key, '$', ('{%q:{%q:[%d],%q:%q}}'):format(name, 'list', i, 'name', name)",
  b: "'bf.add', key, name",
  x: "'xadd', key, math.ceil(i / 100) .. '-*', name, i",
};
/** By its number. */
const sizes = [20, 256, 600];
const delivery = `redis.call('xgroup', 'create', key, 'g', 0)
  redis.call('xreadgroup', 'group', 'g', 'alice', 'count', size / 2, 'streams', key, '>')`;

/** Makes the keys anew that a line names. */
export function fillingsOf(line: CommandLine): CommandLine[] {
  return [...keyNames, ...jsonKeys, ...bloomKeys]
    .filter((key) => line.includes(key))
    .map((key) => {
      const script = `local key, size = KEYS[1], ARGV[1] + 0 redis.call('del', key)
        for i = 1, size do
          local name = ('m' .. i):rep(i % 7 == 0 and 9 or 1)
          redis.call(${additions[key.charAt(0)]})
        end
        ${key.startsWith("x") ? delivery : ""}`;
      return ["EVAL", script, "1", key, String(sizes[Number(key.charAt(1)) - 1])];
    });
}
