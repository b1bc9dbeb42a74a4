// The TCP gateway forwards connections intact, round-robin, and skips unreachable members.

import { spawn, spawnSync } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { afterEach, expect, test } from "vitest";
import { silentLogger } from "../../src/base/index.ts";
import { readGateway, TcpGateway } from "../../src/cli/tcp-gateway.ts";
import { KvClient } from "../support/kv-client.ts";
import { freePorts } from "../support/ports.ts";
import { ClusterProcesses, serverCommand } from "../support/processes.ts";

const host = "127.0.0.1";
const open: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of open.splice(0)) {
    await close();
  }
});

/** A server that answers each byte with its name, and a half-closed connection with "end". */
async function echo(name: string, port: number): Promise<Server> {
  const sockets = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.add(socket);
    socket.on("data", () => socket.write(name));
    socket.on("end", () => socket.end("end"));
    socket.on("error", () => socket.destroy());
  });
  await new Promise<void>((resolve) => server.listen(port, host, resolve));
  open.push(() => {
    sockets.forEach((socket) => socket.destroy());
    server.close();
  });
  return server;
}

async function gatewayTo(ports: readonly number[], retryDelayMs = 60_000): Promise<number> {
  const endpoints = ports.map((port) => ({ host, port }));
  const listen = { host, port: 0 };
  const gateway = new TcpGateway({ listen, endpoints, retryDelayMs }, silentLogger);
  open.push(() => gateway.close());
  return gateway.listen();
}

/** What comes back for one byte and a half-close; "" for a connection that is only closed. */
async function ask(port: number): Promise<string> {
  const socket = connect({ host, port, allowHalfOpen: true });
  let text = "";
  socket.on("data", (chunk: Buffer) => {
    text += chunk.toString();
    if (!text.includes("end")) {
      socket.end();
    }
  });
  socket.on("error", () => socket.destroy());
  socket.on("end", () => socket.end());
  socket.write("x");
  await once(socket, "close");
  return text;
}

test("members take turns, and a half-closed connection is answered to its end", async () => {
  const [a = 0, b = 0] = await freePorts(2);
  await echo("a", a);
  await echo("b", b);
  const port = await gatewayTo([a, b]);
  expect([await ask(port), await ask(port), await ask(port)]).toEqual(["aend", "bend", "aend"]);
});

/** The sockets that this process gets from now on, as a channel of Node.js tells them. */
function socketsOf(channel: string): Socket[] {
  const sockets: Socket[] = [];
  const add = (message: unknown): unknown => sockets.push((message as { socket: Socket }).socket);
  subscribe(channel, add);
  open.push(() => unsubscribe(channel, add));
  return sockets;
}

test("a slow client gets the end of its answer, although the member has closed", async () => {
  const [place = 0] = await freePorts(1);
  const server = createServer({ allowHalfOpen: true });
  await once(server.listen(place, host), "listening");
  open.push(() => server.close());
  const port = await gatewayTo([place]);
  const [accepted, dialed] = [socketsOf("net.server.socket"), socketsOf("net.client.socket")];
  const client = connect({ host, port, allowHalfOpen: true }).end();
  const [member] = (await once(server, "connection")) as [Socket];
  const [toClient, toMember] = [accepted[0], dialed[1]] as [Socket, Socket];
  await once(member.resume(), "end");
  // Until the system takes no more, and a rest waits in the gateway.
  while (toClient.writableLength === 0) {
    member.write(Buffer.alloc(8_000));
    await once(toMember, "data");
    await setImmediate();
  }
  member.end();
  await once(toMember, "close");
  await once(client.resume(), "close");
  expect(client.bytesRead).toBe(member.bytesWritten);
});

test("a member that is away is passed over, and used again when it is back", async () => {
  const [a = 0, b = 0] = await freePorts(2);
  await echo("b", b);
  const port = await gatewayTo([a, b], 100);
  expect([await ask(port), await ask(port)]).toEqual(["bend", "bend"]);
  await echo("a", a);
  await expect
    .poll(async () => [await ask(port), await ask(port)].sort(), { timeout: 10_000 })
    .toEqual(["aend", "bend"]);
});

