// The comparison of two members must see a difference, and a member that does not answer.

import { expect, test } from "vitest";
import { startNode } from "../../src/server/start-node.ts";
import { Resp3Client } from "../protocols/redis/support/resp3-client.ts";
import { freePorts } from "../support/ports.ts";
import { compareData } from "./redis-data.ts";

test("data that differs is found", async () => {
  const nodes = await Promise.all([startNode({ memory: true }), startNode({ memory: true })]);
  const [first, second] = nodes.map((node) => Number(new URL(node.clientUrl).port)) as [
    number,
    number,
  ];
  const clients = await Promise.all([Resp3Client.connect(first), Resp3Client.connect(second)]);
  try {
    const write = (...commands: readonly string[]): Promise<unknown> =>
      Promise.all(clients.map((client, i) => client.send(commands[i] ?? "PING")));
    await write("SET same 1", "SET same 1");
    await write("SELECT 2", "SELECT 2");
    await write("RPUSH list 1 2", "RPUSH list 1 2");
    await compareData(first, second);
    await write("RPUSH list 3", "RPUSH list 4");
    await expect(compareData(first, second)).rejects.toThrow(/differ in list of database 2/);
    const [unused] = (await freePorts(1)) as [number];
    await expect(compareData(first, unused)).rejects.toThrow(/with nothing/);
  } finally {
    clients.forEach((client) => client.close());
    await Promise.all(nodes.map((node) => node.close()));
  }
});
