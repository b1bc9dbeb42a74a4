// What others do with the package once it is installed in a folder of theirs: use it from
// JavaScript, CommonJS and strict TypeScript, and run its commands.

import { execFile } from "node:child_process";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

export const run = promisify(execFile);
export const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..");
const timeoutMs = 120_000;

/** Installs the package in `folder`, which has a package.json and nothing else. */
export type Install = (folder: string) => Promise<void>;

/** What an empty folder is made a package with. */
export const emptyPackage: string = JSON.stringify({ name: "empty", type: "module" });

/** Tests the package that `install` brings; `more` adds tests of what is in `installed()`. */
export function describeConsumer(
  name: string,
  install: Install,
  more: (installed: () => string) => void = () => {},
): void {
  describe(`the package ${name}`, () => {
    let folder = "";
    const installed = (): string => join(folder, "node_modules", "quorate");

    beforeAll(async () => {
      folder = await mkdtemp(join(tmpdir(), "quorate-installed-"));
      await writeFile(join(folder, "package.json"), emptyPackage);
      await install(folder);
    }, 600_000);
    afterAll(() => rm(folder, { recursive: true, force: true }));

    async function node(...args: string[]): Promise<string> {
      const { stdout } = await run(process.execPath, args, { cwd: folder, timeout: 60_000 });
      return stdout;
    }
    const compile = (project: string): Promise<string> =>
      node(join(root, "node_modules", "typescript", "bin", "tsc"), "-p", project).catch(
        (error: { readonly stdout?: string }) => error.stdout ?? "tsc did not run",
      );

    more(installed);

    it(
      "works from JavaScript",
      async () => {
        await writeFile(join(folder, "main.js"), javaScript);
        expect(await node("main.js")).toBe("world true\n1\n1\ntrue\n");
      },
      timeoutMs,
    );

    it(
      "works from CommonJS",
      async () => {
        await writeFile(join(folder, "main.cjs"), commonJs);
        expect(await node("main.cjs")).toBe("world\n");
      },
      timeoutMs,
    );

    it(
      "type-checks strictly and works from TypeScript",
      async () => {
        await writeFile(join(folder, "main.ts"), typeScript);
        await writeFile(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions }));
        expect(await compile(folder)).toBe("");
        expect(await node("out/main.js")).toBe("true ada 1\n2\n");
      },
      timeoutMs,
    );

    it(
      "refuses at compile time what does not fit",
      async () => {
        const wrong = join(folder, "wrong");
        await mkdir(wrong);
        await writeFile(join(wrong, "main.ts"), wrongTypeScript);
        await writeFile(join(wrong, "tsconfig.json"), JSON.stringify({ compilerOptions }));
        const output = await compile(wrong);
        expect(output.match(/main\.ts\(\d+,/g)).toEqual(["main.ts(3,", "main.ts(5,", "main.ts(6,"]);
      },
      timeoutMs,
    );

    it(
      "brings its commands",
      async () => {
        const { stdout } = await run("npx", ["--no-install", "quorate", "--version"], {
          cwd: folder,
          timeout: 60_000,
        });
        expect(stdout).toContain("quorate Version");
        const control = await run("npx", ["--no-install", "quoratectl", "version"], {
          cwd: folder,
        });
        expect(control.stdout).toContain("version");
      },
      timeoutMs,
    );
  });
}

const compilerOptions = {
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
  module: "nodenext",
  moduleResolution: "nodenext",
  target: "esnext",
  lib: ["es2025", "esnext.disposable"],
  types: ["node"],
  skipLibCheck: false,
  outDir: "out",
};

/** Also what other versions of Node.js are tried with. */
export const javaScript: string = `
import { acquireLock, Quorate } from "quorate";
import { connect, keyBytes } from "quorate/client";
import { startNode } from "quorate/server";
import { startTestCluster } from "quorate/testing";

const node = await startNode({ memory: true });
const store = new Quorate({ endpoints: [node.clientUrl] });
await store.put("hello", "world");
const lock = await acquireLock(store, "lock");
console.log((await store.get("hello"))?.value, lock.held);
await lock.release();
const client = connect({ endpoints: [node.clientUrl] });
console.log((await client.range({ key: keyBytes("hello") })).count);
client.close();
store.close();
await node.close();

const cluster = await startTestCluster(3);
const others = new Quorate({ endpoints: cluster.endpoints });
await others.put("a", "1");
await cluster.killLeader();
await cluster.leader();
console.log((await others.get("a", { timeoutMs: 20000 }))?.value);
others.close();
await cluster.close();

console.log(import.meta.resolve("quorate/proto/rpc.proto").startsWith("file:"));
`;

const commonJs = `
const { Quorate } = require("quorate");
const { startNode } = require("quorate/server");

async function main() {
  const node = await startNode({ memory: true });
  const store = new Quorate({ endpoints: [node.clientUrl] });
  await store.put("hello", "world");
  console.log((await store.get("hello")).value);
  store.close();
  await node.close();
}
main();
`;

const typeScript = `
import { type Entry, json, Lock, Quorate, Sessions, tryLock } from "quorate";
import { type Client, connect, keyBytes } from "quorate/client";
import { type EmbeddedNode, type NodeOptions, startNode } from "quorate/server";
import { startTestNode, type TestMember } from "quorate/testing";

const options: NodeOptions = { memory: true, quotaBytes: Infinity };
const node: EmbeddedNode = await startNode(options);
const isLeader: boolean = node.status().isLeader;
const store: Quorate = new Quorate({ endpoints: node.clientUrls });
const users = store.namespace("users/").withCodec(json<{ readonly name: string }>());
await users.put("u1", { name: "ada" });
const user: Entry<{ readonly name: string }> | undefined = await users.get("u1");
const lock: Lock | undefined = await tryLock(store, "lock");
await lock?.release();
const sessions = new Sessions<{ readonly views: number }>(store);
await sessions.set("s", { views: 1 });
console.log(isLeader, user?.value.name, (await sessions.get("s"))?.views);
store.close();
await node.close();

const member: TestMember = await startTestNode();
const client: Client = connect({ endpoints: [member.endpoint] });
const reply = await client.put({ key: keyBytes("a"), value: keyBytes("1") });
console.log(reply.header?.revision);
client.close();
await member.stop();
`;

const wrongTypeScript = `import { Quorate } from "quorate";
import { startNode } from "quorate/server";
await startNode({ memory: "yes" });
const node = await startNode({ memory: true });
const n: string = node.status().term;
await new Quorate({ endpoints: node.clientUrls }).put("a", 1);
export { n };
`;
