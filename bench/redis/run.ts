// npm run bench:redis: the rows of Redis and Memcached clients alone (comparison.ts).
//
//   npm run bench:redis -- --rounds=5 --seconds=4

import { parseArgs } from "node:util";
import { describeProtocolRow, measureProtocols } from "./comparison.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "3" },
  },
});
const effort = { rounds: Number(values.rounds), seconds: Number(values.seconds) };
await measureProtocols(effort, (figures) => console.log(describeProtocolRow(figures)));