test("where all were away, the first that is back is used at once", async () => {
  const [a = 0, b = 0] = await freePorts(2);
  const port = await gatewayTo([a, b]);
  expect(await ask(port)).toBe("");
  await echo("b", b);
  expect(await ask(port)).toBe("bend");
});

test("where nobody is there the connection is closed", async () => {
  const [a = 0] = await freePorts(1);
  expect(await ask(await gatewayTo([a]))).toBe("");
});

test("the command serves a client through it, and ends on a signal", async () => {
  await using cluster = await ClusterProcesses.start(1);
  const [port = 0] = await freePorts(1);
  const args = ["gateway", "start", `--endpoints=${cluster.endpoints[0]}`];
  const child = spawn(serverCommand, [...args, "--listen-addr", `${host}:${port}`]);
  open.push(() => child.kill("SIGKILL"));
  let log = "";
  child.stderr.on("data", (chunk: Buffer) => (log += chunk.toString()));
  await expect.poll(() => log, { timeout: 20_000 }).toContain("ready to proxy client requests");
  const client = new KvClient(`${host}:${port}`);
  await client.put("through", "it", 10_000);
  expect((await client.range({ key: Buffer.from("through") })).count).toBe(1);
  client.close();
  const second = spawnSync(serverCommand, [...args, `--listen-addr=${host}:${port}`]);
  expect([second.status, String(second.stderr)]).toEqual([
    1,
    expect.stringMatching(/^quorate: .*address already in use.*\n$/),
  ]);
  const ended = once(child, "exit");
  child.kill("SIGTERM");
  expect(await ended).toEqual([0, null]);
});

test("arguments", async () => {
  const resolver = {
    recordsOf: (service: string) =>
      service.includes("-ssl")
        ? Promise.resolve([{ name: "a.example.", port: 1 }])
        : Promise.resolve([{ name: "b.example", port: 2 }]),
    addressesOf: () => Promise.resolve([]),
  };
  expect(await readGateway([])).toBeUndefined();
  expect(await readGateway(["start"])).toEqual({
    listen: { host, port: 23790 },
    endpoints: [{ host, port: 2379 }],
    retryDelayMs: 60_000,
  });
  const before = ["--endpoints=a:1", "--retry-delay", "5s", "start", "--listen-addr=:2"];
  expect(await readGateway(before)).toEqual({
    listen: { host, port: 2 },
    endpoints: [{ host: "a", port: 1 }],
    retryDelayMs: 5_000,
  });
  expect(await readGateway(["--endpoints=a:1"])).toBeUndefined();
  await expect(readGateway(["start", "now"])).rejects.toThrow(
    'unknown command "gateway start now"',
  );
  const found = ["start", "--discovery-srv=example", "--insecure-discovery"];
  expect((await readGateway(found, resolver))?.endpoints).toEqual([
    { host: "a.example", port: 1 },
    { host: "b.example", port: 2 },
  ]);
  await expect(readGateway(["start", "--endpoints="])).rejects.toThrow("must name a member");
  await expect(readGateway(["start", "--retry-delay=0s"])).rejects.toThrow("must be >0");
  const without = { ...resolver, recordsOf: () => Promise.reject(new Error("ENOTFOUND")) };
  await expect(readGateway(["start", "--discovery-srv=example"], without)).rejects.toThrow(
    "found no members (_etcd-client-ssl._tcp.example: ENOTFOUND)",
  );
  await expect(readGateway(["stop"])).rejects.toThrow('unknown command "gateway stop"');
  await expect(readGateway(["start", "--endpoint=a:1"])).rejects.toThrow("Unknown option");
  await expect(readGateway(["start", "--endpoints=a"])).rejects.toThrow("form host:port");
  await expect(readGateway(["start", "--retry-delay=1"])).rejects.toThrow("--retry-delay");
});
