// Stream commands with damaged options. The redis-server of compare/compare.system.test.ts does not
// know these.

import { expect, it } from "vitest";
import { SeededRng } from "../../../../../src/base/index.ts";
import { commands } from "../../../../../src/protocols/redis/commands/index.ts";
import { ErrorReply } from "../../../../../src/protocols/redis/resp/reply.ts";
import { pick } from "../../../../sim/options.ts";
import { chosenSeed } from "../../../../support/seed.ts";
import { CommandWorld } from "../../support/command-world.ts";

const lines = [
  "xadd s ACKED IDMP p 1 MAXLEN ~ 1 LIMIT 2 * a b",
  "xadd s IDMPAUTO p DELREF MINID 2 * a b",
  "xtrim s MAXLEN 1 ACKED",
  "xdelex s DELREF IDS 2 1 2",
  "xackdel s g ACKED IDS 2 1 2",
  "xnack s g FATAL IDS 2 1 3 RETRYCOUNT 2 FORCE",
  "xcfgset s IDMP-DURATION 5 IDMP-MAXSIZE 5",
  "xreadgroup GROUP g d COUNT 1 CLAIM 0 STREAMS s >",
];
const oddWords = ["", "0", "-1", "+", "9223372036854775807", "__proto__"];

it.each(lines)("executes %s with other words, or changes nothing", (line) => {
  const rng = new SeededRng(chosenSeed());
  const [name = "", ...words] = line.split(" ");
  const outcomes = new Set<boolean>();
  for (let round = 0; round < 300; round++) {
    const world = new CommandWorld();
    [1, 2, 3].forEach((id) => world.run(`XADD s ${id} a b`));
    world.run("XGROUP CREATE s g 0");
    world.run("XREADGROUP GROUP g c COUNT 2 STREAMS s >");
    const args = [...words];
    for (let edits = 1 + rng.below(2); edits > 0; edits--) {
      const inserted = pick(rng, [[], [pick(rng, words)], [pick(rng, oddWords)]]);
      args.splice(rng.below(args.length + 1), rng.below(2), ...inserted);
    }
    // Connections refuse shorter ones.
    if (1 + args.length >= -(commands.get(name)?.arity as number)) {
      const { revision } = world.store;
      const isRefused = world.reply(name, ...args) instanceof ErrorReply;
      expect(isRefused && world.store.revision !== revision, args.join(" ")).toBe(false);
      outcomes.add(isRefused);
    }
  }
  expect(outcomes).toEqual(new Set([true, false]));
});
