// make-mirror never silently loses leases, keys of other protocols, or changes undone by a restore.

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { describe, expect, it, onTestFinished } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import { type Client, connect } from "../../../src/client/transport/index.ts";
import { runControl } from "../../../src/ctl/main.ts";
import { type EmbeddedNode, startNode } from "../../../src/server/start-node.ts";
import { RawClient, talk } from "../../protocols/redis/support/front-end-world.ts";
import { control, printed } from "../../support/control.ts";
import { MemoryIo } from "../../support/memory-io.ts";
import { freePorts } from "../../support/ports.ts";

/** A cluster of one member that keeps its addresses, and so its id. */
class Side {
  readonly directory = mkdtempSync(join(tmpdir(), "quorate-mirror-"));
  readonly port: number;
  readonly url: string;
  readonly client: Client;
  readonly #peerUrl: string;
  readonly #data = join(this.directory, "data");
  #node: EmbeddedNode | undefined;

  private constructor([port = 0, peerPort]: readonly number[]) {
    this.port = port;
    this.url = `http://127.0.0.1:${port}`;
    this.#peerUrl = `http://127.0.0.1:${peerPort}`;
    this.client = connect({ endpoints: [this.url] });
  }

  static async open(): Promise<Side> {
    const side = new Side(await freePorts(2));
    onTestFinished(async () => {
      side.client.close();
      await side.stop();
      rmSync(side.directory, { recursive: true });
    });
    await side.start();
    return side;
  }

