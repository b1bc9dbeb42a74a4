// npm run bench:commands: the CPU time of single Redis commands on one member, beside redis-server
// that syncs each write. They alternate, and the figures are medians. Linux only.
//
//   npm run bench:commands -- --rows=SCAN,PFCOUNT --rounds=5 --seconds=1

import { parseArgs } from "node:util";
import { RedisServer } from "../../test/protocols/redis/compare/redis-server.ts";
import { ClusterProcesses, type MemberProcess } from "../../test/support/processes.ts";
import { measureCost, sendPipelines, type Server } from "./command-cost.ts";
import { commandRows, filling, isStoring } from "./command-rows.ts";
import { redisFlags } from "./comparison.ts";
import { median } from "../harness/measure.ts";

const warmUpSeconds = 1;

const { values } = parseArgs({
  options: {
    rows: { type: "string", default: "" },
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "0.3" },
  },
});
const wanted = values.rows.split(",");
const rows = commandRows.filter((row) => wanted.some((part) => row.startsWith(part)));
if (rows.length === 0) {
  throw new Error(`no such row; there are: ${commandRows.join(", ")}`);
}

async function compare(group: readonly string[]): Promise<void> {
  await using redis = await RedisServer.start(...redisFlags);
  await using cluster = await ClusterProcesses.start(1);
  const [{ options, pid }] = cluster.members as [MemberProcess];
  const member: Server = { port: options.clientPort, pid: pid as number };
  await Promise.all([redis, member].map(({ port }) => sendPipelines(port, [filling])));

  for (const row of group) {
    await measureCost(member, row, warmUpSeconds);
    const theirs: number[] = [];
    const ours: number[] = [];
    for (let round = 0; round < Number(values.rounds); round++) {
      theirs.push(await measureCost(redis, row, Number(values.seconds)));
      ours.push(await measureCost(member, row, Number(values.seconds)));
    }
    const figures = [median(theirs), median(ours), median(ours) / median(theirs)];
    console.log(`| \`${row}\` | ${figures.map((each) => each.toFixed(1)).join(" | ")} |`);
  }
}

console.log("| command | redis-server, µs | Quorate, µs | times |\n| --- | --- | --- | --- |");
await compare(rows.filter((row) => !isStoring(row)));
// Each on a new member: compacting what one has replaced would count for the next.
for (const row of rows.filter(isStoring)) {
  await compare([row]);
}
