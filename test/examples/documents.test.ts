// Every program in the documents runs as shown, ends by itself, and prints what the comments behind
// its `console.log` lines say. All of them compile as strict TypeScript. Commands for a shell run
// as well, unless they need machines, certificates or answers that a test does not have.
//
// Only the addresses are changed: to those of a member that the test starts.

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type EmbeddedNode, startNode } from "../../src/server/start-node.ts";
import { freePorts } from "../support/ports.ts";
import { readSources } from "../tidy/source.ts";

const run = promisify(execFile);
const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..");
const timeout = 60_000;

interface Block {
  readonly name: string;
  readonly language: string;
  readonly text: string;
}

function blocksOf(path: string, page: string): Block[] {
  return [...page.matchAll(/^```(\w+)\n([\s\S]*?)^```$/gm)].map(
    ({ 1: language = "", 2: text = "", index }) => {
      const line = page.slice(0, index).split("\n").length;
      return { name: `${path.replaceAll(/[/.]/g, "-")}-${line}`, language, text };
    },
  );
}

const readme = { path: "README.md", text: readFileSync(join(root, "README.md"), "utf8") };
const pages = [readme, ...["docs", "examples"].flatMap((name) => readSources(root, name, [".md"]))];
const blocks = pages.flatMap(({ path, text }) => blocksOf(path, text));
// test/cluster/manual/redis-failover.test.ts runs its page.
const programs = blocks.filter(
  ({ name, language }) => ["js", "ts"].includes(language) && !name.includes("redis-failover"),
);
/** What the programs use besides the package. */
const packages = [
  ...["zod", "keyv", "cache-manager", "unstorage", "express", "express-rate-limit"],
  ...["@types/node", "@types/express"],
];

let folder = "";
let node: EmbeddedNode;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "quorate-documents-"));
  // On disk: a member in memory has no backups.
  node = await startNode({ dataDir: join(folder, "member") });
  await mkdir(join(folder, "node_modules", "@types"), { recursive: true });
  await symlink(root, join(folder, "node_modules", "quorate"));
  for (const name of packages) {
    await symlink(join(root, "node_modules", name), join(folder, "node_modules", name));
  }
  await writeFile(join(folder, "package.json"), JSON.stringify({ type: "module" }));
});
afterAll(async () => {
  await node?.close();
  await rm(folder, { recursive: true, force: true });
});

/** The text with addresses on loopback and a folder of the test in the place of those named. */
function placed(text: string, ports: ReadonlyMap<string, number>): string {
  return text
    .replaceAll(/127\.0\.0\.1:2?2379/g, new URL(node.clientUrl).host)
    .replaceAll("-p 2379", `-e -p ${new URL(node.clientUrl).port}`)
    .replaceAll("/var/backups", folder)
    .replaceAll(/10\.0\.0\.\d:\d+/g, (address) => `127.0.0.1:${ports.get(address)}`);
}

/** Whether a line is what a comment promises, where "<...>" stands for anything. */
function isPromised(line: string, promised: string): boolean {
  const [begin = "", end] = promised.split(/<[^>]*>/);
  return end === undefined ? line === begin : line.startsWith(begin) && line.endsWith(end);
}

/** Servers of one example: they stop together, when all of them serve. */
class Servers {
  readonly #count: number;
  readonly #serving: ChildProcess[] = [];

  constructor(count: number) {
    this.#count = count;
  }

  serves(child: ChildProcess): void {
    if (this.#serving.push(child) === this.#count) {
      this.#serving.forEach((server) => server.kill("SIGTERM"));
    }
  }
}

/** Runs a program to its end; one that waits for SIGTERM serves once it has printed everything. */
async function runProgram(file: string, text: string, servers: Servers): Promise<void> {
  const promised = [...text.matchAll(/^ *console\.log\(.*\); \/\/ (.*)$/gm)].map(
    (match) => match[1],
  );
  const cwd = await mkdtemp(join(folder, "run-"));
  const child = spawn(process.execPath, [file], { cwd, stdio: "pipe", timeout });
  let [printed, errors] = ["", ""];
  let willServe = text.includes('"SIGTERM"');
  child.stdout.on("data", (chunk: Buffer) => {
    printed += chunk.toString();
    if (willServe && printed.split("\n").length > promised.length) {
      willServe = false;
      servers.serves(child);
    }
  });
  child.stderr.on("data", (chunk: Buffer) => (errors += chunk.toString()));
  const [code] = (await once(child, "close")) as [number | null];
  expect({ code, errors }).toEqual({ code: 0, errors: "" });
  const lines = printed.split("\n").slice(0, -1);
  expect(lines).toHaveLength(promised.length);
  expect(lines.filter((line, i) => !isPromised(line, promised[i] ?? ""))).toEqual([]);
}

