// An earlier version of Quorate, built from this repository's history, for tests that need its
// processes or its declarations. It is built once for each checkout, into build/released.

import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rename, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const run = promisify(execFile);
const root = fileURLToPath(new URL("../..", import.meta.url));

/** 0.1.0, which has only etcd's protocol. */
export const firstRelease = "bea85509574d94ec240dd2e696ad7673f4ea34f7";
/** 0.2.0, from which members are upgraded one by one. */
export const lastRelease = "cc4ed0bb20b83460d6b9488986494447fb1603b5";

const built = ["bin", "proto", "scripts", "src", "package.json", "package-lock.json"] as const;
const settings = ["tsconfig.json", "tsconfig.build.json"] as const;
/** What the build of an earlier version takes from node_modules, beside its own dependencies. */
const buildTools: readonly string[] = ["typescript", "esbuild", "@types/node", "@types/yargs"];

/** Builds the version of `commit` unless that was done before. The folder is a package's root. */
export async function buildRelease(commit: string = lastRelease): Promise<string> {
  const folder = join(root, "build", "released", commit);
  if (existsSync(folder)) {
    return folder;
  }
  await requireCommit(commit);
  await mkdir(join(root, "build", "released"), { recursive: true });
  // Others may build it at the same time; whoever is first puts it in place.
  const scratch = await mkdtemp(join(root, "build", "released", "making-"));
  try {
    const archive = join(scratch, "source.tar");
    await git("archive", `--output=${archive}`, commit, ...built, ...settings);
    await run("tar", ["-xf", archive, "-C", scratch]);
    await rm(archive);
    if (await canShareModules(scratch)) {
      await symlink(join(root, "node_modules"), join(scratch, "node_modules"));
    } else {
      await run("npm", ["ci", "--no-fund", "--no-audit"], { cwd: scratch });
    }
    await run("npm", ["run", "--silent", "build"], { cwd: scratch });
    await rename(scratch, folder).catch((error: unknown) => {
      if (!existsSync(folder)) {
        throw error;
      }
    });
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
  return folder;
}

async function requireCommit(commit: string): Promise<void> {
  try {
    await git("cat-file", "-e", `${commit}^{commit}`);
  } catch (error) {
    throw new Error(
      `the released commit ${commit} is not in this clone, and is needed to test against: get the ` +
        "whole history (git fetch --unshallow)",
      { cause: error },
    );
  }
}

function git(...args: readonly string[]): Promise<unknown> {
  return run("git", args, { cwd: root });
}

/** The checkout's own packages serve an earlier version as long as both ask for the same ranges. */
async function canShareModules(folder: string): Promise<boolean> {
  const [theirs, ours] = await Promise.all([readPackage(folder), readPackage(root)]);
  const ranges = { ...ours.dependencies, ...ours.optionalDependencies };
  return (
    Object.entries({ ...theirs.dependencies, ...theirs.optionalDependencies }).every(
      ([name, range]) => ranges[name] === range,
    ) && buildTools.every((name) => theirs.devDependencies[name] === ours.devDependencies[name])
  );
}

interface PackageFile {
  readonly dependencies: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly devDependencies: Readonly<Record<string, string>>;
}

async function readPackage(folder: string): Promise<PackageFile> {
  return JSON.parse(await readFile(join(folder, "package.json"), "utf8")) as PackageFile;
}
