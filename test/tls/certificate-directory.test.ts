// The certificates that `quoratectl certs` makes: whom they are for, and what is never overwritten.

import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { CertificateDirectory } from "../../src/tls/index.ts";
import { control } from "../support/control.ts";

const dayMs = 24 * 3_600_000;
let folder = "";
let path = "";
let directory: CertificateDirectory;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "quorate-certs-"));
  path = join(folder, "certs");
  directory = new CertificateDirectory(path);
  await directory.createAuthorities();
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const read = (name: string): Buffer => readFileSync(join(path, name));
const certificate = (name: string): X509Certificate => new X509Certificate(read(`${name}.crt`));

it("signs members and clients with an authority each", async () => {
  const hosts = ["10.0.0.1", "FD00::1", "a.example", "*.b.example"];
  const made = await directory.issueMember("a", hosts, 30);
  expect(made.hosts).toEqual(
    [...hosts, "localhost", "127.0.0.1", "::1"].map((host) => host.replace("FD", "fd")),
  );
  expect(made.notAfter.getTime() - Date.now()).toBeGreaterThan(29 * dayMs);
  await directory.issueClient("jörg/admin", 30);
  const [members, clients] = [certificate("members-ca"), certificate("clients-ca")];
  const [member, client] = [certificate("member-a"), certificate("client-j%C3%B6rg%2Fadmin")];
  expect([members.ca, clients.ca, member.ca, client.ca]).toEqual([true, true, false, false]);
  expect([member.verify(members.publicKey), client.verify(clients.publicKey)]).toEqual([
    true,
    true,
  ]);
  expect([member.checkIssued(members), client.checkIssued(clients)]).toEqual([true, true]);
  expect([member.checkIssued(clients), client.checkIssued(members)]).toEqual([false, false]);
  expect(client.toLegacyObject().subject.CN).toBe("jörg/admin");
  expect(client.toLegacyObject().ext_key_usage).toEqual(["1.3.6.1.5.5.7.3.2"]);
  expect(member.toLegacyObject().ext_key_usage).toHaveLength(2);
});

it("keeps each key, and lets nobody else read it", async () => {
  await directory.issueMember("a", ["a.example"], 30);
  await directory.issueClient("root", 30);
  const keys = ["members-ca", "clients-ca", "member-a", "client-root"].map((name) => `${name}.key`);
  const before = keys.map(read);
  expect(keys.map((name) => statSync(join(path, name)).mode & 0o777)).toEqual(
    keys.map(() => 0o600),
  );
  await expect(directory.createAuthorities()).rejects.toThrow("members-ca.key exists");
  await directory.issueMember("a", ["other.example"], 30);
  const serials = directory
    .list()
    .map((file) => new X509Certificate(readFileSync(file.path)).serialNumber);
  const renewed = await directory.renew(60);
  expect(renewed.map(({ subject }) => subject)).toEqual(["root", "a"]);
  expect(renewed[1]?.hosts).toContain("other.example");
  expect(renewed[1]?.hosts).not.toContain("a.example");
  expect(serials).not.toContain(certificate("member-a").serialNumber);
  expect(keys.map(read)).toEqual(before);
});

it("renews for keys that were moved away, and never replaces an authority", async () => {
  await directory.issueMember("a", ["a.example"], 30);
  const [member, authority] = [certificate("member-a"), read("members-ca.crt")];
  rmSync(join(path, "member-a.key"));
  await directory.renew(60);
  expect(certificate("member-a").serialNumber).not.toBe(member.serialNumber);
  expect(certificate("member-a").publicKey.equals(member.publicKey)).toBe(true);
  // For a key that is lost.
  await directory.issueMember("a", ["a.example"], 30);
  expect(certificate("member-a").checkPrivateKey(createPrivateKey(read("member-a.key")))).toBe(
    true,
  );
  ["members-ca.key", "clients-ca.key"].forEach((name) => rmSync(join(path, name)));
  await expect(directory.renew(4_000)).rejects.toThrow(/members-ca.key is missing$/);
  await expect(directory.createAuthorities()).rejects.toThrow("members-ca.crt exists");
  expect(read("members-ca.crt")).toEqual(authority);
});

it("renews an authority that would end too early, for the same key", async () => {
  const old = certificate("members-ca");
  await directory.issueMember("a", ["a.example"], 5_000);
  // No certificate outlives the authority that signed it.
  expect(certificate("member-a").validTo).toBe(old.validTo);
  const [authority] = await directory.renew(3_650);
  expect(authority?.path).toBe(join(path, "members-ca.crt"));
  expect(certificate("members-ca").serialNumber).not.toBe(old.serialNumber);
  expect(certificate("member-a").checkIssued(old)).toBe(true);
  expect(certificate("member-a").verify(old.publicKey)).toBe(true);
});

it.each([
  [["certs", "member", "a"], "needs the member's name, and the host names"],
  [["certs", "member", "a", "https://a:2380"], "give it without a port"],
  [["certs", "client", ""], 'the name "" does not fit'],
  [["certs", "client", "x".repeat(65)], "does not fit in a certificate"],
  [["certs", "client", "a", "--days=0"], "--days must be at least 1"],
  [["certs", "ca"], "members-ca.key exists"],
  [["certs", "renew", "a"], "certs renew takes no arguments"],
  [["certs", "list", "--dir=/nonexistent"], "quoratectl certs ca makes the authorities"],
] as const)("refuses %j", async (args, message) => {
  const given = args.some((arg) => arg.startsWith("--dir")) ? args : [...args, `--dir=${path}`];
  const { exit, err } = await control(given);
  expect(exit).not.toBe(0);
  expect(err).toContain(message);
});
