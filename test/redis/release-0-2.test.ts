// Commands that answer as Redis 7.4 does from `release03Level` on, and below it as release 0.2 did.

import { expect, it } from "vitest";
import { release03Level } from "../../src/base/index.ts";
import { Replica } from "./replicas/replica.ts";

const notAnInteger = "-ERR value is not an integer or out of range";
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

it("gives scripts the commands of their level", () => {
  const script = [["EVAL", "return redis.pcall('bitcount', 'none', 'a', 'b')", "0"]];
  expect(lastReplyAt(release03Level - 1, script)).toBe(":0");
  expect(lastReplyAt(release03Level, script)).toBe(notAnInteger);
});
