// make-mirror, revert and import with limits, interrupts and invalid input.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { grpcStatus, utf8 } from "../../../src/base/index.ts";
import { ClientError, connect, prefixRange } from "../../../src/client/transport/index.ts";
import { runControl } from "../../../src/ctl/main.ts";
import { noTerminal } from "../../../src/ctl/terminal/terminal.ts";
import { Destination } from "../../../src/ctl/transfer/mirror/mirror-destination.ts";
import { readPages } from "../../../src/ctl/transfer/pages.ts";
import { PutRequest } from "../../../src/wire/index.ts";
import { control, printed } from "../../support/control.ts";
import { MemoryIo } from "../../support/memory-io.ts";
import { ClusterProcesses } from "../../support/processes.ts";

const directory = mkdtempSync(join(tmpdir(), "quorate-transfers-"));
let cluster: ClusterProcesses;
let endpoint: string;
let at: string;

beforeAll(async () => {
  cluster = await ClusterProcesses.start(1, ["--max-txn-ops=16"]);
  endpoint = cluster.endpoints[0] ?? "";
  at = `--endpoints=${endpoint}`;
});

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});

async function fill(prefix: string, count: number, value: string): Promise<void> {
  const lines = Array.from({ length: count }, (_, i) => JSON.stringify({ key: prefix + i, value }));
  await printed([at, "import", "--max-txn-ops=16"], { input: lines.join("\n") });
}

async function newestRevision(): Promise<string> {
  return /"revision":(\d+)/.exec(await printed([at, "get", "a", "-w=json"]))?.[1] ?? "";
}

describe("make-mirror", () => {
  const mirror = (name: string, ...flags: string[]): string[] => [
    at,
    "make-mirror",
    `--prefix=${name}/`,
    `--dest-prefix=copy/${name}/`,
    `--checkpoint=${join(directory, name)}`,
    "--max-txn-ops=16",
    ...flags,
    endpoint,
  ];

  async function expectInStep(name: string): Promise<void> {
    const copy = await printed([at, "get", "--prefix", `copy/${name}/`]);
    expect(copy.replaceAll("copy/", "")).toBe(await printed([at, "get", "--prefix", `${name}/`]));
  }

  it("catches up with many changes, from a source that takes only small transactions", async () => {
    await fill("many/gone", 120, "old");
    await fill("many/kept", 30, "old");
    await fill("copy/many/surplus", 40, "old");
    expect(await printed(mirror("many", "--once", "--prune"))).toBe("190\n");
    await expectInStep("many");
    await printed([at, "del", "--prefix", "many/gone"]);
    await fill("many/kept", 10, "new");
    await fill("many/added", 250, "new");
    expect(await printed(mirror("many", "--once"))).toBe("380\n");
    await expectInStep("many");
  });

  it.each([["--once"], ["--once=false"]])("%s says when changes are forgotten", async (flag) => {
    await printed(mirror(flag, "--once"));
    await fill("elsewhere/", 40, "new");
    await printed([at, "compaction", await newestRevision()]);
    expect(await control(mirror(flag, flag))).toMatchObject({
      exit: 1,
      err: expect.stringMatching(/compacted what changed after revision \d+\nHint: .*--prune/),
    });
  });

  it("names the flag or the address of the destination that is wrong", async () => {
    const file = join(directory, "no.pem");
    writeFileSync(file, "no certificate");
    for (const [words, text] of [
      [[""], 'not an endpoint: ""'],
      [[`ftp://${endpoint}`], 'not an endpoint: "ftp://'],
      [
        [`--dest-cacert=${file}`, endpoint],
        "--dest-cacert cannot be used: it holds no valid certificate",
      ],
      [[`--dest-cacert=${file}.absent`, endpoint], "--dest-cacert: ENOENT"],
      [[`--dest-cert=${file}`, endpoint], "give both --dest-cert and --dest-key"],
      [[`--dest-cert=${file}`, `--dest-key=${file}`, endpoint], "--dest-cert cannot be used"],
    ] as const) {
      const outcome = await control([at, "make-mirror", ...words]);
      expect(outcome).toMatchObject({ exit: 128, err: expect.stringContaining(text) });
    }
  });
});

it("revert goes on in smaller transactions where the members take no large ones", async () => {
  await fill("reverted/", 50, "old");
  const before = await printed([at, "get", "--prefix", "reverted/"]);
  const revision = await newestRevision();
  await fill("reverted/", 60, "new");
  await printed([at, "revert", "--prefix", "--yes", `--rev=${revision}`, "reverted/"]);
  expect(await printed([at, "get", "--prefix", "reverted/"])).toBe(before);
});

it("import holds few large values at a time", async () => {
  const putAll = vi.spyOn(Destination.prototype, "putAll");
  onTestFinished(() => putAll.mockRestore());
  await fill("large/", 20, "v".repeat(1_000_000));
  expect(putAll.mock.calls.map(([operations]) => operations.length)).toEqual([17, 3]);
});

