// npm run compare:redis -- [--seconds N] [--seed N] [--all]: random commands here and on Debian's
// redis-server, until an answer differs or the time is up. --all goes on after a difference.

import { parseArgs } from "node:util";
import { readArguments } from "../../../support/read-arguments.ts";
import { compareSequence, describeDifference } from "./compare.ts";
import { RedisServer } from "./redis-server.ts";

const { seconds, seed, isEndless } = readArguments(() => {
  const { values } = parseArgs({
    options: {
      seconds: { type: "string", default: "60" },
      seed: { type: "string", default: String(Date.now()) },
      all: { type: "boolean", default: false },
    },
  });
  const [limit, first] = [Number(values.seconds), Number(values.seed)];
  if (!(limit > 0) || !Number.isSafeInteger(first)) {
    throw new Error("--seconds and --seed want numbers");
  }
  return { seconds: limit, seed: first, isEndless: values.all };
});

await using server = await RedisServer.start();
const untilMs = performance.now() + seconds * 1000;
let sequences = 0;
for (; performance.now() < untilMs; sequences++) {
  const found = await compareSequence(server, seed + sequences);
  if (found !== undefined) {
    process.stdout.write(`seed ${seed + sequences}\n${describeDifference(found)}\n`);
    process.exitCode = 1;
    if (!isEndless) {
      break;
    }
  }
}
process.stdout.write(`${sequences} sequences from seed ${seed} on\n`);
