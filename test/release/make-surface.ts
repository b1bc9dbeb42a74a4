// Writes down what a released version offers, which surface.test.ts compares with today's:
//
//   node test/release/make-surface.ts [COMMIT]
//
// Run it for each release, and commit what it writes in place of the lists of the one before.
//
// `generated/COMMIT.txt` has a line for each flag, command, route and gRPC method. `COMMIT.ts` is a
// program that compiles only while the package still exports each type and function;
// `npm run check:types` compiles it, and nobody runs it. It has a copy of each released
// declaration, in which
// - a class is an interface of what is public; a constructor that takes internal parts is left out;
// - methods are properties, whose parameters TypeScript compares strictly;
// - a class, and a type that is a choice of texts, is named as today's version has it: classes are
//   told apart by their private fields, and a choice may have got more texts; a choice that is not
//   exported (the codes of errors, which have a class each) is not compared.

import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { API } from "typescript/sync";
import { buildRelease, lastRelease } from "../support/released.ts";
import { ReleasedTypes } from "./released-types.ts";
import { describeSurface } from "./surface.ts";

const run = promisify(execFile);
const root = fileURLToPath(new URL("../..", import.meta.url));
const generated = fileURLToPath(new URL("generated", import.meta.url));

/** The entry points of package.json: their declarations in a release, and their source today. */
const entries = {
  quorate: ["dist/index.d.ts", "src/index.ts"],
  client: ["dist/client/index.d.ts", "src/client/transport/index.ts"],
  server: ["dist/server/start-node.d.ts", "src/server/start-node.ts"],
  testing: ["dist/testing/index.d.ts", "src/testing/index.ts"],
  keyv: ["dist/recipes/keyv.d.ts", "src/client/recipes/adapters/keyv.ts"],
  cacheManager: ["dist/recipes/cache-manager.d.ts", "src/client/recipes/adapters/cache-manager.ts"],
  unstorage: ["dist/recipes/unstorage.d.ts", "src/client/recipes/adapters/unstorage.ts"],
  expressRateLimit: [
    "dist/recipes/express-rate-limit.d.ts",
    "src/client/recipes/adapters/express-rate-limit.ts",
  ],
} as const;

/** Exported only for the recipes. No page has named them, and they are gone. */
const undocumented = ["takeTurn"];

/** Paths that are not etcd's JSON gateway; those of the peer port begin with "peer". */
const plainRoutes = [
  "/health",
  "/livez",
  "/readyz",
  "/metrics",
  "/version",
  "/debug/vars",
  "/dashboard",
  "peer/members",
  "peer/version",
];

const commit = process.argv[2] ?? lastRelease;
const name = commit.slice(0, 7);
const release = await buildRelease(commit);
await writeFile(join(generated, `${name}.txt`), `${(await surfaceLines()).join("\n")}\n`);
await writeFile(join(generated, `${name}.ts`), await typesProgram());
await run("npx", ["biome", "format", "--write", generated], { cwd: root });

async function surfaceLines(): Promise<string[]> {
  const control = join(release, "dist/cli/quoratectl.js");
  const lines = await describeSurface(release, async (words) => {
    const { stdout } = await run(process.execPath, [control, "help", ...words]);
    return stdout;
  });
  const { gatewayRoutes } = (await import(
    join(release, "dist/http/gateway/gateway-routes.js")
  )) as {
    readonly gatewayRoutes: Readonly<Record<string, unknown>>;
  };
  const gateway = Object.keys(gatewayRoutes).map((path) => `/v3/${path}`);
  return [...lines, ...[...plainRoutes, ...gateway].map((path) => `route: ${path}`)];
}

async function typesProgram(): Promise<string> {
  const scratch = await mkdtemp(join(root, "build", "types-"));
  const api = new API({ cwd: scratch });
  try {
    const config = join(scratch, "tsconfig.json");
    const files = Object.values(entries).map(([then]) => join(release, then));
    const compilerOptions = { types: ["node"], skipLibCheck: true, noEmit: true };
    const settings = { extends: join(root, "tsconfig.json"), compilerOptions, files, include: [] };
    await writeFile(config, JSON.stringify(settings));
    const project = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config);
    if (project === undefined) {
      throw new Error("the declarations were not read");
    }
    const types = new ReleasedTypes(project, release);
    for (const [entry, [then]] of Object.entries(entries)) {
      types.addEntry(entry, join(release, then), undocumented);
    }
    const imports = Object.entries(entries).map(
      ([entry, [, now]]) =>
        `import type * as ${entry} from "${relative(generated, join(root, now))}";`,
    );
    return types.program(name, imports);
  } finally {
    api.close();
    await rm(scratch, { recursive: true, force: true });
  }
}
