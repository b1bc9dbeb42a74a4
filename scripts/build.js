// `npm run build`: makes dist/ from the sources, unless neither has changed since the last build.
// dist/built-from has the digests of both. It is written last, so an interrupted build is repeated.
// With `--if-possible` it is no error that the packages for development are not installed
// (`npm ci --omit=dev`).

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("..", import.meta.url));
const inputs = [
  "src",
  "scripts/bundle.ts",
  "package.json",
  "package-lock.json",
  "tsconfig.json",
  "tsconfig.build.json",
];
const stamp = join(root, "dist", "built-from");
/** What others write into dist/: scripts/generate-api-docs.ts. */
const added = ["dist/built-from", "dist/reference"];

/** A digest of the names and contents of all files in these places. */
function digestOf(paths) {
  const digest = createHash("sha256");
  const add = (path) => {
    if (added.includes(path) || !existsSync(join(root, path))) {
      return;
    }
    if (statSync(join(root, path)).isDirectory()) {
      for (const name of readdirSync(join(root, path)).sort()) {
        add(`${path}/${name}`);
      }
    } else {
      const bytes = readFileSync(join(root, path));
      digest.update(`${path} ${bytes.length}\n`).update(bytes);
    }
  };
  paths.forEach(add);
  return digest.digest("hex");
}

function build() {
  const sources = digestOf(inputs);
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === `${sources} ${digestOf(["dist"])}`) {
    return 0;
  }
  if (!["node_modules/typescript", "src"].every((path) => existsSync(join(root, path)))) {
    if (process.argv.includes("--if-possible")) {
      return 0;
    }
    process.stderr.write("the packages for development are missing; install them with npm ci\n");
    return 1;
  }
  // Also what was made from files that are gone.
  rmSync(join(root, "dist"), { recursive: true, force: true });
  const { status } = spawnSync("npm", ["run", "--silent", "compile"], {
    cwd: root,
    stdio: "inherit",
    shell: process.platform === "win32",
  });
  // When sources changed during the build, dist/ may contain some of the changes only.
  if (status === 0 && digestOf(inputs) === sources) {
    writeFileSync(stamp, `${sources} ${digestOf(["dist"])}`);
  }
  return status ?? 1;
}

process.exitCode = build();
