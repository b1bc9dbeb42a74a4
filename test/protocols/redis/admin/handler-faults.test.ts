// A bug in the handler of a connection or server command.

import { expect, test, vi } from "vitest";
import type { SessionCommand } from "../../../../src/protocols/redis/admin/command.ts";
import { sessionCommands } from "../../../../src/protocols/redis/admin/commands.ts";
import { startNode } from "../../../../src/server/start-node.ts";
import { RawClient, talk } from "../support/front-end-world.ts";

test("its client gets an error, the member counts it, and both go on", async () => {
  await using node = await startNode({ memory: true, clientUrls: ["http://127.0.0.1:0"] });
  const url = new URL(node.clientUrls[0] as string);
  const time = sessionCommands.find(({ name }) => name === "time") as SessionCommand;
  using execute = vi.spyOn(time, "execute");
  execute.mockRejectedValueOnce(new TypeError("planted")).mockImplementation(() => {
    throw new TypeError("planted");
  });
  const client = await talk(new RawClient(Number(url.port)), [
    ["*1;$4;TIME", "-ERR internal error;"],
    ["*1;$4;TIME", "-ERR internal error;"],
    ["*1;$5;MULTI;*1;$4;TIME;*1;$4;EXEC", "+OK;+QUEUED;*1;-ERR internal error;"],
    ["*1;$4;PING", "+PONG;"],
  ]);
  client.socket.destroy();
  const metrics = await fetch(new URL("/metrics", url));
  expect(await metrics.text()).toContain("quorate_server_apply_faults_total 3\n");
});
