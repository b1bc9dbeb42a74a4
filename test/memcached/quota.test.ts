// At the quota nothing is evicted: writes fail, and everything else goes on.

import { expect, it } from "vitest";
import { silentLogger } from "../../src/base/index.ts";
import { configOf } from "../../src/server/node-options.ts";
import { startServer } from "../../src/server/member-server.ts";
import { RawClient } from "../redis/door-world.ts";
import { askInBinary, packet } from "./compare/binary-requests.ts";

const full = "SERVER_ERROR out of memory storing object";

it("keeps the old value of a refused write, and reads and deletes", async () => {
  const config = { ...configOf({ memory: true }), dataQuotaBytes: 2_000_000 };
  const server = await startServer(config, silentLogger);
  const port = Number(new URL(server.clientUrls[0] ?? "").port);
  const client = new RawClient(port);
  const set = async (key: string, value: string): Promise<string> => {
    client.send(`set ${key} 0 0 ${value.length}\r\n${value}\r\n`);
    return client.line();
  };
  const large = "x".repeat(300_000);
  let count = 0;
  while ((await set(`k${count}`, large)) !== full) {
    count++;
    expect(count).toBeLessThan(10);
  }
  expect(await set("k0", large.replace("x", "y"))).toBe(full);
  expect(await client.send(`ms k0 300000 q\r\n${large}\r\n`).line()).toBe(full);
  const quietSet = packet(0x80, 0x11, { extras: "\0".repeat(8), key: "k0", value: large });
  expect(await askInBinary(new RawClient(port), quietSet)).toBe("0x82 Out of memory");
  const fields = [await client.send("stats\r\n").line()];
  while (fields.at(-1) !== "END") {
    fields.push(await client.line());
  }
  expect(fields).toContain("STAT store_no_memory 4");
  const first = `VALUE k0 0 300000\r\n${large}\r\nEND\r\n`;
  expect((await client.send("get k0\r\n").reads(first)) === first).toBe(true);
  for (let at = 0; at < count; at++) {
    expect(await client.send(`delete k${at}\r\n`).reads("DELETED\r\n")).toBe("DELETED\r\n");
  }
  client.socket.destroy();
  await server.stop();
});
