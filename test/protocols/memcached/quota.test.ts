// At the quota nothing is evicted: writes fail, and everything else goes on.

import { expect, it } from "vitest";
import { silentLogger } from "../../../src/base/index.ts";
import { configOf } from "../../../src/server/node-options.ts";
import { startServer } from "../../../src/server/member-server.ts";
import { RawClient } from "../redis/support/front-end-world.ts";
import { askInBinary, packet } from "./compare/binary-requests.ts";

const full = "SERVER_ERROR out of memory storing object";

it("deletes the value that a refused set outdates, and reads and deletes", async () => {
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
  const extras = "\0".repeat(8);
  const inText = (line: string) => () => client.send(`${line}\r\n${large}\r\n`).line();
  const inBinary = (opcode: number, cas?: string) => async () => {
    const request = packet(0x80, opcode, { extras, key: "old", value: large, ...(cas && { cas }) });
    const answer = await askInBinary(new RawClient(port), request);
    return answer === "0x82 Out of memory" ? full : answer;
  };
  const seven = "\0\0\0\0\0\0\0\x07";
  const deleting = [
    ...["set old 0 0 300000", "ms old 300000 q"].map(inText),
    ...["C7", "MR", "MA"].map((flag) => inText(`ms old 300000 ${flag}`)),
    ...[inBinary(0x01), inBinary(0x11), inBinary(0x01, seven)],
  ];
  const keeping = [
    ...["add", "replace", "append"].map((name) => inText(`${name} old 0 0 300000`)),
    ...["cas old 0 0 300000 7", "ms old 300000 C8", "ms old 300000 ME"].map(inText),
    ...[inBinary(0x02), inBinary(0x03, seven)],
  ];
  const found = [];
  for (const write of [...deleting, ...keeping]) {
    expect(await client.send("ms old 1 E7\r\n1\r\n").line()).toBe("HD");
    expect(await write()).toBe(full);
    found.push(await client.send("mg old\r\n").line());
  }
  expect(found).toEqual([...deleting.map(() => "EN"), ...keeping.map(() => "HD")]);
  client.send(`set old 0 0 300000 noreply\r\n${large}\r\n`);
  expect(await client.send("get old\r\n").line()).toBe("END");
  const fields = [await client.send("stats\r\n").line()];
  while (fields.at(-1) !== "END") {
    fields.push(await client.line());
  }
  expect(fields).toContain(`STAT store_no_memory ${found.length + 2}`);
  const first = `VALUE k0 0 300000\r\n${large}\r\nEND\r\n`;
  expect((await client.send("get k0\r\n").reads(first)) === first).toBe(true);
  for (let at = 0; at < count; at++) {
    expect(await client.send(`delete k${at}\r\n`).reads("DELETED\r\n")).toBe("DELETED\r\n");
  }
  client.socket.destroy();
  await server.stop();
});
