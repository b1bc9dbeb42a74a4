// The oldest version of Node.js that package.json names runs server, client and a cluster, and
// earlier ones are refused in plain words. Each comes from the registry once, into build/node.

import { existsSync, readFileSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { javaScript, root, run } from "../consumer.ts";

const { engines } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
  readonly engines: { readonly node: string };
};

/** ">=26": 26.0.0. */
const oldest = `${engines.node.replace(">=", "")}.0.0`;

async function nodeOf(version: string): Promise<string> {
  const folder = join(root, "build", "node", version);
  const name = `node-${process.platform}-${process.arch}`;
  const program = join(folder, "node_modules", name, "bin", "node");
  if (!existsSync(program)) {
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, "package.json"), "{}");
    const options = ["--no-fund", "--no-audit", "--force", "--prefer-offline"];
    await run("npm", ["install", ...options, `${name}@${version}`], { cwd: folder });
  }
  return program;
}

it(`works with Node.js ${oldest}`, async () => {
  const program = await nodeOf(oldest);
  expect((await run(program, ["--version"])).stdout).toBe(`v${oldest}\n`);
  // The package finds itself by its own name.
  const main = join(root, "build", "node", "main.js");
  await writeFile(main, javaScript);
  expect((await run(program, [main], { timeout: 60_000 })).stdout).toBe("world true\n1\n1\ntrue\n");
  for (const command of ["quorate.cjs", "quoratectl.js"]) {
    const { stdout } = await run(program, [join(root, "dist/cli", command), "--help"]);
    expect(stdout).toContain("Usage:");
  }
}, 300_000);

it.each(["20.19.0", "24.0.0"])(
  "refuses Node.js %s before it touches any data",
  async (version) => {
    const program = await nodeOf(version);
    const data = join(root, "build", "node", `data-${version}`);
    const refusal = `Node.js ${Number.parseInt(oldest, 10)} or newer is required, and this is v${version}`;
    for (const [command = "", ...args] of [
      ["quorate.cjs", `--data-dir=${data}`],
      ["quoratectl.js", "version"],
    ]) {
      await expect(
        run(program, [join(root, "dist/cli", command), ...args], { timeout: 20_000 }),
      ).rejects.toMatchObject({
        code: 1,
        stderr: expect.stringContaining(refusal),
      });
    }
    const embedding = `import("quorate/server").then(({ startNode }) => startNode({ dataDir: ${JSON.stringify(data)} }))`;
    await expect(run(program, ["-e", embedding], { cwd: root, timeout: 20_000 })).rejects.toThrow(
      refusal,
    );
    expect(existsSync(data)).toBe(false);
  },
  300_000,
);
