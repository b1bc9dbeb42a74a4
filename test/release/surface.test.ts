// The public API of the last release still exists: flags, commands, routes, methods, types. The
// lists are in generated/; make-surface.ts says how the next release gets its own.

import { execFile } from "node:child_process";
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { startNode } from "../../src/server/index.ts";
import { printed } from "../support/control.ts";
import { describeSurface } from "./surface.ts";

const run = promisify(execFile);
const root = fileURLToPath(new URL("../..", import.meta.url));
const generated = fileURLToPath(new URL("generated", import.meta.url));
const releases = (await readdir(generated))
  .filter((name) => name.endsWith(".txt"))
  .map((name) => name.replace(".txt", ""));

/** The lines of all releases, those that begin with "route: " or the others. */
async function released(isRoute: boolean): Promise<string[]> {
  const texts = releases.map((name) => readFile(join(generated, `${name}.txt`), "utf8"));
  const lines = (await Promise.all(texts)).flatMap((text) => text.trim().split("\n"));
  return lines.filter((line) => line.startsWith("route: ") === isRoute);
}

it("has all flags, commands, methods and messages", async () => {
  const today = new Set(await describeSurface(root, (words) => printed(["help", ...words])));
  const lines = await released(false);
  expect(lines.length).toBeGreaterThan(900);
  expect(lines.filter((line) => !today.has(line))).toEqual([]);
}, 60_000);

it("answers at all routes", async () => {
  await using node = await startNode({ memory: true });
  const statusOf = async (route: string): Promise<number> => {
    const isPeer = route.startsWith("peer");
    const path = route.replace(/^peer/, "");
    // Calls of the gateway are to be sent by POST: this asks for the path, and changes nothing.
    const reply = await fetch(`${isPeer ? node.peerUrls[0] : node.clientUrl}${path}`);
    await reply.body?.cancel();
    return reply.status;
  };
  expect(await statusOf("/v3/kv/former")).toBe(404);
  const routes = (await released(true)).map((line) => line.slice("route: ".length));
  const answers = await Promise.all(
    routes.map(
      async (route) => `${route} ${(await statusOf(route)) === 404 ? "is gone" : "answers"}`,
    ),
  );
  expect(answers.filter((answer) => answer.endsWith("gone"))).toEqual([]);
  expect(answers.length).toBeGreaterThan(50);
});

/** What a later version may lack, as if the release had had it: a text there, and what it was. */
const losses: readonly (readonly [there: string, was: string])[] = [
  // A function, a method, an option, a kind of argument, a part of a result, and a choice.
  ["typeof client.errorOf>();", "typeof client.formerErrorOf>();"],
  ["export interface Barrier {", "$&\n  former: { (): void };"],
  ["LockOptions extends ContendOptions {", "LockOptions extends ContendOptions, Former {"],
  ["connect(options: ClientOptions)", "connect(options: ClientOptions | string)"],
  ["export interface NodeStatus {", "$&\n  readonly former: number;"],
  ['Balancing = "first"', '$& | "former"'],
];

/** The checks that find these out. */
const findings = [
  "fits<typeof errorOf, typeof client.formerErrorOf>();",
  "fits<Barrier, quorate.Barrier>();",
  "has<keyof LockOptions, keyof quorate.LockOptions>();",
  "has<Options<{ it: typeof tryLock }>, Options<{ it: typeof quorate.tryLock }>>();",
  "fits<typeof connect, typeof client.connect>();",
  "has<keyof NodeStatus, keyof server.NodeStatus>();",
  "fits<EmbeddedNode, server.EmbeddedNode>();",
  "fits<quorate.Balancing, Balancing>();",
];

it("exports all types and functions, and finds out when it does not", async () => {
  await mkdir(join(root, "build"), { recursive: true });
  const folder = await mkdtemp(join(root, "build", "surface-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const program = async (name: string, text: string): Promise<void> => {
    const built = text
      .replaceAll(/"\.\.\/\.\.\/\.\.\/src\/(.*)\.ts"/g, '"../../dist/$1.js"')
      .replace('"../fits.ts"', '"../../test/release/fits.ts"');
    await writeFile(join(folder, `${name}.ts`), built);
  };
  for (const release of releases) {
    await program(release, await readFile(join(generated, `${release}.ts`), "utf8"));
  }
  let lossy = await readFile(join(generated, "cc4ed0b.ts"), "utf8");
  for (const [there, was] of losses) {
    expect(lossy.includes(there), there).toBe(true);
    lossy = lossy.replace(there, was);
  }
  await program("lossy", `${lossy}\ninterface Former { readonly former?: number }\n`);
  const settings = { extends: join(root, "tsconfig.json"), include: ["."], exclude: [] };
  await writeFile(join(folder, "tsconfig.json"), JSON.stringify(settings));
  const output = await run(join(root, "node_modules/.bin/tsc"), [
    "-p",
    folder,
    "--pretty",
    "false",
  ]).then(
    () => "",
    (error: { readonly stdout: string }) => error.stdout,
  );
  const lines = (await readFile(join(folder, "lossy.ts"), "utf8")).split("\n");
  const faults = [...output.matchAll(/(\w+)\.ts\((\d+),\d+\): /g)].map(([, file, line]) =>
    file === "lossy" ? lines[Number(line) - 1] : `today: ${file}:${line}`,
  );
  expect(faults.filter((fault) => fault?.startsWith("today: "))).toEqual([]);
  expect(faults).toEqual(expect.arrayContaining(findings));
}, 60_000);
