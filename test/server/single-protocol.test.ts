// Addresses for Redis or Memcached clients alone.

import { once } from "node:events";
import { connect } from "node:net";
import { expect, test } from "vitest";
import { freePorts } from "../support/ports.ts";
import { ClusterProcesses } from "../support/processes.ts";

async function ask(port: number | undefined, request: string): Promise<string> {
  const socket = connect(port ?? 0, "127.0.0.1");
  socket.write(request);
  const [answer] = (await once(socket, "data")) as [Buffer];
  socket.destroy();
  return answer.toString();
}

test("each speaks its own protocol, whatever a client begins with", async () => {
  const [redis, memcached] = await freePorts(2);
  await using _ = await ClusterProcesses.start(1, [
    `--listen-redis-urls=redis://127.0.0.1:${redis}`,
    `--listen-memcached-urls=http://127.0.0.1:${memcached}`,
  ]);
  expect(await ask(redis, "get absent\r\n")).toBe("$-1\r\n");
  expect(await ask(memcached, "get absent\r\n")).toBe("END\r\n");
  expect(await ask(redis, "version\r\n")).toMatch(/^-ERR unknown command 'version'/);
  expect(await ask(memcached, "PING\r\n")).toBe("ERROR\r\n");
});
