// What was written for etcd starts here: files with every key of etcd's sample file, files with the
// keys of older guides, and every flag of the help of the `etcd` on the PATH.

import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { buildConfig, collectSettings, type ServerConfig } from "../../src/cli/index.ts";
import { lookUpFlag } from "../../src/cli/flags/index.ts";
import { etcdInstalled } from "../storage/etcd-snapshot/etcd-tools.ts";

let folder = "";
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "quorate-etcd-files-"));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** The configuration that a file gives, and the flags that it warns of. */
function load(text: string): { readonly config: ServerConfig; readonly warned: unknown[] } {
  const path = join(folder, "etcd.yml");
  writeFileSync(path, text);
  const flags = new Map([["config-file", { text: path, origin: "--config-file" }]]);
  const { config, notices } = buildConfig(collectSettings(flags, {}), false);
  const warnings = notices.filter(({ level }) => level === "warn");
  return { config, warned: warnings.map(({ fields }) => (fields as { flag?: string }).flag) };
}

/** Every key of etcd's sample file, with the values of a single member. */
const sampleKeys = `
name: first
data-dir:
wal-dir:
snapshot-count: 10000
heartbeat-interval: 100
election-timeout: 1000
quota-backend-bytes: 0
listen-peer-urls: http://localhost:2380
listen-client-urls: http://localhost:2379
max-snapshots: 5
max-wals: 5
cors:
initial-advertise-peer-urls: http://localhost:2380
advertise-client-urls: http://localhost:2379
discovery:
discovery-fallback: 'proxy'
discovery-proxy:
discovery-srv:
initial-cluster:
initial-cluster-token: 'sample'
initial-cluster-state: 'new'
strict-reconfig-check: false
enable-v2: true
enable-pprof: true
proxy: 'off'
proxy-failure-wait: 5000
proxy-refresh-interval: 30000
proxy-dial-timeout: 1000
proxy-write-timeout: 5000
proxy-read-timeout: 0
client-transport-security: &security
  cert-file:
  key-file:
  client-cert-auth: false
  trusted-ca-file:
  auto-tls: false
peer-transport-security: *security
self-signed-cert-validity: 1
log-level: debug
logger: zap
log-outputs: [stderr]
force-new-cluster: false
auto-compaction-mode: periodic
auto-compaction-retention: "1"
cipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384]
tls-min-version: 'TLS1.2'
tls-max-version: 'TLS1.3'
`;

it("takes a file with every key of etcd's sample", () => {
  const { config, warned } = load(sampleKeys);
  expect(config).toMatchObject({ name: "first", log: { level: "debug" } });
  expect(warned).toEqual(["discovery-fallback", "enable-v2", "enable-pprof"]);
});

it("takes the keys of older files, and those that only files have", () => {
  const { config, warned } = load(`
client-transport-security:
  ca-file: old.pem
  cert-file: a.pem
  key-file: a.key
  trusted-ca-file: ca.pem
  allowed-cn: [reader, writer]
peer-transport-security:
  ca-file: old.pem
  cert-file: b.pem
  key-file: b.key
  peer-client-cert-auth: true
debug: true
log-package-levels: etcdserver=DEBUG
log-output: default
`);
  expect(config.clientTls).toMatchObject({
    trustedCaFile: "ca.pem",
    allowedCommonNames: ["reader", "writer"],
  });
  expect(config.peerTls).toMatchObject({ clientCertAuth: true, trustedCaFile: "" });
  expect(warned).toEqual(
    expect.arrayContaining(["ca-file", "peer-ca-file", "debug", "log-package-levels"]),
  );
  expect(warned).not.toContain("log-output");
});

it.each(["on", "readonly"])("refuses to be a proxy: %s", (mode) => {
  expect(() => load(`proxy: "${mode}"`)).toThrow(/etcd\.yml: proxy cannot be used: .*gateway/);
});

it.skipIf(!etcdInstalled())("knows every flag of the etcd on the PATH", () => {
  const help = spawnSync("etcd", ["--help"], { encoding: "utf8" });
  const names = [...`${help.stdout}${help.stderr}`.matchAll(/^ {2}--([\w.-]+)/gm)].map(
    ([, name = ""]) => name,
  );
  expect(names.length).toBeGreaterThan(50);
  expect(names.filter((name) => lookUpFlag(name).kind === "unknown")).toEqual([]);
});
