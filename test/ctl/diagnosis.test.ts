// quoratectl's diagnosis of an endpoint that accepts the connection but never replies.

import { once } from "node:events";
import { createServer as createHttp2Server } from "node:http2";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { control } from "../support/control.ts";

test.each([
  ["a member that is busy", () => createHttp2Server(), /--command-timeout.*--dial-timeout/],
  ["a server that says nothing", () => createServer(), /no answer; is the address right/],
  [
    "another kind of server",
    () => createServer((socket) => socket.write("220 mail is ready\r\n")),
    /does not speak gRPC/,
  ],
])("the hint fits %s", async (_, serverOf, hint) => {
  const server = serverOf();
  const sockets: Socket[] = [];
  server.on("connection", (socket: Socket) => sockets.push(socket.on("error", () => undefined)));
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) {
      socket.destroy();
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");

  const endpoint = `--endpoints=127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { exit, err } = await control(["get", "a", endpoint, "--command-timeout=300ms"]);
  expect(exit).toBe(1);
  expect(err).toMatch(hint);
});
