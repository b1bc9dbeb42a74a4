import { existsSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { defineConfig, type Plugin } from "vitest/config";

/**
 * What takes long: processes beside etcd's own tools, terminals, packages, power cuts, fuzzing,
 * long random histories, outages, timeouts, the dashboard in a browser, and requests as large as
 * the limits allow.
 */
const system = [
  "test/**/*.system.test.ts",
  "test/{chaos,conformance,examples,fuzz,maintenance,package,terminal}/**/*.test.ts",
  "test/{client/recipes,storage/etcd-snapshot}/**/*.test.ts",
];
/**
 * Too much for the check of every change: other projects' tools and clients, command by command,
 * and the largest sizes.
 */
const exhaustive = [
  "test/{cluster/manual,conformance/tools}/**/*.test.ts",
  "test/conformance/dynamodb/programs.test.ts",
  "test/ctl/etcdctl-beside.system.test.ts",
  "test/terminal/completion.test.ts",
  "test/cluster/long-commands.test.ts",
  "test/ctl/transfer/redis-import-large.system.test.ts",
  "test/protocols/redis/large/a-million.system.test.ts",
  "test/protocols/redis/**/{cold-keys,stream-backlog}.system.test.ts",
  "test/storage/etcd-snapshot/large.test.ts",
];
/** An exhaustive test whose client and member keep both cores busy. */
const busy = "test/client/sdk/busy-connection.test.ts";
/** Members killed, stopped, added and removed. */
const cluster = "test/cluster/**/*.test.ts";
/** The package as others install it, from a registry. */
const installed = "test/package/installed/**/*.test.ts";

/**
 * For workers that outnumber the cores. Helper threads of the collector would only take from the
 * others, and there is memory to collect less often.
 */
const crowded = ["--single-threaded-gc", "--heap-growing-percent=300", "--no-memory-reducer"];

/** Files that run together, `workers` at a time, when those of the groups before are done. */
function group(name: string, order: number, workers: number, include: string[], exclude: string[]) {
  return {
    extends: true as const,
    test: {
      name,
      include,
      exclude,
      maxWorkers: workers,
      // For quick tests a worker keeps the modules that it has loaded. The others leave it with a
      // large heap, in which later files take twice as long.
      isolate: name !== "unit",
      execArgv: workers > 2 ? crowded : [],
      sequence: { groupOrder: order },
    },
  };
}

const sources = join(import.meta.dirname, "src");
const built = join(import.meta.dirname, "dist");

/**
 * Gives tests the compiled form of the sources that they import. Node.js loads it by itself and
 * runs it faster than what Vitest makes of modules, and it is what users get.
 */
const compiledModules: Plugin = {
  name: "compiled-modules",
  enforce: "pre",
  resolveId(id, importer) {
    if (importer === undefined || !id.startsWith(".")) {
      return null;
    }
    const path = resolve(dirname(importer), id);
    const compiled = join(built, relative(sources, path).replace(/\.ts$/, ".js"));
    // The dashboard's code for browsers is only bundled.
    return path.startsWith(sources + sep) && existsSync(compiled) ? compiled : null;
  },
};

/** The scripts `test` and `test:*` build first. `npx vitest` does not, so it runs the sources. */
const isBuilt = process.env["npm_lifecycle_event"]?.startsWith("test") === true;

export default defineConfig({
  plugins: isBuilt ? [compiledModules] : [],
  test: {
    testTimeout: 30_000,
    hookTimeout: 60_000,
    // What is waited for comes later on a busy machine.
    expect: { poll: { timeout: 20_000 } },
    server: { deps: { external: [/\/dist\/.*\.js$/] } },
    // Programs that tests start on a terminal would inherit the wish of whoever runs the tests.
    env: { NO_COLOR: "" },
    setupFiles: [
      "test/support/seed-setup.ts",
      "test/support/mock-setup.ts",
      "test/support/simulation-setup.ts",
    ],
    projects: [
      // More workers than there are cores, as a rule: many tests wait for time to pass.
      group("unit", 0, 4, ["test/**/*.test.ts"], [...system, busy, cluster, installed]),
      group("system", 1, 3, system, [...exhaustive, installed]),
      group("cluster", 2, 2, [cluster], exhaustive),
      group("exhaustive", 3, 2, exhaustive, []),
      group("busy", 4, 1, [busy], []),
      group("installed", 5, 1, [installed], []),
    ],
  },
});
