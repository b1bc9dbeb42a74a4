// quoratectl's non-gRPC requests use the same address as its calls: metrics, Redis commands, and
// connection diagnosis.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { addressOf } from "../../src/ctl/address.ts";
import { control, printed } from "../support/control.ts";
import { ClusterProcesses } from "../support/processes.ts";

const directory = mkdtempSync(join(tmpdir(), "quorate-addresses-"));
const plain = `unix://${join(directory, "plain")}`;
const secure = `unixs://${join(directory, "secure")}`;
let cluster: ClusterProcesses;

beforeAll(async () => {
  const urls = `${plain},${secure}`;
  const flags = ["--auto-tls", `--listen-client-urls=${urls}`, `--advertise-client-urls=${urls}`];
  cluster = await ClusterProcesses.start(1, flags);
});

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});

it.each([
  [[`--endpoints=${plain}`]],
  [[`--endpoints=unix://${relative(".", join(directory, "plain"))}`]],
  [[`--endpoints=${secure}`, "--insecure-transport=false", "--insecure-skip-tls-verify"]],
])("reads metrics and Redis' keys through a socket: %#", async (flags) => {
  const top = await printed([...flags, "top", "--interval=100ms", "-w=fields"]);
  expect(top).toMatch(/"memory" : "\d/i);
  const exported = await control([...flags, "export", "--redis"]);
  expect(exported).toMatchObject({ exit: 0, out: expect.stringMatching(/^REDIS/) });
});

it.each([
  [`unix://${join(directory, "absent")}`, "no such socket"],
  [secure.replace("unixs:", "unix:"), "TLS"],
  [secure, "its certificate is not signed by --cacert"],
  ["127.0.0.1:99999", "Port should be"],
])("says why nobody answers: %#", async (endpoint, cause) => {
  const timeouts = ["--command-timeout=200ms", "--dial-timeout=200ms"];
  const { exit, err } = await control([`--endpoints=${endpoint}`, ...timeouts, "get", "a"]);
  expect([exit, err.split(`Hint: ${endpoint}: `)[1]]).toEqual([1, expect.stringContaining(cause)]);
});

it.each([
  ["https://member:443", { host: "member", port: 443, tls: {} }],
  ["member", { host: "member", port: 443 }],
  ["http://[fe80::1%1]:80/", { host: "fe80::1%1", port: 80 }],
  ["unix:member.sock", { host: "localhost", port: 443, path: "member.sock" }],
])("reads %s as the client does", (endpoint, address) => {
  expect(addressOf(endpoint, undefined)).toEqual(address);
});
