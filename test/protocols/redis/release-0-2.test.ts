// Commands that answer as Redis 7.4 does from `release03Level` on, and below it as release 0.2 did.

import { expect, it } from "vitest";
import { must, release03Level, utf8 } from "../../../src/base/index.ts";
import { isWrite } from "../../../src/protocols/redis/commands/command.ts";
import { loggedCommands } from "../../../src/protocols/redis/commands/index.ts";
import { Replica } from "./replicas/replica.ts";

const notAnInteger = "-ERR value is not an integer or out of range";
const notAFloat = "-ERR value is not a valid float";
const syntaxError = "-ERR syntax error";
const least = "-9223372036854775808";
const hasNoOpposite =
  "-ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807";

const preparations = ["SET string abc", "RPUSH list a b c"];

/** Commands, with the reply to the last one in release 0.2 and today. */
const changes: readonly (readonly [commands: string, before: string, today: string])[] = [
  ["BITCOUNT none a b", ":0", notAnInteger],
  ["BITCOUNT none 0", ":0", syntaxError],
  ["BITCOUNT string -1 -2 x", ":0", syntaxError],
  ["BITPOS none 1 a", ":-1", notAnInteger],
  ["BITPOS string 1 0 a x", notAnInteger, syntaxError],
  [`LPOS list c RANK ${least}`, "_", hasNoOpposite],
  [`LREM list ${least} a`, ":1", hasNoOpposite],
  ["ZADD z 1e400 m", ":1", notAFloat],
  ["ZADD z 1e-400 m", ":1", notAFloat],
  ["ZINCRBY z -0x1.8p1 m", notAFloat, ",-3"],
  [`ZINCRBY z 1.${"0".repeat(400)} m`, notAFloat, ",1"],
  ["ZUNIONSTORE z 1 none WEIGHTS 1e400", ":0", "-ERR weight value is not a float"],
  ["ZADD z 2 m; ZCOUNT z \t0x1 1e400", "-ERR min or max is not a float", ":1"],
  ["GEOADD g 0x10 0 m", notAFloat, ":1"],
  ["RPUSH n 1e400; SORT n STORE o", ":1", "-ERR One or more scores can't be converted into double"],
  ["SET n 0x10; INCRBYFLOAT n 0x.8", notAFloat, "$4\r\n16.5"],
  ["HINCRBYFLOAT h f 1e-5000", "$1\r\n0", notAFloat],
  [
    "HPEXPIRE h 100 NX FIELDS 4 a b",
    "-ERR wrong number of arguments",
    "-ERR The `numfields` parameter must match the number of arguments",
  ],
  ["BLPOP none 1e300", "_", "-ERR timeout is out of range"],
  [
    "XREAD STREAMS a b 0",
    "-ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.",
    "-ERR Unbalanced 'xread' list of streams: for each stream key an ID or '$' must be specified.",
  ],
];

function lastReplyAt(level: number, lines: readonly (readonly string[])[]): string | undefined {
  const replica = new Replica();
  replica.level = level;
  const all = [...preparations.map((text) => text.split(" ")), ...lines];
  return all.map((line) => replica.apply(line).reply.trimEnd()).at(-1);
}

it.each(changes)("%s", (commands, before, today) => {
  const lines = commands.split("; ").map((text) => text.split(" "));
  expect(lastReplyAt(release03Level - 1, lines)).toBe(before);
  expect(lastReplyAt(release03Level, lines)).toBe(today);
});

it.each(["bgsave", "export", "failover"])(
  "%s is unknown to its scripts, and forbidden now",
  (name) => {
    const lines = [["EVAL", `return redis.pcall('${name}').err`, "0"]];
    expect(lastReplyAt(release03Level - 1, lines)).toContain("Unknown Redis command");
    expect(lastReplyAt(release03Level, lines)).toContain("not allowed from script");
  },
);

it.each([
  ["XTRIM x MAXLEN 2", 2, 4],
  ["XDEL x 2 3 4", 2, 5],
])("counts what a group has read behind %s", (removal, before, today) => {
  const read = "XREADGROUP GROUP g c COUNT 1 STREAMS x >";
  const adds = [1, 2, 3, 4, 5].map((id) => `XADD x ${id} f v`);
  const lines = [...adds, "XGROUP CREATE x g 0", read, removal, read, "XINFO GROUPS x"].map(
    (text) => text.split(" "),
  );
  expect(lastReplyAt(release03Level - 1, lines)).toContain(`entries-read\r\n:${before}\r\n`);
  expect(lastReplyAt(release03Level, lines)).toContain(`entries-read\r\n:${today}\r\n`);
});

it("gives scripts the commands of their level", () => {
  const script = [["EVAL", "return redis.pcall('bitcount', 'none', 'a', 'b')", "0"]];
  expect(lastReplyAt(release03Level - 1, script)).toBe(":0");
  expect(lastReplyAt(release03Level, script)).toBe(notAnInteger);
});

it("needs write permission for an unknown subcommand of XGROUP, as its members do", () => {
  const xgroup = must(loggedCommands.get("xgroup"));
  expect(isWrite(xgroup, ["CRAETE", "k", "g", "$"].map(utf8))).toBe(true);
  expect(isWrite(xgroup, [utf8("HELP")])).toBe(false);
});
