// The files in deploy/ fit each other and the server. Tools check what they know, where they are
// installed. test/cluster/deployed.test.ts runs the same configurations.

import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Redis } from "ioredis";
import { StatefulSet } from "kubernetes-models/apps/v1/StatefulSet";
import { NetworkPolicy } from "kubernetes-models/networking.k8s.io/v1/NetworkPolicy";
import { PodDisruptionBudget } from "kubernetes-models/policy/v1/PodDisruptionBudget";
import { Service } from "kubernetes-models/v1/Service";
import { expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { startTestCluster } from "../../src/testing/index.ts";
import { serverCommand } from "../support/processes.ts";

function isInstalled(program: string): boolean {
  return spawnSync(program, ["--version"]).status === 0;
}

const folder = fileURLToPath(new URL("../../deploy", import.meta.url));
const read = (path: string): string => readFileSync(join(folder, path), "utf8");

interface Dashboard {
  readonly panels: readonly { readonly targets: readonly { readonly expr: string }[] }[];
}
interface Rules {
  readonly groups: readonly { readonly rules: readonly { readonly expr: string }[] }[];
}

test("the server has each metric that dashboard and alerts ask for", async () => {
  const dashboard = JSON.parse(read("grafana/quorate.json")) as Dashboard;
  const alerts = parse(read("prometheus/alerts.yml")) as Rules;
  const expressions = [
    ...dashboard.panels.flatMap(({ targets }) => targets),
    ...alerts.groups.flatMap(({ rules }) => rules),
  ].map(({ expr }) => expr);
  const asked = new Set(expressions.flatMap((text) => text.match(/\b[a-z]+_[a-z_]+\b/g) ?? []));
  const cluster = await startTestCluster(2);
  try {
    const node = await cluster.leader();
    // Some are there once there is something to tell.
    const redis = new Redis(node.clientUrl.replace("http", "redis"));
    await redis.ping();
    redis.disconnect();
    const alarm = JSON.stringify({ action: "ACTIVATE", alarm: "CORRUPT", memberID: "7" });
    await fetch(`${node.clientUrl}/v3/maintenance/alarm`, { method: "POST", body: alarm });
    const text = await (await fetch(`${node.clientUrl}/metrics`)).text();
    const given = new Set(
      [...text.matchAll(/^# TYPE (\S+) (\S+)/gm)].map(([, name = "", type]) =>
        type === "histogram" ? `${name}_bucket` : name,
      ),
    );
    const functions = /^(?:histogram_quantile|(?:last|max)_over_time|rate_interval|__.*)$/;
    const labels = /^(?:grpc_(?:method|code)|exported_version|\w*kubernetes_\w+)$/;
    const missing = [...asked].filter(
      (name) => !given.has(name) && !functions.test(name) && !labels.test(name),
    );
    expect(asked.size).toBeGreaterThan(20);
    expect(missing).toEqual([]);
  } finally {
    await cluster.close();
  }
}, 90_000);

test("a member that was removed does not count as unreachable", async () => {
  await using cluster = await startTestCluster(3);
  const leader = await cluster.leader();
  const gone = cluster.members.find((member) => member !== leader) ?? expect.fail("a follower");
  const { memberId } = gone.status();
  const links = async (): Promise<string[]> => {
    const text = await (await fetch(`${leader.clientUrl}/metrics`)).text();
    return [...text.matchAll(/^etcd_network_active_peers\S+ (\d)/gm)]
      .map(([, is = ""]) => is)
      .sort();
  };
  await expect.poll(links).toEqual(["1", "1"]);
  await gone.kill();
  await expect.poll(links).toEqual(["0", "1"]);
  const body = JSON.stringify({ ID: String(BigInt.asUintN(64, memberId)) });
  const remove = async (): Promise<number> =>
    (await fetch(`${leader.clientUrl}/v3/cluster/member/remove`, { method: "POST", body })).status;
  // It is refused until the others have been connected for some time.
  await expect.poll(remove).toBe(200);
  await expect.poll(links).toEqual(["1"]);
});

test.skipIf(!isInstalled("promtool"))("promtool accepts the alerts", () => {
  const file = join(folder, "prometheus/alerts.yml");
  expect(execFileSync("promtool", ["check", "rules", file], { encoding: "utf8" })).toContain(
    "SUCCESS",
  );
});

test.skipIf(!isInstalled("promtool"))("the alerts find annotated pods, and no etcd", () => {
  const file = fileURLToPath(new URL("alerts.test.yml", import.meta.url));
  const { stdout, stderr } = spawnSync("promtool", ["test", "rules", file], { encoding: "utf8" });
  expect(stdout + stderr).toContain("SUCCESS");
});

test("the dashboard shows only what reports Quorate's version", () => {
  const text = read("grafana/quorate.json");
  const expressions = (JSON.parse(text) as Dashboard).panels.flatMap(({ targets }) => targets);
  expect(expressions.filter(({ expr }) => !expr.includes('instance=~"$instance"'))).toEqual([]);
  expect(text).toMatch(/label_values\(quorate_version\{.*\}, instance\)/);
});

test.skipIf(!isInstalled("systemd-analyze"))("systemd accepts the unit", () => {
  const directory = mkdtempSync(join(tmpdir(), "quorate-unit-"));
  try {
    const unit = join(directory, "quorate.service");
    writeFileSync(
      unit,
      read("systemd/quorate.service").replace("/usr/bin/quorate", () => serverCommand),
    );
    // It prints what it does not know and ignores.
    const args = ["-c", 'systemd-analyze verify "$0" 2>&1', unit];
    expect(execFileSync("/bin/sh", args, { encoding: "utf8" })).toBe("");
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});

type Labels = Readonly<Record<string, string>>;
interface Port {
  readonly name: string;
  readonly containerPort?: number;
  readonly targetPort?: string;
}
interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly clusterIP?: string;
    readonly selector: Labels & { readonly matchLabels?: Labels };
    readonly podSelector?: { readonly matchLabels: Labels };
    readonly ingress?: readonly { readonly ports: readonly { readonly port: string }[] }[];
    readonly ports: readonly Port[];
    readonly serviceName: string;
    readonly replicas: number;
    readonly template: {
      readonly metadata: { readonly labels: Labels };
      readonly spec: { readonly containers: readonly { readonly ports: readonly Port[] }[] };
    };
  };
}

test("the Kubernetes manifests keep to the schemas of Kubernetes", () => {
  const schemas = { NetworkPolicy, PodDisruptionBudget, Service, StatefulSet };
  for (const document of parseAllDocuments(read("kubernetes/quorate.yml"))) {
    const manifest = document.toJS() as { readonly kind: keyof typeof schemas };
    const Schema = schemas[manifest.kind] as new (data: object) => { validate(): void };
    expect(() => new Schema(manifest).validate()).not.toThrow();
    expect(() => new Schema({ ...manifest, spec: 1 }).validate()).toThrow("spec must be object");
  }
});

test("the Kubernetes manifests name each other's labels, ports and services", () => {
  const documents = parseAllDocuments(read("kubernetes/quorate.yml"));
  expect(documents.flatMap(({ errors }) => errors)).toEqual([]);
  const manifests = documents.map((document) => document.toJS() as Manifest);
  const set = manifests.find(({ kind }) => kind === "StatefulSet") ?? expect.fail("a StatefulSet");
  const { labels } = set.spec.template.metadata;
  const ports = set.spec.template.spec.containers[0]?.ports.map(({ name }) => name);
  for (const { kind, spec } of manifests) {
    const selector = spec.podSelector ?? spec.selector;
    expect([kind, selector.matchLabels ?? selector]).toEqual([kind, labels]);
  }
  const rules = manifests.flatMap(({ spec }) => spec.ingress ?? []);
  expect(rules.flatMap((rule) => rule.ports.map(({ port }) => port)).sort()).toEqual(
    ports?.toSorted(),
  );
  const services = manifests.filter(({ kind }) => kind === "Service");
  for (const { targetPort } of services.flatMap(({ spec }) => spec.ports)) {
    expect(ports).toContain(targetPort);
  }
  const headless = services.find(({ spec }) => spec.clusterIP === "None");
  expect(headless?.metadata.name).toBe(set.spec.serviceName);
});
