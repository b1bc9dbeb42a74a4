// Runs a sequence of commands on a redis-server and on the members of a cluster. It is cut into
// pieces, and each goes to any member: as a pipeline, as a transaction, or as scripts.

import { SeededRng } from "../../../../src/base/index.ts";
import type { Answer } from "./answers.ts";
import { bytewise, drawSequence, quoted } from "./compare.ts";
import type { CommandLine, Connection } from "./connection.ts";
import { isExtended, judge } from "./differences.ts";

type Runner = Pick<Connection, "run">;

const pieceLengthMax = 6;
const callArguments = "return redis.pcall(unpack(ARGV))";

/** Each gives an answer for each command, or one for all. */
const ways: Record<
  string,
  (on: Runner, lines: readonly CommandLine[]) => Promise<readonly Answer[]>
> = {
  pipeline: async (on, lines) => (await on.run(lines)).answers,
  transaction: async (on, lines) => {
    const answer = (await on.run([["MULTI"], ...lines, ["EXEC"]])).answers.at(-1) as Answer;
    return typeof answer === "string" ? [answer] : answer;
  },
  scripts: async (on, lines) =>
    (await on.run(lines.map((line) => ["EVAL", callArguments, "0", ...line]))).answers,
};

function comparable(lines: readonly CommandLine[]): CommandLine[] {
  const hasHyperLogLogs = lines.some(([name]) => name?.startsWith("PF"));
  return lines.filter((line) => {
    const name = (line[0] as string).toLowerCase();
    // Which deadline is the later one depends on the millisecond in which each was set.
    const isRace = /^p?expire$/.test(name) && line.some((word) => word === "GT" || word === "LT");
    // For an argument of Redis 7.2, redis-server would discard the whole transaction.
    const isNewer = isExtended(line) && line.length > 3;
    return !isRace && !isNewer && !(hasHyperLogLogs && bytewise.has(name));
  });
}

/** Describes the first difference, with all that led to it. */
export async function compareOnMembers(
  server: Runner,
  members: readonly Runner[],
  seed: number,
): Promise<string | undefined> {
  const rng = new SeededRng(seed);
  const version = String(2 + rng.below(2));
  const asOnServer = ["CONFIG", "SET", "stream-node-max-bytes", "0"];
  const reset = [["HELLO", version], ["FLUSHALL"], ["FUNCTION", "FLUSH"], asOnServer];
  await Promise.all([server, ...members].map((each) => each.run(reset)));
  const left = comparable(drawSequence(rng));
  const told = [`protocol version ${version}`];
  while (left.length > 0) {
    const lines = left.splice(0, 1 + rng.below(pieceLengthMax));
    const member = rng.below(members.length);
    const [name, way] = Object.entries(ways)[rng.below(3)] as [string, (typeof ways)[string]];
    const [there, here] = await Promise.all([
      way(server, lines),
      way(members[member] as Runner, lines),
    ]);
    told.push(`${name} on member ${member}`);
    for (const [at, line] of lines.entries()) {
      told.push(`  ${line.map(quoted).join(" ")}`);
      const [expected = "", actual = ""] = [there[at], here[at]];
      const verdict = judge(line, expected, actual);
      if (verdict === "apart") {
        return undefined;
      }
      if (verdict === "different") {
        const answers = [
          `redis-server: ${JSON.stringify(expected)}`,
          `here:         ${JSON.stringify(actual)}`,
        ];
        return [...told, ...answers].join("\n");
      }
    }
  }
  return undefined;
}
