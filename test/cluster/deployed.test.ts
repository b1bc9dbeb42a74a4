// The configurations in deploy/ and the image's, run as processes: only addresses and
// directories are replaced.

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Cluster, Redis } from "ioredis";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { Quorate } from "../../src/client/sdk/index.ts";
import { commandOf } from "../ctl/running.ts";
import { freePorts } from "../support/ports.ts";
import { serverCommand, withTimeout } from "../support/processes.ts";

const read = (path: string): Promise<string> =>
  readFile(new URL(`../../deploy/${path}`, import.meta.url), "utf8");

let directory: string;
const running = new Set<ChildProcess>();
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-deployed-"));
});
afterAll(async () => {
  for (const child of running) {
    child.kill("SIGKILL");
  }
  await rm(directory, { recursive: true, force: true });
});

/** Resolves when the member is ready. */
async function start(args: string[], env: Record<string, string> = {}): Promise<ChildProcess> {
  const child = spawn(serverCommand, args, {
    stdio: ["ignore", "ignore", "pipe"],
    env: { ...process.env, ...env },
  });
  running.add(child);
  let log = "";
  const ready = new Promise<void>((resolve, reject) => {
    child.stderr?.on("data", (text: Buffer) => {
      log += text.toString();
      if (log.includes("ready to serve client requests")) {
        resolve();
      }
    });
    child.once("close", () => {
      running.delete(child);
      reject(new Error(`the member has ended:\n${log}`));
    });
  });
  await withTimeout(ready, 60_000, () => `the member is not ready:\n${log}`);
  return child;
}

async function stop(child: ChildProcess): Promise<void> {
  const ended = new Promise((resolve) => child.once("close", resolve));
  child.kill("SIGTERM");
  expect(await withTimeout(ended, 20_000, () => "the member does not stop")).toBe(0);
}

/** Stands in for `kubectl create secret` and `apply`: the files go to ./secret, as a pod has them. */
const kubectl = `mkdir -p secret
for word; do
  case $word in --from-file=*) pair=\${word#*=}; cp "\${pair#*=}" "secret/\${pair%%=*}";; esac
done`;

/** Runs a script of deploy/ in a new folder, twice as for a renewal, and returns the folder. */
function makeCertificates(kind: string, args: string[]): string {
  const cwd = join(directory, `${kind}-certificates`);
  mkdirSync(cwd);
  const tools = { kubectl, quoratectl: `exec ${commandOf("quoratectl").join(" ")} "$@"` };
  for (const [name, text] of Object.entries(tools)) {
    writeFileSync(join(cwd, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  }
  const script = fileURLToPath(new URL(`../../deploy/${kind}/certificates.sh`, import.meta.url));
  const env = { ...process.env, PATH: `${cwd}:${process.env["PATH"]}` };
  execFileSync(script, args, { cwd, env });
  execFileSync(script, args, { cwd, env });
  return cwd;
}

function credentialsOf(folder: string, owner = "client-root") {
  const text = (name: string): string => readFileSync(join(folder, "certs", name), "utf8");
  return { ca: text("members-ca.crt"), cert: text(`${owner}.crt`), key: text(`${owner}.key`) };
}

/** That each port takes its own kind of certificate alone, and that monitoring needs none. */
async function expectProtected(folder: string, member: string, [client, peer, metrics]: number[]) {
  const isServed = (port: number | undefined, credentials: object): Promise<boolean> =>
    new Promise((resolve) => {
      const options = { host: "127.0.0.1", port, path: "/version", agent: false, ...credentials };
      get(options, (reply) => resolve(reply.resume().statusCode === 200)).on("error", () =>
        resolve(false),
      );
    });
  const user = credentialsOf(folder);
  const callers = [{ ca: user.ca }, user, credentialsOf(folder, `member-${member}`)];
  expect(await Promise.all(callers.map((each) => isServed(client, each)))).toEqual([
    false,
    true,
    false,
  ]);
  expect(await Promise.all(callers.map((each) => isServed(peer, each)))).toEqual([
    false,
    false,
    true,
  ]);
  const statusOf = (port: number | undefined, path: string, method = "GET") =>
    fetch(`http://127.0.0.1:${port}${path}`, { method }).then(
      ({ ok }) => ok,
      () => false,
    );
  expect([await statusOf(client, "/version"), await statusOf(peer, "/version")]).toEqual([
    false,
    false,
  ]);
  for (const path of ["/livez", "/readyz", "/metrics"]) {
    expect([path, await statusOf(metrics, path)]).toEqual([path, true]);
  }
  expect(await statusOf(metrics, "/v3/cluster/member/list", "POST")).toBe(false);
  const redis = new Redis({ host: "127.0.0.1", port: client ?? 0, tls: user });
  expect(await redis.set("a", "1").finally(() => redis.disconnect())).toBe("OK");
}

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } };
}
interface StatefulSet {
  readonly kind: string;
  readonly spec: {
    readonly template: {
      readonly spec: { readonly containers: readonly { readonly env: readonly Variable[] }[] };
    };
  };
}

