// npm run bench:dynamodb-growth: every operation through the SDK, on a small table and a large one.
//
//   npm run bench:dynamodb-growth -- --items=5000000 --calls=200
//
// Each table has a member of its own, and calls go to them in turn, one at a time. The work of a
// call is the same on both, so a ratio far above 1 shows a cost that grows with the table. Items
// that are no longer in memory cost their reads from disk. The rows that wait for a copy of the
// table are the exception: their ratio should stay below that of the items.

import { parseArgs } from "node:util";
import { DynamoDB } from "@aws-sdk/client-dynamodb";
import { DynamoDBStreams } from "@aws-sdk/client-dynamodb-streams";
import { dynamoDbConfigOf } from "../../src/testing/dynamodb.ts";
import { readArguments } from "../../test/support/read-arguments.ts";
import { median, untilAtRest } from "../harness/measure.ts";
import { System } from "../harness/systems.ts";
import { callOnce, indexedItemOf, indexedTable, repeatedCalls, type Target } from "./operations.ts";
import { fillTable, tableName, untilActive } from "./table.ts";

const smallItemCount = 1_000;

function readOptions(): { readonly items: number; readonly calls: number } {
  const { values } = parseArgs({
    options: {
      items: { type: "string", default: "5000000" },
      calls: { type: "string", default: "200" },
    },
  });
  const [items, calls] = [Number(values.items), Number(values.calls)];
  if (!Number.isSafeInteger(items) || items < smallItemCount) {
    throw new Error(`--items must be a whole number from ${smallItemCount}`);
  }
  if (!Number.isSafeInteger(calls) || calls < 1) {
    throw new Error("--calls must be a whole number from 1");
  }
  return { items, calls };
}

async function startTarget(running: AsyncDisposableStack, itemCount: number): Promise<Target> {
  const options = { flags: ["--quota-table-bytes=0"] };
  const system = running.adopt(await System.start("quorate", 1, options), (each) => each.stop());
  const perSecond = await fillTable(system.leaderPort, indexedTable, itemCount, indexedItemOf);
  console.log(`${itemCount} items written, ${Math.round(perSecond)} a second`);
  await untilAtRest(system);

  const config = dynamoDbConfigOf(`http://127.0.0.1:${system.leaderPort}`);
  const client = running.adopt(new DynamoDB(config), (each) => each.destroy());
  const streamClient = running.adopt(new DynamoDBStreams(config), (each) => each.destroy());
  // Only now, or the table would take twice as long to fill.
  const { TableDescription: table } = await client.updateTable({
    TableName: tableName,
    StreamSpecification: { StreamEnabled: true, StreamViewType: "NEW_AND_OLD_IMAGES" },
  });
  await untilActive(client, tableName);
  const streamArn = table?.LatestStreamArn ?? "";
  const { StreamDescription: stream } = await streamClient.describeStream({ StreamArn: streamArn });
  const shardId = stream?.Shards?.[0]?.ShardId ?? "";
  const { ShardIterator: shardIterator = "" } = await streamClient.getShardIterator({
    StreamArn: streamArn,
    ShardId: shardId,
    ShardIteratorType: "TRIM_HORIZON",
  });
  const tableArn = table?.TableArn ?? "";
  return { client, streamClient, tableArn, streamArn, shardId, shardIterator, itemCount };
}

function printLine(row: string, cells: readonly string[]): void {
  console.log(row.padEnd(56) + cells.map((cell) => cell.padStart(11)).join(""));
}

/** From the times of each call on the small table and on the large one. */
function printRow(row: string, [smallMs = [], largeMs = []]: readonly number[][]): void {
  const [before, after] = [median(smallMs), median(largeMs)];
  const longest = largeMs.reduce((most, each) => Math.max(most, each));
  printLine(
    row,
    [before, after, after / before, longest].map((value) => value.toFixed(2)),
  );
}

async function timeInto<T>(timesMs: number[], call: () => Promise<T>): Promise<T> {
  const sinceMs = performance.now();
  const result = await call();
  timesMs.push(performance.now() - sinceMs);
  return result;
}

const { items, calls } = readArguments(readOptions);
await using running = new AsyncDisposableStack();
// First, since the other's shard iterator could expire while it is filled.
const large = await startTarget(running, items);
const targets = [await startTarget(running, smallItemCount), large];

printLine("medians", ["small, ms", "large, ms", "ratio", "worst, ms"]);
for (const [row, call] of Object.entries(repeatedCalls)) {
  const timesMs = targets.map((): number[] => []);
  for (let turn = 0; turn < calls; turn++) {
    for (const [at, target] of targets.entries()) {
      const number = Math.floor(Math.random() * target.itemCount);
      await timeInto(timesMs[at] as number[], () => call(target, number, turn));
    }
  }
  printRow(row, timesMs);
}

printLine("single calls", []);
const singleTimesMs = new Map<string, number[][]>();
for (const [at, target] of targets.entries()) {
  await callOnce(target, async (row, call) => {
    const timesMs = singleTimesMs.getOrInsert(row, [[], []]);
    const result = await timeInto(timesMs[at] as number[], call);
    if (target === large) {
      printRow(row, timesMs);
    }
    return result;
  });
}
