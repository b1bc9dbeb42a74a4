// Protected mode: without users, Redis and Memcached clients must be local.

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { type EmbeddedNode, startNode } from "../../src/server/index.ts";
import { RawClient } from "../protocols/redis/support/front-end-world.ts";
import { portOf } from "../admission/secured-cluster.ts";

/** A connection over loopback that the member takes for one from `address`. */
async function connectFrom(address: string | undefined, node: EmbeddedNode): Promise<RawClient> {
  const { promise: accepted, resolve } = Promise.withResolvers<void>();
  const disguise = (message: unknown): void => {
    const { socket } = message as { readonly socket: Socket };
    Object.defineProperty(socket, "remoteAddress", { value: address });
    resolve();
  };
  subscribe("net.server.socket", disguise);
  const client = new RawClient(portOf(node));
  onTestFinished(() => void client.socket.destroy());
  await accepted;
  unsubscribe("net.server.socket", disguise);
  return client;
}

function command(line: string): string {
  const words = line.split(" ");
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
}

async function post(node: EmbeddedNode, path: string, body: object, token = ""): Promise<string> {
  const headers = token === "" ? {} : { authorization: token };
  const options = { method: "POST", headers, body: JSON.stringify(body) };
  const reply = await fetch(`${node.clientUrl}/v3/auth/${path}`, options);
  expect(reply.status).toBe(200);
  return ((await reply.json()) as { readonly token: string }).token;
}

/** Resolves with what disables authentication again. */
async function enableUsers(node: EmbeddedNode): Promise<() => Promise<unknown>> {
  const root = { name: "root", password: "secret" };
  await post(node, "user/add", root);
  await post(node, "user/grant", { user: "root", role: "root" });
  await post(node, "enable", {});
  return async () => post(node, "disable", {}, await post(node, "authenticate", root));
}

const remote = "192.0.2.7";
const waysOut = /protected mode.*auth enable.*--client-cert-auth.*--protected-mode=false/;

async function expectDenied(client: RawClient, word: string): Promise<void> {
  const line = await client.line();
  expect(line.split(" ")[0]).toBe(word);
  expect(line).toMatch(waysOut);
  expect(await client.reads("<closed>")).toBe("<closed>");
}

// The system does not tell the address of a connection that was reset.
it.each([remote, "::ffff:192.0.2.7", "2001:db8::1", undefined])("refuses %s", async (address) => {
  await using node = await startNode({ memory: true });
  await expectDenied((await connectFrom(address, node)).send(command("SET k v")), "-DENIED");
  await expectDenied(
    (await connectFrom(address, node)).send("set k 0 0 1\r\nv\r\n"),
    "CLIENT_ERROR",
  );
  const binary = (await connectFrom(address, node)).send(`\x80\x0a${"\0".repeat(22)}`);
  const answer = await binary.line();
  expect(answer.slice(0, 8)).toBe("\x81\x0a\0\0\0\0\0\x20");
  expect(answer).toMatch(waysOut);

  expect(await (await connectFrom("127.0.0.1", node)).send(command("GET k")).line()).toBe("$-1");
  expect(await (await connectFrom("::1", node)).send("get k\r\n").line()).toBe("END");
});

it.each([
  [true, "::ffff:127.0.0.2", "yes"],
  [false, remote, "no"],
])(
  "with protectedMode %s serves %s, and CONFIG GET says %s",
  async (protectedMode, from, shown) => {
    await using node = await startNode({ memory: true, protectedMode });
    expect(await (await connectFrom(from, node)).send("get k\r\n").line()).toBe("END");
    const client = (await connectFrom(from, node)).send(command("CONFIG GET protected-mode"));
    const expected = command(`protected-mode ${shown}`);
    expect(await client.reads(expected)).toBe(expected);
    const change = command(`CONFIG SET protected-mode ${protectedMode ? "no" : "yes"}`);
    expect(await client.send(change).line()).toMatch(
      /^-ERR CONFIG SET failed .* --protected-mode$/,
    );
  },
);

it("follows auth enable and auth disable, also on open connections", async () => {
  await using node = await startNode({ memory: true });
  const disableUsers = await enableUsers(node);
  const redis = await connectFrom(remote, node);
  const memcached = await connectFrom(remote, node);
  expect(await redis.send(command("AUTH root secret")).line()).toBe("+OK");
  expect(await memcached.send("set k 0 0 11\r\nroot secret\r\n").line()).toBe("STORED");
  const monitor = (await connectFrom(remote, node)).send(
    command("AUTH root secret") + command("MONITOR"),
  );
  expect([await monitor.line(), await monitor.line()]).toEqual(["+OK", "+OK"]);

  await disableUsers();
  expect(await monitor.reads("<closed>")).toBe("<closed>");
  await expectDenied(redis.send(command("GET k")), "-DENIED");
  await expectDenied(memcached.send("get k\r\n"), "CLIENT_ERROR");
});
