// TLS between the members of a running cluster is turned on as docs/operations/security.md says.

import { expect, test } from "vitest";
import { CertificateFolder } from "../../support/certificates.ts";
import { printed } from "../../support/control.ts";
import { freePorts } from "../../support/ports.ts";
import { ClusterProcesses, type MemberProcess } from "../../support/processes.ts";
import { addFlags, peerFlags } from "../../tls/members.ts";
import { askRedis } from "../ask-member.ts";
import { blocksOf } from "./pages.ts";

test("two rounds of restarts, with a write on each member after each step", async () => {
  using folder = new CertificateFolder();
  const ca = folder.authority("ca");
  await using cluster = await ClusterProcesses.start(3);
  const blocks = blocksOf("docs/operations/security.md", "TLS for a running cluster");
  const ports = await freePorts(3);
  const secureOf = (member: MemberProcess): string =>
    `127.0.0.1:${ports[cluster.members.indexOf(member)]}`;
  const placed = (at: number, member: MemberProcess): string =>
    (blocks[at] ?? "")
      .trim()
      .replace("10.0.0.1:2380", `127.0.0.1:${member.options.peerPort}`)
      .replace("10.0.0.1:2390", secureOf(member));
  let count = 0;
  const expectServing = async (): Promise<void> => {
    for (const member of cluster.members.filter(({ running }) => running)) {
      expect(await askRedis(member, "INCR", "count")).toBe(++count);
    }
  };
  const restart = async (member: MemberProcess, ...flags: string[]): Promise<void> => {
    await member.stop();
    await expectServing();
    addFlags(member, ...flags);
    await member.start();
    await expectServing();
  };
  const quoratectl = (line: string) =>
    printed([`--endpoints=${cluster.endpoints.join()}`, ...line.split(" ")]);

  for (const member of cluster.members) {
    const files = peerFlags(ca, ca.leaf(member.options.name)).slice(0, -1);
    await restart(member, ...files, placed(0, member));
  }
  for (const member of cluster.members) {
    const list = await quoratectl("member list");
    const [id = ""] = new RegExp(`^\\w+(?=.*${member.options.name})`, "m").exec(list) ?? [];
    await quoratectl(placed(1, member).replace("quoratectl ", "").replace("<id>", id));
    await expectServing();
  }
  for (const member of cluster.members) {
    const url = `https://${secureOf(member)}`;
    await restart(member, `--listen-peer-urls=${url}`, "--peer-client-cert-auth");
    await expect(fetch(`http://127.0.0.1:${member.options.peerPort}`)).rejects.toThrow(
      "fetch failed",
    );
  }
}, 180_000);
