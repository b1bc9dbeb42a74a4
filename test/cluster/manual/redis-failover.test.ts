// The configurations of docs/redis-failover.md run from the page, with users on, through two kills
// of the leader and a SENTINEL FAILOVER. Only the addresses are changed.

import { execFileSync } from "node:child_process";
import { mkdtempDisposable, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { printed } from "../../support/control.ts";
import { freePorts } from "../../support/ports.ts";
import { ClusterProcesses, type MemberProcess } from "../../support/processes.ts";
import { available, run } from "../../support/programs.ts";
import { askRedis } from "../ask-member.ts";
import { blocksOf, Program, python, root } from "./pages.ts";
import { killLeader, leaderOf } from "../leader.ts";

const page = "docs/redis-failover.md";
const env = { REDIS_PASSWORD: "a-long-password", PYTHONUNBUFFERED: "1" };

/** Each prints a line for each round that has worked, and ends at the first error. */
const inNode = (round: string): string => `
  for (let round = 0; ; round++) {
    ${round}
    await new Promise((resolve) => setTimeout(resolve, 50));
  }`;
const inPython = (round: string): string => `
import itertools, time
for round in itertools.count():
    ${round}
    time.sleep(0.05)`;
const setAndGet = (key: string): string => `await redis.set("${key}", String(round));
  if ((await redis.get("${key}")) !== String(round)) throw new Error("lost");
  console.log("ok");`;
const setAndGetIn = (client: string): string =>
  `${client}.set("${client}", round); assert int(${client}.get("${client}")) == round; print("ok")`;

function programsOf(placed: (heading: string) => string, proxyPort: number) {
  const [ioredis, redisPy] = [placed("ioredis"), placed("redis-py")];
  const proxied = `redis://app:${env.REDIS_PASSWORD}@127.0.0.1:${proxyPort}`;
  return {
    "ioredis.mjs": ioredis + inNode(setAndGet("ioredis")),
    "bullmq.mjs": `${ioredis + placed("BullMQ")} worker.on("completed", () => console.log("ok"));
      ${inNode('await queue.add("mail", {});')}`,
    "node-redis.mjs": placed("node-redis") + inNode(setAndGet("node-redis")),
    "proxied.mjs": `import { Redis } from "ioredis";
      const redis = new Redis("${proxied}").on("error", console.error);
      ${inNode(setAndGet("proxied"))}`,
    "plain.py": redisPy + inPython(setAndGetIn("client")),
    "site_cache.py": `${redisPy + placed("Django")}
from django.conf import settings
settings.configure(CACHES=CACHES)
from django.core.cache import cache${inPython(setAndGetIn("cache"))}`,
    "tasks.py": `${redisPy + placed("Celery")}
@app.task(name="work")
def work(): os.write(1, b"ok\\n")
import sys
if sys.argv[1:] == ["worker"]: app.worker_main(["--quiet", "worker", "--pool=solo"])
${inPython("work.delay()")}`,
  };
}

/** The same port on 127.0.0.1 to 3 might be taken, so each host gets the port of its member. */
function withAddresses(code: string, ports: readonly number[], proxyPort: number): string {
  const portOf = `[0, ${ports.join()}]`;
  return code
    .replace("127.0.0.1:6379", `127.0.0.1:${proxyPort}`)
    .replaceAll(/10\.0\.0\.(\d):2379/g, (_, n: string) => `127.0.0.1:${ports[Number(n) - 1]}`)
    .replace("{ host, port: 2379 }", `{ host: "127.0.0.1", port: ${portOf}[host.at(-1)] }`)
    .replace("(host, 2379)", `("127.0.0.1", ${portOf}[int(host[-1])])`);
}

test.skipIf(!available("haproxy", "-v") || !available(python, "-c", "import celery, django"))(
  "no client of the page sees an error",
  async () => {
    await using cluster = await ClusterProcesses.start(3);
    await using folder = await mkdtempDisposable(join(tmpdir(), "quorate-failover-"));
    const ports = cluster.members.map(({ options }) => options.clientPort);
    const [proxyPort = 0] = await freePorts(1);
    const placed = (heading: string): string =>
      withAddresses(blocksOf(page, heading).join(""), ports, proxyPort);
    const setUser = placed("Failover for Redis clients").replace("2379", `${ports[0]} -e`);
    execFileSync("sh", ["-c", setUser], { env: { ...process.env, ...env } });
    for (const line of ["user add root:root", "user grant-role root root", "auth enable"]) {
      await printed([`--endpoints=${cluster.endpoints.join()}`, ...line.split(" ")]);
    }
    await symlink(join(root, "node_modules"), join(folder.path, "node_modules"));
    await writeFile(join(folder.path, "haproxy.cfg"), placed("HAProxy"));
    const start = (command: string, ...args: string[]) =>
      new Program(command, args, folder.path, env);
    const programs = new Map([["haproxy", start("haproxy", "-db", "-f", "haproxy.cfg")]]);
    for (const [name, code] of Object.entries(programsOf(placed, proxyPort))) {
      await writeFile(join(folder.path, name), code);
      programs.set(name, start(name.endsWith(".py") ? python : process.execPath, name));
    }
    programs.set("worker", start(python, "tasks.py", "worker"));

    const allGoOn = async (): Promise<void> => {
      for (const [name, program] of programs) {
        const isSilent = name === "haproxy" || name === "tasks.py";
        const goal = isSilent ? 0 : program.out.length + 10 * "ok\n".length;
        const isDone = (): boolean => program.out.length >= goal || !program.isRunning;
        await expect.poll(isDone, { timeout: 60_000, message: name }).toBe(true);
        expect(program.isRunning, `${name}: ${program.err}`).toBe(true);
      }
    };
    await allGoOn();
    await killLeader(cluster, allGoOn);
    const former = await leaderOf(cluster);
    const follower = cluster.members.find((each) => each !== former) as MemberProcess;
    const failover = ["-u", `redis://root:root@${follower.endpoint}`, "sentinel", "failover"];
    expect(await run("redis-cli", ...failover, "mymaster")).toBe("OK\n");
    expect(await leaderOf(cluster)).not.toBe(former);
    await former.stop();
    await allGoOn();
    await former.start();
    await killLeader(cluster, allGoOn);
  },
  400_000,
);

test("SENTINEL FAILOVER needs another voter", async () => {
  await using cluster = await ClusterProcesses.start(1);
  const failover = (name: string) =>
    askRedis(cluster.members[0] as MemberProcess, "SENTINEL", "FAILOVER", name);
  await expect(failover("mymaster")).rejects.toThrow(/^NOGOODSLAVE/);
  await expect(failover("other")).rejects.toThrow("No such master");
});

test.skipIf(!available("/usr/bin/python3", "-c", "import redis"))(
  "--redis-cluster admits clients that ask INFO",
  async () => {
    await using cluster = await ClusterProcesses.start(3, ["--redis-cluster"]);
    const { endpoint, options } = cluster.members[0] as MemberProcess;
    const script = `from redis.cluster import RedisCluster
print(RedisCluster("127.0.0.1", ${options.clientPort}).incr("a"))`;
    expect(await run("/usr/bin/python3", "-c", script)).toBe("1\n");
    const report = await run("redis-cli", "--cluster", "check", endpoint);
    expect(report).toMatch(/1 keys in 1 masters[\s\S]*All 16384 slots covered/);
  },
  60_000,
);
