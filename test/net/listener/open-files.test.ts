// A member whose process may open few files, and clients that hold more connections than that.

import { connect, type Socket } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { limitOfProc, limitOfShell } from "../../../src/net/listener/open-files.ts";
import { KvClient } from "../../support/kv-client.ts";
import { ClusterProcesses } from "../../support/processes.ts";

const openFilesMax = 1_024;
let cluster: ClusterProcesses;
const sockets: Socket[] = [];

/** A connection that stays: it has asked something, and may ask more. Undefined when refused. */
function openIdle(port: number): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1");
    sockets.push(socket);
    socket.on("error", () => resolve(undefined));
    socket.on("close", () => resolve(undefined));
    socket.once("data", () => resolve(socket));
    socket.write("GET /version HTTP/1.1\r\nhost: a\r\n\r\n");
  });
}

beforeAll(async () => {
  cluster = await ClusterProcesses.start(1, ["--snapshot-count=10"], openFilesMax);
});
afterAll(async () => {
  for (const socket of sockets) {
    socket.destroy();
  }
  await cluster[Symbol.asyncDispose]();
});

test("more connections than files may be open: writes go on, and a warning says why", async () => {
  const [member] = cluster.members;
  const port = member?.options.clientPort ?? 0;
  const client = new KvClient(`127.0.0.1:${port}`);
  await client.put("first", "1");
  const opened = await Promise.all(Array.from({ length: 1_100 }, () => openIdle(port)));
  const held = opened.filter((socket) => socket !== undefined).length;
  for (let i = 0; i < 30; i++) {
    await client.put(`key ${i}`, "x".repeat(100_000), 10_000);
  }
  client.close();
  expect(member?.running).toBe(true);
  expect(held).toBeGreaterThan(500);
  expect(held).toBeLessThan(openFilesMax - 200);
  const { log = "" } = member ?? {};
  expect(log).toContain("the limit of open files bounds the connections of clients");
  expect(log).toContain("refused a connection, since too many are open: raise the process's limit");
});

test("the limit is the same whoever is asked", () => {
  expect(limitOfShell()).toBe(limitOfProc());
});
