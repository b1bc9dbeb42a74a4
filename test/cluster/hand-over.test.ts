// Graceful shutdown of a leader: writes continue, and those it accepted get replies.

import { afterAll, beforeAll, expect, test } from "vitest";
import { KvClient } from "../support/kv-client.ts";
import { ClusterProcesses, type MemberProcess } from "../support/processes.ts";

const writersPerMember = 10;
const rounds = 4;

let cluster: ClusterProcesses;
let clients: KvClient[];
beforeAll(async () => {
  cluster = await ClusterProcesses.start(3);
  clients = cluster.endpoints.map((endpoint) => new KvClient(endpoint));
}, 60_000);
afterAll(async () => {
  for (const client of clients) {
    client.close();
  }
  await cluster[Symbol.asyncDispose]();
});

async function leader(): Promise<MemberProcess> {
  for (;;) {
    for (const [i, client] of clients.entries()) {
      const status = await client.status().catch(() => undefined);
      if (status !== undefined && status.header?.memberId === status.leader) {
        return cluster.members[i] as MemberProcess;
      }
    }
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

/** Writes on one member until told to stop; counts acknowledgements, and notes errors. */
async function write(
  client: KvClient,
  key: string,
  state: { running: boolean; acknowledged: number },
  failures: Set<string>,
): Promise<void> {
  while (state.running) {
    try {
      await client.put(key, "v".repeat(100), 10_000);
      state.acknowledged++;
    } catch (error) {
      failures.add(String(error).replace(/127\.0\.0\.1:\d+/g, "ADDRESS"));
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }
}

test("a leader that is stopped hands over, and answers all writes that it took", async () => {
  const state = { running: true, acknowledged: 0 };
  const failures = new Set<string>();
  const writers = clients.flatMap((client, i) =>
    Array.from({ length: writersPerMember }, (_, j) =>
      write(client, `k${i}-${j}`, state, failures),
    ),
  );
  for (let round = 0; round < rounds; round++) {
    const before = state.acknowledged;
    await expect.poll(() => state.acknowledged).toBeGreaterThan(before + 200);
    const leaving = await leader();
    const logLength = leaving.log.length;
    await leaving.stop("SIGTERM");
    expect(leaving.log.slice(logLength)).toContain("handing leadership over");
    await leaving.start();
  }
  state.running = false;
  await Promise.all(writers);
  // A member that is gone refuses connections; nothing else is said to anybody.
  const others = [...failures].filter(
    (text) => !/No connection established|ECONNREFUSED|ECONNRESET/.test(text),
  );
  expect(others).toEqual([]);
}, 120_000);
