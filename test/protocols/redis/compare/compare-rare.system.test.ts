// Compares with redis-server the commands and scripts that random generation rarely produces.

import { expect, it } from "vitest";
import { SeededRng } from "../../../../src/base/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { type CommandLine, Connection } from "./connection.ts";
import { isRedisInstalled, RedisServer } from "./redis-server.ts";
import { FrontEndWorld } from "../support/front-end-world.ts";

const isInstalled = isRedisInstalled();

function rowsOf(text: string): string[] {
  return text.trim().split(/\n\s*/);
}

/** A semicolon ends a command too. */
function commandsOf(text: string): CommandLine[] {
  return rowsOf(text.replaceAll(";", "\n")).map((row) => row.split(" "));
}

function scriptsOf(text: string, start = "return"): CommandLine[] {
  return rowsOf(text).map((row) => ["EVAL", `${start} ${row}`, "0"]);
}

/** Each of `lines` in both versions of the protocol. */
async function compare(lines: readonly CommandLine[]): Promise<void> {
  await using server = await RedisServer.start();
  await using world = await FrontEndWorld.open();
  using connection = await Connection.open(world.port);
  for (const version of ["2", "3"]) {
    const answersOf = async (peer: Pick<Connection, "run">) => {
      await peer.run([["HELLO", version], ["FLUSHALL"]]);
      const { answers } = await peer.run(lines);
      return lines.map((line, at) => `${line.join(" ")} -> ${JSON.stringify(answers[at])}`);
    };
    expect(await answersOf(connection), `version ${version}`).toEqual(await answersOf(server));
  }
}

it.skipIf(!isInstalled)("gives scripts the types of RESP3, and takes maps and sets from them", () =>
  compare([
    ...commandsOf("ZADD z 1.5 a 2 b 3 c 4 d inf e; SADD s a; HSET h f v; XADD x 1-1 f v"),
    ...scriptsOf(`
      {map = {}}
      {set = {}}
      {set = {a = false}}
      {set = {'a', 'b'}}
      {map = {[1.5] = {map = {a = {set = {b = true}}}}}}
      {map = {[{1, 2}] = {double = 1.5}}}
      {map = {a = {err = 'ERR a'}}}
      {map = {a = 1}, set = {b = 1}}
      {map = 1, 'a'}`),
    ...scriptsOf(
      `
      {map = {[true] = false}}
      redis.call('zscore', 'z', 'a').double * 2
      redis.call('zmscore', 'z', 'e', 'none', 'a')
      redis.call('zrange', 'z', 0, -1, 'withscores')
      redis.call('zunion', 1, 'z', 'withscores')
      redis.call('zpopmin', 'z')
      redis.call('zpopmin', 'z', 2)
      redis.call('zmpop', 1, 'z', 'min')
      redis.call('smembers', 's').set.a
      redis.call('smembers', 'none')
      redis.call('spop', 's', 2)
      redis.call('hrandfield', 'h', 1, 'withvalues')
      redis.call('hgetall', 'h')
      redis.call('xread', 'streams', 'x', 0)`,
      "redis.setresp(3) return",
    ),
  ]),
);

it.skipIf(!isInstalled)(
  "has the optional items of patterns, and the errors of Lua's libraries",
  () =>
    compare(
      scriptsOf(String.raw`
      {string.find('color', 'colou?r')}
      {string.match('ab', 'a?ab')}
      {string.gsub('abc', 'b?', '-')}
      {string.match('-12', '^(-?)(%d?)(%d?)(%d?)$')}
      string.find('a', '%fa')
      string.find('a', '%1')
      string.find('aa', '(a%1)')
      string.find('a', '%b(')
      #{string.find('a', string.rep('()', 32))}
      string.find('a', string.rep('()', 33))
      string.match('a', 'a)')
      cmsgpack.unpack('\193')
      cjson.decode('[1 2]')
      cjson.decode('[1 true]')
      cjson.decode('{1:2}')
      cjson.decode('{"a":1 "b":2}')
      cjson.encode({[true] = 1})
      struct.pack('!3i', 1)
      struct.pack('i33', 1)
      redis.call('echo')
      redis.call('select', 'a')
      redis.call('select', 16)`),
    ),
);

