// DUMP and RESTORE between here and a redis-server.

import { CommandWorld } from "../support/command-world.ts";
import type { Answer } from "./answers.ts";
import { answerHere } from "./compare.ts";
import { judge } from "./differences.ts";
import type { RedisServer } from "./redis-server.ts";

/** Values that Redis packs in each of its ways. */
const dumped: readonly (readonly [read: string, ...write: string[]])[] = [
  ["GET k", "SET k -12"],
  ["GET k", "SET k 70000"],
  ["GET k", `SET k ${"abc".repeat(100)}`],
  ["GET k", `SET k ${Array.from({ length: 9000 }, (_, at) => at).join()}`],
  ["LRANGE k 0 -1", `RPUSH k a -1 100 5000 -5000 70000 9223372036854775807 ${"x".repeat(70)}`],
  ["LRANGE k 0 -1", `RPUSH k a ${"x".repeat(9000)} b`, `RPUSH k ${"y".repeat(9000)} 8388608`],
  ["SMEMBERS k", "SADD k 1 -2 70000"],
  ["SMEMBERS k", "SADD k 1 9223372036854775807"],
  ["SMEMBERS k", `SADD k a b ${Array.from({ length: 600 }, (_, at) => at).join(" ")}`],
  ["HGETALL k", "HSET k a 1 b two"],
  ["HGETALL k", `HSET k a 1 b ${"x".repeat(5000)}`],
  ["ZRANGE k 0 -1 WITHSCORES", "ZADD k 1 a 1.5 b -inf c inf d 0.1 e"],
  [
    "XINFO STREAM k FULL COUNT 0",
    "XADD k 5-7 field value",
    "XADD k 5-18446744073709551615 field 12",
    `XADD k 1234567-0 other ${"x".repeat(5000)} 1 2`,
    "XADD k 1234567-1 field last",
    "XGROUP CREATE k g 0",
    "XGROUP CREATE k h 5",
    "XREADGROUP GROUP g alice COUNT 2 STREAMS k >",
    "XREADGROUP GROUP g bob COUNT 1 STREAMS k >",
    "XDEL k 5-7",
  ],
  ["XINFO STREAM k FULL", "XGROUP CREATE k g $ MKSTREAM"],
  // Around the sizes at which the length behind an element takes another byte.
  ...[125, 126, 16_377, 16_378, 16_379].map(
    (size) => ["XRANGE k - +", `XADD k 1-1 a ${"x".repeat(size)} b c`, "XADD k 2-1 a b"] as const,
  ),
  ["ZRANGE k 0 -1 WITHSCORES", `ZADD k -0.5 a 1e300 ${"x".repeat(100)} inf b`],
];

/** The commands whose values do not survive a DUMP there and a RESTORE here, or the reverse. */
export async function compareDumps(server: RedisServer): Promise<string[]> {
  const different: string[] = [];
  for (const [read, ...write] of dumped) {
    const question = read.split(" ");
    const lines = write.map((text) => text.split(" "));
    const commandLines = [["HELLO", "2"], ["FLUSHALL"], ...lines, question, ["DUMP", "k"]];
    const there = (await server.run(commandLines, commandLines.length)).answers;
    const expected = there.at(-2) as Answer;
    const world = new CommandWorld();
    answerHere(world, ["RESTORE", "k", "0", String(there.at(-1)).slice(1)], 2);
    const restoredHere = answerHere(world, question, 2);
    const dump = String(answerHere(world, ["DUMP", "k"], 2)).slice(1);
    const back = [["RESTORE", "k", "0", dump, "REPLACE"], question];
    const restoredThere = (await server.run(back, back.length)).answers[1] as Answer;
    const verdicts = [restoredHere, restoredThere].map((answer) =>
      judge(question, expected, answer),
    );
    if (verdicts.some((verdict) => verdict !== "same")) {
      different.push(`${write.join("; ").slice(0, 80)}: ${verdicts.join(", ")}`);
    }
  }
  return different;
}
