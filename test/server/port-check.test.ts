// A port does not accept connections before the server is ready.

import { createServer, Server } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { configOf } from "../../src/server/node-options.ts";
import { checkPorts } from "../../src/server/port-check.ts";
import { freePorts } from "../support/ports.ts";

function check(host: string, port: number): Promise<void> {
  const config = configOf({ memory: true });
  const listenClientUrls = config.listenClientUrls.map((url) => ({ ...url, host, port }));
  return checkPorts({ ...config, listenClientUrls });
}

async function take(port: number): Promise<void> {
  const server = createServer();
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject).listen(port, "127.0.0.1", resolve);
  });
  server.on("connection", () => expect.unreachable("another program was contacted"));
}

it.each(["127.0.0.1", "localhost"])(
  "finds a port of %s free without listening on it",
  async (host) => {
    const [port] = (await freePorts(1)) as [number];
    const listen = vi.spyOn(Server.prototype, "listen");
    onTestFinished(() => listen.mockRestore());
    await check(host, port);
    expect(listen).not.toHaveBeenCalled();
    await take(port);
  },
);

it("refuses a port on which another program listens", async () => {
  const [port] = (await freePorts(1)) as [number];
  await take(port);
  await expect(check("127.0.0.1", port)).rejects.toMatchObject({
    code: "EADDRINUSE",
    syscall: "listen",
  });
});
