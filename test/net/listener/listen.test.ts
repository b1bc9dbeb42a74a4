import { readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { expect, test } from "vitest";
import { listen } from "../../../src/net/listener/listen.ts";

/** Connections of a listening port that nobody has accepted yet. */
function waitingAt(port: number): number {
  const name = `:${port.toString(16).toUpperCase().padStart(4, "0")} `;
  const line = readFileSync("/proc/net/tcp", "utf8")
    .split("\n")
    .find((each) => each.includes(name) && / 0A /.test(each));
  return Number.parseInt(line?.split(":")[4] ?? "", 16);
}

test("few connections wait to be accepted, and the others get in later", async () => {
  const accepted: Socket[] = [];
  const { server, bound } = await listen({ host: "127.0.0.1", port: 0 }, (socket) => {
    accepted.push(socket);
  });
  const count = 600;
  const clients = Array.from({ length: count }, () => connect(bound.port, "127.0.0.1"));
  // They begin now, and none is accepted before this turn of the event loop ends.
  await new Promise<void>((resolve) => process.nextTick(resolve));
  expect(waitingAt(bound.port)).toBe(512);
  await expect.poll(() => accepted.length, { timeout: 10_000 }).toBe(count);
  for (const socket of [...clients, ...accepted]) {
    socket.destroy();
  }
  server.close();
});

test("the system asks silent clients within a minute whether they are there", async () => {
  const accepted: Socket[] = [];
  const { server, bound } = await listen({ host: "127.0.0.1", port: 0 }, (socket) => {
    accepted.push(socket);
  });
  const client = connect(bound.port, "127.0.0.1");
  await expect.poll(() => accepted.length).toBe(1);
  const name = `:${bound.port.toString(16).toUpperCase().padStart(4, "0")}`;
  const [timer, hundredths] = readFileSync("/proc/net/tcp", "utf8")
    .split("\n")
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local, , state]) => local?.endsWith(name) === true && state === "01")
    .flatMap((fields) => fields[5]?.split(":") ?? []);
  expect(timer, "that of keepalive").toBe("02");
  expect(Number.parseInt(hundredths ?? "", 16)).toBeLessThanOrEqual(6_000);
  for (const socket of [client, ...accepted]) {
    socket.destroy();
  }
  server.close();
});
