// --force-new-cluster on a member whose log ends with a change of the members, as when that change
// has cost the quorum, or was an attempt to regain it.

import { expect, onTestFinished, test } from "vitest";
import { toLogIndex } from "../../../src/base/index.ts";
import { openDataDirectory } from "../../../src/storage/index.ts";
import { ConfChange, ConfChangeStepKind } from "../../../src/wire/index.ts";
import { control, printed } from "../../support/control.ts";
import { ClusterProcesses, MemberProcess } from "../../support/processes.ts";

/** Nobody listens there: the port is reserved. */
const peerUrls = ["http://127.0.0.1:1"];

async function appendChange(
  path: string,
  kind: ConfChangeStepKind,
  isOfSelf: boolean,
): Promise<void> {
  const disk = await openDataDirectory(path);
  const { identity, entries, snapshot, hardState } = disk.recovered;
  const steps = [{ kind, memberId: isOfSelf ? identity.memberId : 77n, peerUrls }];
  const data = ConfChange.encode({ origin: 0n, sequence: 0, steps });
  const index = toLogIndex(((entries.at(-1) ?? snapshot)?.index ?? 0) + 1);
  const entry = { index, term: hardState.term, kind: "confChange", data } as const;
  await disk.wal.append({ hardState: undefined, snapshot: undefined, entries: [entry] });
  await disk.close();
}

test.each([
  ["adds a voter", ConfChangeStepKind.ADD_VOTER, false],
  ["adds a learner", ConfChangeStepKind.ADD_LEARNER, false],
  ["removes the survivor", ConfChangeStepKind.REMOVE, true],
])("a change that %s has no effect", { timeout: 90_000 }, async (_, kind, isOfSelf) => {
  await using cluster = await ClusterProcesses.start(2);
  const [survivor] = cluster.members as [MemberProcess];
  const at = `--endpoints=${survivor.endpoint}`;
  await printed([at, "put", "kept", "yes"]);
  await Promise.all(cluster.members.map((member) => member.stop("SIGKILL")));
  await appendChange(survivor.options.dataDirectory, kind, isOfSelf);
  const forced = new MemberProcess({ ...survivor.options, flags: ["--force-new-cluster"] });
  onTestFinished(() => forced.stop("SIGKILL"));
  for (const member of [forced, survivor]) {
    await member.start();
    expect(await printed([at, "member", "list"])).toMatch(/^\w+, started, node1, .*false\n$/);
    expect(await printed([at, "get", "kept"])).toBe("kept\nyes\n");
    await member.stop("SIGKILL");
  }
});

test("the last voter is refused its removal also without the strict check", async () => {
  await using cluster = await ClusterProcesses.start(1, ["--strict-reconfig-check=false"]);
  const at = `--endpoints=${cluster.endpoints[0]}`;
  const [id = ""] = (await printed([at, "member", "list"])).split(",");
  expect((await control([at, "member", "remove", id])).err).toContain("not enough started members");
});
