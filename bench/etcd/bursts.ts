// npm run bench:bursts: hundreds of large requests at once, to three members.

import { randomBytes } from "node:crypto";
import { type Client, connect } from "../../src/client/transport/index.ts";
import { median, systemNames } from "../harness/measure.ts";
import { System, type SystemName } from "../harness/systems.ts";
import { keyOf } from "./workloads.ts";

interface Burst {
  readonly calls: number;
  readonly connections: number;
  /** Of the values that are there before. */
  readonly storedBytes?: number;
  readonly call: (client: Client, index: number) => Promise<unknown>;
}

const rounds = 3;
const storedKeys = 500;
const everything = { key: keyOf(0), rangeEnd: keyOf(storedKeys) };
const megabyte = randomBytes(1_000_000);

function putOf(sizeBytes: number): Burst["call"] {
  return (client, index) =>
    client.put({ key: keyOf(index), value: megabyte.subarray(0, sizeBytes) });
}

async function streamAll(client: Client): Promise<void> {
  let count = 0;
  for await (const { kvs } of client.rangeStream(everything)) {
    count += kvs.length;
  }
  if (count !== storedKeys) {
    throw new Error(`${count} of ${storedKeys} pairs have come`);
  }
}

const bursts: Readonly<Record<string, Burst>> = {
  "puts of 1 MB": { calls: 300, connections: 100, call: putOf(1_000_000) },
  "puts of 200 kB": { calls: 1_000, connections: 1, call: putOf(200_000) },
  "deletes that return 400 kB": {
    calls: storedKeys,
    connections: 1,
    storedBytes: 400_000,
    call: (client, index) => client.deleteRange({ key: keyOf(index), prevKv: true }),
  },
  "ranges of 1 MB": {
    calls: 1_500,
    connections: 300,
    storedBytes: 2_000,
    call: (client) => client.range(everything),
  },
  "RangeStreams of 5 MB": { calls: 200, connections: 1, storedBytes: 10_000, call: streamAll },
};

interface Figures {
  readonly seconds: number;
  readonly failures: number;
  readonly peakMebibytes: number;
}

async function measure(name: SystemName, burst: Burst): Promise<Figures> {
  const { calls, connections, storedBytes, call } = burst;
  const system = await System.start(name, 3, { flags: ["--memory-budget=256MiB"] });
  const clients = Array.from({ length: connections }, (_, i) =>
    connect({
      endpoints: [system.endpoints[i % 3] as string],
      callTimeoutMs: 60_000,
      // grpc-js lets clients with equal options share a connection.
      replyBytesMax: 2 ** 30 + i,
    }),
  );
  const clientOf = (index: number): Client => clients[index % connections] as Client;
  try {
    for (let i = 0; storedBytes !== undefined && i < storedKeys; i++) {
      await putOf(storedBytes)(clientOf(i), i);
    }
    const sinceMs = performance.now();
    const outcomes = await Promise.allSettled(
      Array.from({ length: calls }, (_, i) => call(clientOf(i), i).then(() => undefined)),
    );
    return {
      seconds: (performance.now() - sinceMs) / 1_000,
      failures: outcomes.filter(({ status }) => status === "rejected").length,
      peakMebibytes: system.peakResidentBytes / 2 ** 20,
    };
  } finally {
    clients.forEach((client) => client.close());
    await system.stop();
  }
}

for (const [row, burst] of Object.entries(bursts)) {
  console.log(`${burst.calls} ${row}, connections: ${burst.connections}`);
  const taken = systemNames.map((name) => ({ name, all: [] as Figures[] }));
  for (let round = 0; round < rounds; round++) {
    for (const { name, all } of taken) {
      all.push(await measure(name, burst));
    }
  }
  for (const { name, all } of taken) {
    const seconds = median(all.map((each) => each.seconds)).toFixed(1);
    const peak = median(all.map((each) => each.peakMebibytes)).toFixed(0);
    console.log(
      `  ${name}: ${seconds} s, ${peak} MiB, failed: ${all.map((each) => each.failures).join(", ")}`,
    );
  }
}
