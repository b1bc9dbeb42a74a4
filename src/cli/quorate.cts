// The entry point of the `quorate` command, started by bin/quorate.
//
// It is CommonJS because libuv reads the size of its thread pool when the pool is first used, and
// loading an ES module already uses it. Log writes, LevelDB and gzip share that pool.
//
// The build joins the code of the server into one file, and code-cache.ts stores its bytecode. If
// that is missing, damaged or of other code, starting takes longer
// (docs/decisions/memory.md).

/** A process that ends sooner stores nothing, and a member has found its leader by then. */
const storeDelayMs = 10_000;

const { spawn } = process.getBuiltinModule("node:child_process");
const { accessSync, constants: access, readFileSync } = process.getBuiltinModule("node:fs");
const { constants: system, setPriority } = process.getBuiltinModule("node:os");
const { join } = process.getBuiltinModule("node:path");
const { setFlagsFromString } = process.getBuiltinModule("node:v8");
const { constants, Script } = process.getBuiltinModule("node:vm");
const { crc32 } = process.getBuiltinModule("node:zlib");

const poolThreads = Math.max(16, Number(process.env["UV_THREADPOOL_SIZE"]) || 0);
process.env["UV_THREADPOOL_SIZE"] = String(poolThreads);

const main = join(__dirname, "server.cjs");
// Before any flag is set: V8 takes bytecode only from a process that had the same flags.
const script = compile(main);
// The young generation keeps the first size of bin/quorate, unless heap-growth.ts lets it grow.
if (process.execArgv.includes("--min-semi-space-size=4")) {
  setFlagsFromString("--semi-space-growth-factor=1");
}
setFlagsFromString("--no-parallel-scavenge");
// Otherwise V8 forgets the shapes of short-lived objects, and the code optimised for them.
setFlagsFromString("--retain-maps-for-n-gc=1000000");
// After a burst, V8 might allocate all later requests in the old generation, where garbage stays.
setFlagsFromString("--no-allocation-site-pretenuring");
const run = script.runInThisContext() as (...scope: unknown[]) => void;
run(exports, require, module, main);

function compile(filename: string): InstanceType<typeof Script> {
  const code = readFileSync(filename);
  const cachedData = readBytecode(code);
  if (cachedData === undefined) {
    setTimeout(storeBytecode, storeDelayMs).unref();
  }
  const importModuleDynamically = constants.USE_MAIN_CONTEXT_DEFAULT_LOADER;
  return new Script(code.toString(), { filename, cachedData, importModuleDynamically });
}

/** The checksum covers the code as well, since V8 compares only its length, and no damage. */
function readBytecode(code: Buffer): Buffer | undefined {
  try {
    const stored = readFileSync(join(__dirname, "../code-cache/server"));
    const bytecode = stored.subarray(4);
    const sum = crc32(bytecode, crc32(code, crc32(process.version)));
    return stored.readUInt32LE() === sum ? bytecode : undefined;
  } catch {
    return undefined;
  }
}

/** In its own process, since it takes seconds. Who may write there may change the code, too. */
function storeBytecode(): void {
  try {
    accessSync(join(__dirname, ".."), access.W_OK);
    const args = [...process.execArgv, join(__dirname, "code-cache.js")];
    const writer = spawn(process.execPath, args, { stdio: "ignore" });
    writer.on("error", () => undefined);
    writer.unref();
    setPriority(writer.pid as number, system.priority.PRIORITY_LOW);
  } catch {
    // The next start takes as long as this one.
  }
}