/** As Kubernetes makes it for a pod in the namespace "shop". */
function podEnvironment(manifest: string, pod: string): Record<string, string> {
  const set = parseAllDocuments(manifest)
    .map((document) => document.toJS() as StatefulSet)
    .find(({ kind }) => kind === "StatefulSet");
  const fields: Record<string, string> = { "metadata.name": pod, "metadata.namespace": "shop" };
  const environment: Record<string, string> = {};
  for (const { name, value, valueFrom } of set?.spec.template.spec.containers[0]?.env ?? []) {
    environment[name] =
      value?.replace(/\$\((\w+)\)/g, (whole, other: string) => environment[other] ?? whole) ??
      fields[valueFrom?.fieldRef.fieldPath ?? ""] ??
      "";
  }
  return environment;
}

test("the StatefulSet is protected, and its rolling restart fails no write", async () => {
  const manifest = await read("kubernetes/quorate.yml");
  const folder = makeCertificates("kubernetes", ["shop"]);
  const certificate = new X509Certificate(await readFile(join(folder, "secret/member.crt")));
  for (const host of ["quorate-2.quorate-members.shop.svc", "quorate.shop.svc", "quorate"]) {
    expect(certificate.checkHost(host)).toBeDefined();
  }
  const ports = await freePorts(9);
  const environmentOf = (ordinal: number): Record<string, string> => {
    const name = `quorate-${ordinal}`;
    const here = (text: string): string =>
      text
        .replaceAll("0.0.0.0", `${name}.quorate-members.shop.svc`)
        .replace(
          /quorate-(\d)\.quorate-members\.shop\.svc:(\d+)/g,
          (_, index: string, port: string) => {
            return `127.0.0.1:${ports[3 * Number(index) + Number(port) - 2379]}`;
          },
        )
        .replace(/^\/data/, join(directory, name))
        .replace(/^\/certs/, join(folder, "secret"));
    return Object.fromEntries(
      Object.entries(podEnvironment(manifest, name)).map(([variable, value]) => [
        variable,
        here(value),
      ]),
    );
  };
  const members = await Promise.all([0, 1, 2].map((ordinal) => start([], environmentOf(ordinal))));
  await expectProtected(folder, "quorate", ports);

  const endpoints = [0, 3, 6].map((index) => `https://127.0.0.1:${ports[index]}`);
  const { ca, cert, key } = credentialsOf(folder);
  const tls = { ca, certificate: cert, privateKey: key };
  // grpc-js drops the calls of a draining connection if a ping falls due then, whatever the server.
  const store = new Quorate({ endpoints, tls, pingIntervalMs: 600_000 });
  let isOver = false;
  let written = 0;
  const writers = Array.from({ length: 6 }, async (_, writer) => {
    while (!isOver) {
      await store.put(`writer/${writer}`, String(written++));
    }
  });
  const restart = async (): Promise<void> => {
    for (const ordinal of [2, 1, 0]) {
      await stop(members[ordinal] as ChildProcess);
      members[ordinal] = await start([], environmentOf(ordinal));
      const before = written;
      await expect.poll(() => written, { timeout: 20_000 }).toBeGreaterThan(before + 50);
    }
  };
  try {
    await Promise.race([restart(), Promise.all(writers)]);
  } finally {
    isOver = true;
  }
  await Promise.all(writers);
  store.close();
  await Promise.all(members.map(stop));
}, 180_000);