it("writes that are under way when a command fails do not keep it running", async () => {
  const client = connect({ endpoints: [endpoint] });
  const told: string[] = [];
  const options = { maxTxnOps: 1, signal: AbortSignal.timeout(10_000), tell: told.push.bind(told) };
  const value = PutRequest.create({ key: utf8("late") });
  const written = new Destination(client, options).putAll([
    { request: { kind: "requestPut", value } },
  ]);
  client.close();
  await expect(written).rejects.toThrow("the client is closed");
  expect(told).toEqual([]);
});

describe("a range that is read in pages", () => {
  it("blames --max-recv-bytes for a reply that is too large, and not for a busy member", async () => {
    await fill("limited/", 1, "v".repeat(2_000));
    expect(await control([at, "export", "limited/", "--max-recv-bytes=1000"])).toMatchObject({
      exit: 1,
      err: expect.stringContaining("Hint: --max-recv-bytes is the limit"),
    });
    await using client = connect({ endpoints: [endpoint] });
    const busy = new ClientError(grpcStatus.resourceExhausted, "etcdserver: too many requests");
    vi.spyOn(client, "range").mockRejectedValue(busy);
    await expect(readPages(client, {}).next()).rejects.toMatchObject({ hint: undefined });
  });

  it("asks for fewer keys when a page takes too long, but not for ever", async () => {
    await fill("slow/", 300, "v");
    await using client = connect({ endpoints: [endpoint] });
    const late = new ClientError(grpcStatus.deadlineExceeded, "Deadline exceeded");
    const [slow, dead] = [1, 2].map(() => readPages(client, prefixRange("slow/")));
    await Promise.all([slow?.next(), dead?.next()]);
    const range = vi.spyOn(client, "range").mockRejectedValueOnce(late);
    expect((await slow?.next())?.value?.kvs).toHaveLength(100);
    range.mockClear().mockRejectedValue(late);
    await expect(dead?.next()).rejects.toThrow("context deadline exceeded");
    expect(range.mock.calls.map(([{ limit }]) => limit)).toEqual([10_000, 1_250, 157]);
  });

  it("says when its revision is compacted away between two pages", async () => {
    await fill("paged/", 201, "v");
    await using client = connect({ endpoints: [endpoint] });
    const pages = readPages(client, prefixRange("paged/"));
    await pages.next();
    await fill("paged/", 1, "later");
    await printed([at, "compaction", await newestRevision()]);
    await expect(pages.next()).rejects.toThrow(
      /^revision \d+ was compacted away while it was read/,
    );
  });
});

it("revert overwrites nothing that is written while it asks", async () => {
  await fill("asked/", 1, "old");
  const revision = await newestRevision();
  await fill("asked/", 1, "new");
  const io = new MemoryIo("", { ...noTerminal, isInteractive: true });
  vi.spyOn(io, "readLine").mockImplementation(() => fill("asked/", 1, "newer").then(() => "y"));
  expect(await runControl([at, "revert", `--rev=${revision}`, "asked/0"], {}, io)).toBe(1);
  expect(io.err).toContain("0 of 1 keys are reverted, and nothing was overwritten");
  expect(await printed([at, "get", "asked/0"])).toBe("asked/0\nnewer\n");
});

describe("import", () => {
  it.each([["--leases"], ["--skip-existing"], ["--dry-run"]])(
    "%s ends when it is interrupted, although more input may come",
    async (flag) => {
      const io = new MemoryIo();
      const input = new PassThrough();
      vi.spyOn(io, "stdinStream").mockReturnValue(input);
      input.write('{"key":"interrupted"}\n');
      const exit = runControl([at, "import", flag], {}, io);
      await expect.poll(() => input.readableLength).toBe(0);
      io.interrupt();
      expect([await exit, io.err]).toEqual([5, "Error: interrupted\n"]);
    },
    5_000,
  );

  it("ends when it is interrupted while the cluster is away", async () => {
    await using away = await ClusterProcesses.create(1);
    const io = new MemoryIo('{"key":"a"}\n');
    const flags = [`--endpoints=${away.endpoints[0]}`, "--command-timeout=50ms"];
    const exit = runControl([...flags, "import"], {}, io);
    await expect.poll(() => io.err).toContain("does not answer");
    io.interrupt();
    expect([await exit, io.err]).toEqual([5, expect.stringMatching(/\nError: interrupted\n$/)]);
  });

  it("names what is wrong with its input, and passes over empty lines", async () => {
    await fill("lines/", 1, "v");
    const exported = await printed([at, "export", "lines/"]);
    expect(await printed([at, "import"], { input: `\n${exported} \n` })).toBe("1 keys imported\n");
    for (const [input, flags, text] of [
      [exported + exported, [], "line 4: something follows the end of the export"],
      [exported.replace(/:1\b/, ":10"), [], "export of format 10"],
      [exported, ["--prefix=lines/0", "--no-dest-prefix"], "a key is the prefix itself"],
    ] as const) {
      const outcome = await control([at, "import", ...flags], { input });
      expect(outcome).toMatchObject({ exit: 3, err: expect.stringContaining(text) });
    }
  });
});
