// `quoratectl lock NAME -- COMMAND`: the command and its children end before the lock passes on.

import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, it } from "vitest";
import { acquireLock } from "../../src/client/recipes/index.ts";
import { Quorate } from "../../src/client/sdk/index.ts";
import { startTestNode, type TestMember } from "../../src/testing/index.ts";
import { Running } from "./running.ts";

const lost = "Error: the lock was lost while the command ran\n";
let node: TestMember;
let store: Quorate;

beforeAll(async () => {
  node = await startTestNode();
  store = new Quorate({ endpoints: [node.endpoint] });
});
afterAll(async () => {
  store.close();
  await node[Symbol.asyncDispose]();
});

function start(args: string[], endpoint = node.endpoint): Running {
  return new Running("quoratectl", args, { env: { ETCDCTL_ENDPOINTS: endpoint } });
}

/** The fields behind the name in /proc/PID/stat: state, parent, ... */
function statusOf(pid: number): string[] {
  try {
    return readFileSync(`/proc/${pid}/stat`, "latin1").split(") ")[1]?.split(" ") ?? [];
  } catch {
    return ["Z"];
  }
}
const isRunning = (pid: number): boolean => statusOf(pid)[0] !== "Z";

/** A command that ignores SIGTERM, with a child, an orphan, and a child in a session of its own. */
async function holdStubbornly(name: string, endpoint?: string) {
  const script = `trap '' TERM; sleep 60 & echo $!; (sleep 60 & echo $!); setsid sleep 60 & echo $! $$ $PPID up; wait`;
  const lock = start(["lock", name, "--ttl=5", "--", "sh", "-c", script], endpoint);
  const pids = (await lock.until("up")).match(/\d+/g)?.map(Number) ?? [];
  const supervisor = pids.pop() ?? 0;
  expect(pids.filter(isRunning)).toHaveLength(4);
  return { lock, pids, supervisor, quoratectl: Number(statusOf(supervisor)[1]) };
}

it.each(["revoked", "deleted"])("ends its command when its key is %s", async (name) => {
  const { lock, pids } = await holdStubbornly(name);
  using _ = lock;
  const { key = "", leaseId = 0n } = (await store.range({ prefix: `${name}/` }).first()) ?? {};
  await (name === "revoked" ? store.client.leaseRevoke(leaseId) : store.delete(key));
  expect(await lock.end()).toMatchObject({ exit: 1, err: lost });
  expect(pids.filter(isRunning)).toEqual([]);
});

it("ends its command when the store is gone", async () => {
  await using own = await startTestNode();
  const { lock, pids } = await holdStubbornly("cut-off", own.endpoint);
  using _ = lock;
  await own.kill();
  expect(await lock.end()).toMatchObject({ exit: 1, err: lost });
  expect(pids.filter(isRunning)).toEqual([]);
});

it.each(["SIGKILL", "SIGSTOP"])(
  "has no command left for the next holder after %s",
  async (signal) => {
    const { lock, pids, quoratectl } = await holdStubbornly(signal);
    using _ = lock;
    process.kill(quoratectl, signal);
    await using _next = await acquireLock(store, signal);
    expect(pids.filter(isRunning)).toEqual([]);
  },
);

it("ends its command when the supervisor is killed", async () => {
  const { lock, pids, supervisor } = await holdStubbornly("unsupervised");
  using _ = lock;
  process.kill(supervisor, "SIGKILL");
  expect(await lock.end()).toMatchObject({ exit: 1, err: expect.stringContaining("supervisor") });
  expect(pids.filter(isRunning)).toEqual([]);
});

it.each(["INT", "TERM", "HUP"] as const)(
  "passes SIG%s on, and holds until the end",
  async (name) => {
    const cleanUp = `${process.execPath} dist/cli/quoratectl.js get --keys-only "$ETCD_LOCK_KEY"; exit 9`;
    const script = `trap '${cleanUp}' ${name}; echo up; sleep 60 & wait`;
    using lock = start(["lock", name, "--", "sh", "-c", script]);
    await lock.until("up");
    const { exit, out } = await lock.signal(`SIG${name}`);
    expect([exit, out]).toEqual([9, expect.stringContaining(`${name}/`)]);
    expect(await store.count({ prefix: `${name}/` })).toBe(0);
  },
);

it("lets a command run for longer than the time to live", async () => {
  using lock = start(["lock", "long", "--ttl=4", "--", "sleep", "5"]);
  expect(await lock.end()).toEqual({ exit: 0, out: "", err: "" });
});

it("passes over nested names, as `elect` does", async () => {
  await using _nested = await acquireLock(store, "jobs/report");
  using lock = start(["lock", "jobs", "--", "echo", "mine"]);
  expect(await lock.end()).toEqual({ exit: 0, out: "mine\n", err: "" });
  using listener = start(["elect", "jobs", "--listen"]);
  using leader = start(["elect", "jobs", "host-1"]);
  const shown = await leader.until("host-1\n");
  expect(await listener.until("host-1\n")).toBe(shown);
  await store.delete(shown.split("\n")[0] ?? "");
  expect(await leader.end()).toMatchObject({ exit: 1, err: "Error: elect: session expired\n" });
});