test("the command of the systemd unit starts a protected member", async () => {
  const unit = await read("systemd/quorate.service");
  const [program, ...args] = /^ExecStart=(.*)$/m.exec(unit)?.[1]?.split(" ") ?? [];
  expect(program).toBe("/usr/bin/quorate");
  const settings = parse(await read("systemd/quorate.yml")) as Record<string, string>;
  expect(`/var/lib/${/^StateDirectory=(.*)$/m.exec(unit)?.[1]}`).toBe(settings["data-dir"]);
  const folder = makeCertificates("systemd", ["node1=10.0.0.1"]);
  const ports = await freePorts(3);
  // A member alone, since the others of the example would be on other machines.
  const here = JSON.stringify({
    ...settings,
    "data-dir": join(directory, "systemd"),
    "initial-cluster": settings["initial-cluster"]?.split(",")[0],
  })
    .replace(",https://127.0.0.1:2379", "")
    .replace(/10\.0\.0\.1:(\d+)/g, (_, port: string) => `127.0.0.1:${ports[Number(port) - 2379]}`)
    .replaceAll("/etc/quorate/certs", join(folder, "certs/node1"));
  const file = join(directory, "quorate.yml");
  await writeFile(file, here);
  const member = await start(args.map((arg) => arg.replace("/etc/quorate/quorate.yml", file)));
  await expectProtected(folder, "node1", ports);
  await stop(member);
}, 90_000);

test("cluster and sentinel clients of a second container stay with it", async () => {
  const image = [...(await read("../Dockerfile")).matchAll(/^(?:ENV)? +(QUORATE_\w+)=(\S+)/gm)];
  const [port = 0, peerPort] = await freePorts(2);
  // Each container has an address of its own, and the same ports.
  const hosts = ["127.0.0.1", "127.0.0.2"];
  const containers = hosts.map((host) => {
    const variables = image.map(([, name = "", value = ""]) => [
      name,
      (name.includes("LISTEN") ? value.replace("0.0.0.0", host) : value)
        .replace(":2379", `:${port}`)
        .replace(":2380", `:${peerPort}`)
        .replace("/data", join(directory, host)),
    ]);
    return start([], Object.fromEntries(variables) as Record<string, string>);
  });
  const members = await Promise.all(containers);
  const second = [{ host: "127.0.0.2", port }];
  const clients = [new Cluster(second), new Redis({ sentinels: second, name: "mymaster" })];
  const direct = hosts.map((host) => new Redis({ host, port }));
  try {
    await Promise.all(clients.map((client) => client.incr("writes")));
    expect(await Promise.all(direct.map((client) => client.get("writes")))).toEqual([null, "2"]);
  } finally {
    [...clients, ...direct].forEach((client) => client.disconnect());
  }
  await Promise.all(members.map(stop));
}, 90_000);

test("cluster and sentinel clients are sent to the addresses that take Redis clients", async () => {
  const ports = await freePorts(9);
  const url = (index: number): string => `http://127.0.0.1:${ports[index]}`;
  const members = await Promise.all(
    [0, 1, 2].map((i) =>
      start([
        ...[`--name=m${i}`, `--data-dir=${join(directory, `m${i}`)}`, "--redis=false"],
        ...[`--listen-client-urls=${url(i)}`, `--advertise-client-urls=${url(i)}`],
        ...[`--listen-peer-urls=${url(3 + i)}`, `--initial-advertise-peer-urls=${url(3 + i)}`],
        `--initial-cluster=m0=${url(3)},m1=${url(4)},m2=${url(5)}`,
        // The last one serves none at all.
        ...(i < 2 ? [`--listen-redis-urls=${url(6 + i)}`] : []),
      ]),
    ),
  );
  for (const port of ports.slice(6, 8)) {
    const seeds = [{ host: "127.0.0.1", port }];
    const direct = new Redis({ host: "127.0.0.1", port });
    const clients = [new Cluster(seeds), new Redis({ sentinels: seeds, name: "mymaster" })];
    try {
      const told = async () =>
        String(await direct.cluster("NODES"))
          .match(/(?<=:)\d+(?=@)/g)
          ?.sort();
      await expect.poll(told).toEqual(ports.slice(6, 8).map(String).sort());
      expect(await Promise.all(clients.map((client) => client.set("a", "1")))).toEqual([
        "OK",
        "OK",
      ]);
    } finally {
      [direct, ...clients].forEach((client) => client.disconnect());
    }
  }
  await Promise.all(members.map(stop));
}, 90_000);