  async start(): Promise<void> {
    const addresses = { clientUrls: this.url, peerUrls: this.#peerUrl };
    this.#node = await startNode({ dataDir: this.#data, ...addresses });
  }

  async stop(): Promise<void> {
    await this.#node?.close();
  }

  run(...args: string[]): Promise<string> {
    return printed([`--endpoints=${this.url}`, ...args]);
  }

  async leaseOf(key: string): Promise<bigint | undefined> {
    return (await this.client.range({ key: utf8(key) })).kvs[0]?.lease;
  }

  /** Resolves with what puts it back, and leaves the member stopped. */
  async backUp(isBumped: boolean): Promise<() => Promise<void>> {
    const backup = join(this.directory, "backup");
    if (isBumped) {
      await this.run("snapshot", "save", backup);
    } else {
      await this.stop();
      cpSync(this.#data, backup, { recursive: true });
      await this.start();
    }
    return async () => {
      await this.stop();
      rmSync(this.#data, { recursive: true });
      if (!isBumped) {
        cpSync(backup, this.#data, { recursive: true });
        return;
      }
      await printed([
        ...["snapshot", "restore", backup, `--data-dir=${this.#data}`],
        ...["--bump-revision=1000", "--mark-compacted"],
        `--initial-cluster=default=${this.#peerUrl}`,
        `--initial-advertise-peer-urls=${this.#peerUrl}`,
      ]);
    };
  }
}

async function openSides() {
  const [source, destination] = await Promise.all([Side.open(), Side.open()]);
  const checkpoint = `--checkpoint=${join(source.directory, "checkpoint")}`;
  const args = [`--endpoints=${source.url}`, "make-mirror", checkpoint, destination.url];
  const follow = () => {
    const io = new MemoryIo();
    const exit = runControl(args, { XDG_CONFIG_HOME: "/nonexistent" }, io);
    const stop = (): Promise<number> => (io.interrupt(), exit);
    onTestFinished(() => stop().then(() => undefined));
    return { io, exit, stop };
  };
  const once = (...flags: string[]) => control([...args, "--once", ...flags]);
  return { source, destination, follow, once };
}

describe("keys of other protocols", () => {
  it("are left out only where a flag or a prefix says so", async () => {
    const { source, destination, once } = await openSides();
    await source.run("put", "app/a", "1");
    const redis = new Redis(source.port, "127.0.0.1", { db: 3 });
    await redis.mset("a", 1, "b", 2);
    redis.disconnect();
    (await talk(new RawClient(source.port), [["set k 0 0 1;v", "STORED;"]])).socket.destroy();
    // A member that has just started has nothing in memory to count.
    await source.stop();
    await source.start();
    const text = "the source also has 2 keys of Redis clients and 1 keys of Memcached clients";
    const refused = { exit: 1, out: "", err: expect.stringContaining(text) };
    expect(await once("--dest-prefix=copy/")).toEqual(refused);
    expect(await control([`--endpoints=${source.url}`, "export"])).toEqual(refused);
    expect(await destination.leaseOf("app/a")).toBeUndefined();

    expect(await once("--etcd-only")).toEqual({ exit: 0, out: "1\n", err: "" });
    expect(await source.run("make-mirror", "--once", "--prefix=app/", destination.url)).toBe("1\n");
    expect(await source.run("export", "--etcd-only")).toContain('"keys":1');
    expect(await source.run("export", "app/")).toContain('"keys":1');
  });
});

describe("leases", () => {
  it("come along with the time that they have left, unless --no-leases is given", async () => {
    const { source, destination, once } = await openSides();
    await source.client.leaseGrant({ id: 7n, ttl: 30 });
    await source.client.put({ key: utf8("session"), lease: 7n });
    await source.client.put({ key: utf8("timed"), lease: -5_000n });
    expect((await once()).exit).toBe(0);
    expect(await destination.client.leaseTimeToLive({ id: 7n })).toMatchObject({ grantedTtl: 30 });
    expect(await destination.leaseOf("session")).toBe(7n);
    const id = (await destination.leaseOf("timed")) as bigint;
    const { grantedTtl } = await destination.client.leaseTimeToLive({ id });
    expect(grantedTtl).toBeGreaterThan(4_900);
    expect(grantedTtl).toBeLessThan(5_010);

    await source.run("make-mirror", "--once", "--no-leases", destination.url);
    expect([await destination.leaseOf("session"), await destination.leaseOf("timed")]).toEqual([
      0n,
      0n,
    ]);
  });

  it("are renewed while the mirror runs, end without it, and come back with it", async () => {
    const { source, destination, follow } = await openSides();
    const first = follow();
    await source.client.leaseGrant({ id: 7n, ttl: 4 });
    const renewals = setInterval(
      () => void source.client.leaseKeepAliveOnce(7n).catch(() => 0),
      200,
    );
    onTestFinished(() => clearInterval(renewals));
    await source.client.put({ key: utf8("k"), lease: 7n });
    await expect.poll(() => destination.leaseOf("k")).toBe(7n);
    // A key that outlives one with a longer lease was renewed.
    await destination.client.put({ key: utf8("clock"), lease: -5n });
    await expect.poll(() => destination.leaseOf("clock")).toBeUndefined();
    expect(await destination.leaseOf("k")).toBe(7n);

    await destination.client.leaseRevoke(7n);
    await source.client.put({ key: utf8("second"), lease: 7n });
    await expect.poll(() => destination.leaseOf("k")).toBe(7n);
    await expect.poll(() => destination.leaseOf("second")).toBe(7n);

    await first.stop();
    await expect.poll(() => destination.leaseOf("k")).toBeUndefined();
    follow();
    await expect.poll(() => destination.leaseOf("k")).toBe(7n);
  }, 60_000);

  it("are not kept alive by a mirror within one cluster", async () => {
    const side = await Side.open();
    await side.client.put({ key: utf8("a/k"), lease: -4n });
    const io = new MemoryIo();
    const args = ["make-mirror", "--prefix=a/", "--dest-prefix=b/", side.url];
    const exit = runControl([`--endpoints=${side.url}`, ...args], {}, io);
    await expect.poll(() => side.leaseOf("b/k")).toBeDefined();
    await expect.poll(() => side.leaseOf("b/k")).toBeUndefined();
    io.interrupt();
    expect(await exit).toBe(5);
  });
});

describe.each([
  ["source", false],
  ["source", true],
  ["destination", false],
  ["destination", true],
] as const)("a restore of the %s, bumped: %s,", (name, isBumped) => {
  const refusal = /(?:was restored or replaced|has compacted what changed.*)\nHint: .*--prune/;

  async function restored(isFollowed: boolean) {
    const sides = await openSides();
    const { source, destination, once, follow } = sides;
    await source.run("put", "k", "old");
    await once();
    const restore = await sides[name].backUp(isBumped);
    await source.run("put", "k", "new");
    await once();
    const running = isFollowed ? follow() : undefined;
    if (isFollowed) {
      await source.run("put", "later", "1");
      await expect.poll(() => destination.leaseOf("later")).toBe(0n);
    }
    await restore();
    await sides[name].start();
    return { ...sides, running };
  }

  it("ends a mirror that runs", async () => {
    const { running } = await restored(true);
    expect([await running?.exit, running?.io.err]).toEqual([1, expect.stringMatching(refusal)]);
  });

  it("is noticed by the next run, also when others have written since", async () => {
    const sides = await restored(false);
    for (const value of ["1", "2", "3"]) {
      await sides[name].run("put", "other", value);
    }
    expect(await sides.once()).toMatchObject({ exit: 1, err: expect.stringMatching(refusal) });
  });
});

it("takes neither a restart, a compaction nor the writes of others for a restore", async () => {
  const { source, destination, once } = await openSides();
  await source.run("put", "changed", "1");
  await source.run("put", "deleted", "1");
  await once();
  await destination.run("put", "changed", "by others");
  await destination.run("del", "deleted");
  await destination.stop();
  await destination.start();
  expect(await once()).toMatchObject({ exit: 0, err: "" });
  const { header } = await destination.client.put({ key: utf8("other") });
  await destination.run("compaction", String(header?.revision));
  expect(await once()).toMatchObject({ exit: 0, err: "" });
});
