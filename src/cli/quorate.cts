// The entry point of the `quorate` command, started by bin/quorate. It configures the process and
// then loads the bundled server.
//
// It is CommonJS because libuv reads the size of its thread pool when the pool is first used, and
// loading an ES module already uses it. Log writes, LevelDB and gzip share that pool.

const { enableCompileCache, flushCompileCache } = process.getBuiltinModule("node:module");
const { setFlagsFromString } = process.getBuiltinModule("node:v8");

const poolThreads = Math.max(16, Number(process.env["UV_THREADPOOL_SIZE"]) || 0);
process.env["UV_THREADPOOL_SIZE"] = String(poolThreads);

const { nodeVersionFault } =
  require("../base/node-version.js") as typeof import("../base/node-version.ts");
const fault = nodeVersionFault(process.version);
if (fault !== undefined) {
  console.error(fault);
  process.exit(1);
}

// The young generation keeps the first size of bin/quorate, unless heap-growth.ts lets it grow.
if (process.execArgv.includes("--min-semi-space-size=4")) {
  setFlagsFromString("--semi-space-growth-factor=1");
}

// Not in the default place: in the shared /tmp another user could plant code for the server.
// NODE_COMPILE_CACHE takes precedence.
const home = process.env["HOME"];
if (home) {
  enableCompileCache(`${home}/.cache/quorate`);
}
require("./server.cjs");
// Node.js would write the cache at exit, which a killed server never reaches.
flushCompileCache();
