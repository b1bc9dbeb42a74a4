// The server process from start to exit, on a real port and a real data directory.

import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { createConnection } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { connect, keyBytes } from "../../src/client/transport/index.ts";
import { ClusterProcesses, type MemberProcess, serverCommand } from "../support/processes.ts";
import { freePorts } from "../support/ports.ts";

let folder = "";
let cluster: ClusterProcesses;
let member: MemberProcess;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "quorate-lifecycle-"));
  // The gate is ignored, with a warning.
  cluster = await ClusterProcesses.create(1, ["--feature-gates=PriorityRequest=true"]);
  [member] = cluster.members as [MemberProcess];
  await member.start();
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

function dataDir(name: string): string {
  return `--data-dir=${join(folder, "made", name)}`;
}

/** Starts a second server that must fail; its exit code and the last line of its log. */
function startSecond(...args: string[]): { readonly status: number | null; readonly line: string } {
  const { status, stderr } = spawnSync(serverCommand, args, {
    encoding: "utf8",
    timeout: 20_000,
  });
  const last = stderr.trimEnd().split("\n").at(-1) ?? "";
  return { status, line: (JSON.parse(last) as { readonly msg: string }).msg };
}

function urls(clientPort: number, peerPort: number): string[] {
  return [
    `--listen-client-urls=http://127.0.0.1:${clientPort}`,
    `--advertise-client-urls=http://127.0.0.1:${clientPort}`,
    `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
    `--initial-advertise-peer-urls=http://127.0.0.1:${peerPort}`,
  ];
}

describe("a server that runs", () => {
  it("serves clients", async () => {
    await using client = connect({ endpoints: [member.endpoint] });
    await client.put({ key: keyBytes("a"), value: keyBytes("1") });
    const { count } = await client.range({ key: keyBytes("a") });
    expect(count).toBe(1);
  });

  it("has a pool of 16 threads once it is used", () => {
    // Only Linux shows the threads of a process as files.
    if (process.platform !== "linux") {
      return;
    }
    const threads = readdirSync(`/proc/${member.pid}/task`).length;
    const bare = spawnSync(process.execPath, [
      "-e",
      "console.log(require('fs').readdirSync('/proc/self/task').length)",
    ]);
    expect(threads - Number(bare.stdout.toString())).toBeGreaterThanOrEqual(16);
  });

  it("keeps others from its data directory", async () => {
    const ports = await freePorts(2);
    const { dataDirectory, name } = member.options;
    const flags = [`--name=${name}`, `--data-dir=${dataDirectory}`];
    const { status, line } = startSecond(...flags, ...urls(ports[0] ?? 0, ports[1] ?? 0));
    expect(status).toBe(1);
    expect(line).toContain(`failed to start: the data directory ${dataDirectory} is in use`);
  });

  it("keeps others from its ports", async () => {
    const [port = 0] = await freePorts(1);
    const { clientPort, peerPort } = member.options;
    const client = startSecond(dataDir("second"), ...urls(clientPort, port));
    expect(client.status).toBe(1);
    expect(client.line).toMatch(
      new RegExp(`^failed to start: cannot listen on 127.0.0.1:${clientPort}: the address is`),
    );
    const peer = startSecond(dataDir("third"), ...urls(port, peerPort));
    expect(peer.status).toBe(1);
    expect(peer.line).toMatch(
      new RegExp(`^failed to start: cannot listen on 127.0.0.1:${peerPort}: the address is`),
    );
  });

  it("stops when it is told to while it waits for the others", async () => {
    await using waiting = await ClusterProcesses.create(3);
    const [alone] = waiting.members as [MemberProcess];
    const end = alone.start().catch(String);
    await expect.poll(() => alone.log, { timeout: 20_000 }).toContain("no link to peer");
    alone.signal("SIGTERM");
    expect(await end).toMatch(/^Error: node1 ended \(0\)/);
    expect(alone.log).toContain('"msg":"stopped"');
    expect(alone.log).not.toContain("ready to serve");
  });

  it("ends at once on a second signal, while a client holds up its stop", async () => {
    await using held = await ClusterProcesses.create(1);
    const [slow] = held.members as [MemberProcess];
    await slow.start();
    const socket = createConnection(slow.options.clientPort, "127.0.0.1").on("error", () => {});
    socket.write(
      "POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n",
    );
    await once(socket, "data");
    // Those that come soon after the first are taken for the same one.
    await expect.poll(() => (slow.signal("SIGINT"), slow.running)).toBe(false);
    expect(slow.log).toContain("second signal; exiting at once");
    expect(slow.log).not.toContain('"msg":"stopped"');
  });

  it("stops when it is told to, and starts again on its data", async () => {
    await member.stop("SIGTERM");
    expect(member.log).toContain('"msg":"stopped"');
    await member.start();
    await using client = connect({ endpoints: [member.endpoint] });
    const { kvs } = await client.range({ key: keyBytes("a") });
    expect(kvs.map((kv) => Buffer.from(kv.value).toString())).toEqual(["1"]);
  });

  it("names the line of the source that has written each line of its log", () => {
    const written = member.log
      .trimEnd()
      .split("\n")
      .map((line) => {
        const { caller, msg } = JSON.parse(line) as {
          readonly caller: string;
          readonly msg: string;
        };
        const [file = "", number] = caller.split(":");
        const source = readFileSync(new URL(`../../src/${file}`, import.meta.url), "utf8");
        return { msg, source: source.split("\n")[Number(number) - 1] };
      });
    for (const { msg, source } of written) {
      expect(source, msg).toMatch(/logger(?:\.\w+|\[.*\])\(/);
    }
    const sourceOf = (text: string): string | undefined =>
      written.find(({ msg }) => msg.startsWith(text))?.source?.trim();
    expect(sourceOf("stopped")).toBe('logger.info({}, "stopped");');
    expect(sourceOf("feature gate")).toBe("logger[notice.level](notice.fields, notice.message);");
  });
});
