// Members that began with different data have the same ids and the same log. They must not form a
// cluster, in which each would give its own answers.

import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { control, printed } from "../../support/control.ts";
import { ClusterProcesses, type MemberProcess } from "../../support/processes.ts";

type Three = [MemberProcess, MemberProcess, MemberProcess];

const refusal = "did not begin with the same data";
let directory: string;

const ask = (member: MemberProcess, ...args: string[]): Promise<string> =>
  printed([`--endpoints=${member.endpoint}`, "--command-timeout=20s", ...args]);

async function restore({ options }: MemberProcess, backup: string): Promise<void> {
  await rm(options.dataDirectory, { recursive: true, force: true });
  await printed([
    "snapshot",
    "restore",
    join(directory, backup),
    `--name=${options.name}`,
    `--data-dir=${options.dataDirectory}`,
    `--initial-advertise-peer-urls=http://127.0.0.1:${options.peerPort}`,
    ...options.flags.filter((flag) => flag.startsWith("--initial-")),
  ]);
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-restores-"));
  await using cluster = await ClusterProcesses.start(1);
  const [member] = cluster.members as Three;
  for (const backup of ["older", "newer"]) {
    await ask(member, "put", "k", backup);
    await ask(member, "snapshot", "save", join(directory, backup));
  }
});

afterAll(() => rm(directory, { recursive: true, force: true }));

test.each<[string, (members: Three) => Promise<unknown>]>([
  ["was not restored", () => Promise.resolve()],
  ["was restored from another backup", ([, , odd]) => restore(odd, "older")],
  [
    "is left from the old cluster",
    async (members) => {
      await Promise.all(members.map((member) => member.start()));
      await ask(members[2], "put", "k", "stale");
      await Promise.all(members.map((member) => member.stop("SIGKILL")));
    },
  ],
])(
  "a member that %s stops, and joins once it has the same backup",
  { timeout: 90_000 },
  async (_, prepare) => {
    await using cluster = await ClusterProcesses.create(3);
    const [first, second, odd] = cluster.members as Three;
    await prepare([first, second, odd]);
    await Promise.all([restore(first, "newer"), restore(second, "newer")]);
    await Promise.all([first.start(), second.start()]);
    await expect(odd.start()).rejects.toThrow(/ended \(1\)[^]*did not begin with the same data/);
    await expect.poll(() => first.log + second.log).toContain(refusal);
    await restore(odd, "newer");
    await odd.start();
    for (const member of cluster.members) {
      expect(await ask(member, "get", "k")).toBe("k\nnewer\n");
    }
  },
);

test("an empty member gives way to a single restored one", { timeout: 90_000 }, async () => {
  await using cluster = await ClusterProcesses.create(3);
  const [first, second] = cluster.members as Three;
  await restore(first, "newer");
  const started = first.start();
  await expect(second.start()).rejects.toThrow(refusal);
  await restore(second, "newer");
  await Promise.all([started, second.start()]);
  expect(await ask(second, "get", "k")).toBe("k\nnewer\n");
});

test("a copy of another member's directory is refused, and the original is not", async () => {
  await using cluster = await ClusterProcesses.create(3);
  const [first, second, third] = cluster.members as Three;
  const startOnCopy = async (): Promise<void> => {
    await rm(second.options.dataDirectory, { recursive: true, force: true });
    await cp(first.options.dataDirectory, second.options.dataDirectory, { recursive: true });
    await second.start();
  };
  await restore(first, "newer");
  await expect(startOnCopy()).rejects.toThrow("but the flags are those of node2");
  await Promise.all([restore(second, "newer"), restore(third, "newer")]);
  await Promise.all(cluster.members.map((member) => member.start()));
  await expect.poll(() => ask(first, "member", "list")).not.toContain("unstarted");
  await second.stop();
  await first.stop();
  await expect(startOnCopy()).rejects.toThrow("belongs to member node1");
  await first.start();
  expect(await ask(first, "get", "k")).toBe("k\nnewer\n");
}, 90_000);

test("doctor finds members that were each restored as a cluster of one", async () => {
  await using cluster = await ClusterProcesses.create(2, ["--initial-cluster-state=existing"]);
  for (const member of cluster.members) {
    const target = `--data-dir=${member.options.dataDirectory}`;
    await printed(["snapshot", "restore", join(directory, "newer"), target]);
    await member.start();
  }
  const [one, other] = cluster.endpoints;
  const { exit, out } = await control([`--endpoints=${one},${other},http://${one}`, "doctor"]);
  expect(out).toContain(`2 separate clusters: ${one}, http://${one}; ${other}`);
  expect(exit).toBe(5);
}, 90_000);

test("a restored cluster is a new one: its leader reads under a lease", async () => {
  await using cluster = await ClusterProcesses.create(2, ["--lease-reads"]);
  await Promise.all(cluster.members.map((member) => restore(member, "newer")));
  await Promise.all(cluster.members.map((member) => member.start()));
  const metrics = (): Promise<string[]> =>
    Promise.all(cluster.endpoints.map(async (at) => (await fetch(`http://${at}/metrics`)).text()));
  await expect
    .poll(async () => (await metrics()).join().includes("\nquorate_read_lease 1"))
    .toBe(true);
}, 90_000);