it.skipIf(!isInstalled)(
  "refuses wrong headers of scripts and libraries, and wrong functions",
  () => {
    const load = (text: string): CommandLine => ["FUNCTION", "LOAD", text];
    const registrations = rowsOf(`
    {function_name = {}, callback = type}
    {function_name = 'a', callback = type, description = {}}
    {function_name = 'a', callback = 1}
    {function_name = 'a', callback = type, flags = 1}
    {function_name = 'a', callback = type, flags = {'a'}}
    {function_name = 'a', callback = type, flags = {{}}}
    {function_name = 'a', callback = type, other = 1}
    {function_name = 'a'}
    {callback = type}
    ({}, type)`);
    const start = "#!lua name=a\nlocal function type() end redis.register_function";
    return compare([
      ...["#!lua", '#!lua "a\n', "#!js\n", "#!lua a=1\n"].map((text) => ["EVAL", text, "0"]),
      ...["#!lua name=a b=1\n", "#!lua name=a name=b\n", "#!js name=a\n"].map(load),
      ...registrations.map((text) => load(start + text)),
      ...commandsOf(`
      FUNCTION LIST LIBRARYNAME; FUNCTION RESTORE a b; FUNCTION RESTORE a b c; SCRIPT FLUSH a`),
    ]);
  },
);

it.skipIf(!isInstalled)("takes and refuses rare arguments of commands on data", () =>
  compare([
    ...commandsOf(`
      SET text hello; BITFIELD text a; BITCOUNT text -10 -20; DECRBY n -9223372036854775808
      GETEX text PXAT 1; EXISTS text; SCAN 0 a 1
      RESTORE a -1 a; RESTORE a 0 a IDLETIME -1; RESTORE a 0 a FREQ 256; RESTORE a 0 a FREQ
      SADD s a; SPOP s 1 2; SRANDMEMBER s 1 2
      ZADD z 1 a; ZRANGE z - + BYLEX WITHSCORES; ZRANDMEMBER z 1 a
      geosearch z BYRADIUS 1 km ASC WITHDIST; geosearch z FROMMEMBER a ASC WITHDIST WITHHASH
      XADD x 1-1 f v; OBJECT ENCODING x; XTRIM x LIMIT 0; XSETID x 5-0 MAXDELETEDID 6-0
      XREAD STREAMS x >; XREADGROUP COUNT 1 NOACK NOACK STREAMS x >
      XGROUP CREATE x g 0; XREADGROUP GROUP g a STREAMS x >
      XCLAIM x g b 0 1-1 TIME -5 JUSTID; XCLAIM x g a 100000 1-1 JUSTID`),
    ["RPUSH", "spaced", "  2", "1", " 0.5"],
    ["SORT", "spaced"],
    ["SET", "damaged", `HYLL\x01${"\0".repeat(10)}\x80\x7f\xf0`],
    ["PFCOUNT", "damaged"],
  ]),
);

it.skipIf(!isInstalled)("takes and refuses rare arguments of commands on the connection", () =>
  compare(
    commandsOf(`
      EXEC; WAIT 0 -1; CLIENT PAUSE -1; CLIENT PAUSE 0 a; CLIENT LIST TYPE a
      CLIENT KILL ID 0; CLIENT KILL ID 1 SKIPME; CLIENT KILL SKIPME a; CLIENT KILL TYPE a
      COMMAND LIST FILTERBY MODULE a; COMMAND LIST FILTERBY ACLCAT a; COMMAND LIST FILTERBY a b
      CLIENT TRACKING ON OPTIN OPTOUT; CLIENT TRACKING ON OPTIN BCAST
      CLIENT TRACKING ON OPTIN; CLIENT CACHING a; CLIENT TRACKING OFF`),
  ),
);

it.skipIf(!isInstalled)("lists the commands of a category", async () => {
  await using server = await RedisServer.start();
  await using world = await FrontEndWorld.open();
  using connection = await Connection.open(world.port);
  const namesAt = async (peer: Pick<Connection, "run">) => {
    const { answers } = await peer.run(commandsOf("COMMAND LIST FILTERBY ACLCAT Geo"));
    return answers.flat().map(String).sort();
  };
  expect(await namesAt(connection)).toEqual(await namesAt(server));
});

it.skipIf(!isInstalled)("finds ranges of names among members whose scores differ", () => {
  const rng = new SeededRng(chosenSeed());
  const name = () => rng.below(100).toString(6);
  const bound = () => ["-", "+"][rng.below(8)] ?? `${"[("[rng.below(2)]}${name()}`;
  const ranges = ["ZRANGEBYLEX", "ZREVRANGEBYLEX", "ZLEXCOUNT"];
  const round = (size: number): CommandLine[] => [
    ["DEL", "z"],
    ["ZADD", "z", ...Array.from({ length: size }, () => [String(rng.below(3)), name()]).flat()],
    ...[...ranges, ...ranges, "ZREMRANGEBYLEX"].map((range) => [range, "z", bound(), bound()]),
    ["ZRANGE", "z", "0", "-1"],
  ];
  return compare(Array.from({ length: 40 }, (_, at) => round(2 + at)).flat());
});