describe("programs in the documents", () => {
  it("are there", () => {
    expect(programs.length).toBeGreaterThan(8);
  });

  it(
    "are valid in strict TypeScript",
    async () => {
      for (const { name, text } of programs) {
        await writeFile(join(folder, `${name}.ts`), text);
      }
      await writeFile(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions }));
      const compiler = join(root, "node_modules", "typescript", "bin", "tsc");
      const output = await run(process.execPath, [compiler, "-p", folder], { timeout }).then(
        ({ stdout }) => stdout,
        ({ stdout }: { readonly stdout: string }) => stdout,
      );
      expect(output).toBe("");
    },
    timeout,
  );

  it.each(programs)(
    "$name runs as shown",
    async ({ name, language, text }) => {
      const addresses = [...new Set(text.match(/10\.0\.0\.\d:\d+/g))];
      const machines = new Set(addresses.map((address) => address.split(":")[0]));
      const ports = await freePorts(2 * machines.size);
      const places = new Map(
        [...machines].flatMap((machine) =>
          [2379, 2380].map((port) => [`${machine}:${port}`, ports.pop() ?? 0] as const),
        ),
      );
      // One that is for machines of a cluster runs on each of them.
      const members = machines.size > 1 ? ["a", "b", "c"] : [""];
      const servers = new Servers(members.length);
      const runs = members.map(async (member, i) => {
        const own = text
          .replace('name: "a"', `name: "${member}"`)
          .replace("members.a", `members.${member}`)
          .replaceAll("10.0.0.1:2379", `10.0.0.${i + 1}:2379`);
        const file = join(folder, `${name}${member}.mjs`);
        const program = language === "ts" ? await readFile(join(folder, "out", `${name}.js`)) : own;
        await writeFile(file, placed(program.toString(), places));
        await runProgram(file, placed(own, places), servers);
      });
      await Promise.all(runs);
    },
    timeout,
  );
});

describe("commands in the documents", () => {
  /** What stands for something else, needs more machines, asks questions or never ends. */
  const incomplete = /\.\.\.|<|s3:|10\.0\.0|\$(?:MEETING|TOKEN)|\b(?:role|member|top)\b/;
  // test/conformance/migrating.test.ts and test/deploy/first-cluster.system.test.ts run their
  // pages.
  const manuals =
    /^(?:README|docs-(?:etcd|redis(?!-failover)|operations-(?!first-cluster|security|sharding)))/;
  const commands = blocks
    .filter(({ name, language }) => language === "sh" && manuals.test(name))
    .flatMap(({ text }) => text.replaceAll("\\\n", " ").split("\n"))
    .map((line) => line.replace(/ +#.*/, ""))
    .filter(
      (line) => /^(?:etcdctl|quoratectl|node|curl|redis-cli) /.test(line) && !incomplete.test(line),
    );

  it(
    "do what they say",
    async () => {
      expect(commands.length).toBeGreaterThan(6);
      const { host } = new URL(node.clientUrl);
      const env = { PATH: process.env["PATH"], HOME: folder, ETCDCTL_ENDPOINTS: host };
      // quoratectl takes all that etcdctl takes, which need not be installed here.
      const quoratectl = `{ node ${join(root, "dist/cli/quoratectl.js")} "$@"; }`;
      const tools = `quoratectl() ${quoratectl}\netcdctl() ${quoratectl}`;
      const options = { cwd: folder, env, timeout };
      await symlink(join(root, "dist"), join(folder, "dist"));
      // Mistakes for the manual to find and undo.
      const mistakes = ["etcdctl put config/a b", "redis-cli -p 2379 SET a b"];
      for (const command of [...mistakes, "redis-cli -p 2379 FLUSHDB", ...commands]) {
        // The member is not yet minutes old.
        const script = `${tools}\n${placed(command, new Map()).replace("5m ago", "0s ago")}`;
        // Like etcdctl's, some answers go to standard error. A command that fails rejects.
        const { stdout, stderr } = await run("sh", ["-c", script], options);
        expect(stdout + stderr, command).not.toBe("");
      }
    },
    2 * timeout,
  );
});

const compilerOptions = {
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
  module: "nodenext",
  target: "esnext",
  lib: ["es2025", "esnext.disposable"],
  types: ["node"],
  skipLibCheck: true,
  outDir: "out",
};
