// Random rules of ACL SETUSER, some of them damaged, here and in redis-server: the same errors, and
// the same verdicts on random commands.

import { expect, it } from "vitest";
import { SeededRng } from "../../../../src/base/index.ts";
import { allCategories } from "../../../../src/protocols/redis/commands/spec.ts";
import { startTestNode } from "../../../../src/testing/index.ts";
import { portOf } from "../../../admission/secured-cluster.ts";
import { pick } from "../../../sim/options.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { drawSequence } from "./compare.ts";
import { type CommandLine, Connection } from "./connection.ts";
import { isRedisInstalled, RedisServer } from "./redis-server.ts";

const onSession = (
  "SELECT 0;SELECT 1;CONFIG GET a;CONFIG SET a b;CLIENT ID;CLIENT LIST;COMMAND;COMMAND COUNT;INFO;" +
  "PUBLISH a x;SPUBLISH ab x;SUBSCRIBE a b;SSUBSCRIBE b;PSUBSCRIBE a*;PSUBSCRIBE *;UNSUBSCRIBE b;" +
  "WATCH a b;MEMORY USAGE a;MULTI;HELLO;ROLE;DEBUG SLEEP 0;PUBSUB NUMPAT;FUNCTION FLUSH"
)
  .split(";")
  .map((line) => line.split(" "));
const fixedRules = (
  "+@all +@all allcommands nocommands allkeys resetkeys allchannels resetchannels &a &a* &[ab] " +
  "+select|0 +config|get -config|set -client +client|id +debug|sleep +xgroup|create -xinfo|stream"
).split(" ");
const userRules = "on OFF nopass resetpass >a >b <a clearselectors reset #00".split(" ");

/** Redis 7 has neither of the two. */
const categories = allCategories.filter((name) => name !== "json" && name !== "bloom");

function drawSelectorRule(rng: SeededRng, lines: readonly CommandLine[]): string {
  const [name, key = ""] = pick(rng, lines);
  const sign = pick(rng, ["+", "+", "-"]);
  const letters = key.replace(/\W/g, "") || "a";
  const pattern = pick(rng, [letters, `${letters[0]}*`, `*${letters.at(-1)}`, "?*", "[a-k]*"]);
  const keyRule = pick(rng, ["~", "%R~", "%w~", "%WR~"]) + pattern;
  const category = `${sign}@${pick(rng, categories)}`;
  return pick(rng, [sign + name, category, keyRule, keyRule, pick(rng, fixedRules)]);
}

function drawRule(rng: SeededRng, lines: readonly CommandLine[]): string {
  const one = (): string => drawSelectorRule(rng, lines);
  const kind = rng.below(12);
  if (kind === 0) {
    return `(+@all resetkeys resetchannels ${one()} ${one()})`;
  }
  if (kind === 1) {
    const rule = one();
    const at = rng.below(rule.length);
    return rule.slice(0, at) + pick(rng, ["(", ")", "|", "@", "!", "x"]) + rule.slice(at);
  }
  return kind === 2 ? pick(rng, userRules) : one();
}

/** Redis checks the patterns of SORT only when it runs, and 7.0 misses the one key of PFMERGE. */
function isStricterHere(line: CommandLine): boolean {
  return /^SORT.*\*/s.test(line.join(" ")) || (line[0] === "PFMERGE" && line.length === 2);
}

async function ask(connection: Connection, lines: readonly CommandLine[]): Promise<string[]> {
  const { answers } = await connection.run(lines);
  // Redis 7.0 does not name the user. A damaged "%R~a" behind "~*" has two faults to choose from.
  return answers.map((answer) =>
    String(answer)
      .replace(/^\$(This user|User \w+)/, "")
      .replace(/(modifier '%.*'):.*/, "$1"),
  );
}

it.skipIf(!isRedisInstalled()).each([0, 1, 2])("permits as redis-server: part %i", async (part) => {
  await using server = await RedisServer.start();
  await using member = await startTestNode();
  using here = await Connection.open(portOf(member));
  using there = await Connection.open(server.port);
  const rng = new SeededRng(chosenSeed() + part);
  const verdicts = new Set<string>();
  for (let round = 0; round < 50; round++) {
    // What a command that fails names as its keys is of no account.
    const drawn = drawSequence(rng).filter((line) => !isStricterHere(line));
    const results = await ask(there, drawn);
    const lines = [...drawn.filter((_, at) => !results[at]?.startsWith("-")), ...onSession];
    const rules = Array.from({ length: 12 }, () => drawRule(rng, lines));
    const changes = ["reset", "+@all", ...rules].map((rule) => ["ACL", "SETUSER", "a", rule]);
    expect(await ask(here, changes)).toEqual(await ask(there, changes));
    // What Redis lists can be taken over.
    const [[listed]] = (await there.run([["ACL", "LIST"]])).answers as [[string]];
    const copy = ["ACL", "SETUSER", "b", "reset", ...listed.split(" ").slice(2)];
    expect(await ask(here, [copy]), listed).toEqual(["+OK"]);
    const dryRuns = (user: string) => lines.map((line) => ["ACL", "DRYRUN", user, ...line]);
    const expected = await ask(there, dryRuns("a"));
    for (const user of ["a", "b"]) {
      for (const [at, verdict] of (await ask(here, dryRuns(user))).entries()) {
        const line = (lines[at] as CommandLine).join(" ");
        expect(verdict, `${user} ${line} with ${listed}`).toBe(expected[at]);
        verdicts.add(verdict.split(" ").at(-1) as string);
      }
    }
  }
  expect([...verdicts].sort()).toEqual(["+OK", "channel", "command", "key"]);
});
