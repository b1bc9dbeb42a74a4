// Kvrocks: Redis' protocol on RocksDB, the peer for data that does not fit in memory.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../harness/systems.ts";

/** Undefined if it is not on the PATH. */
export function kvrocksVersion(): string | undefined {
  return /version (\S+)/.exec(String(spawnSync("kvrocks", ["--version"]).stdout))?.[1];
}

/** It syncs each write. Resolves with its port. */
export async function startKvrocks(
  running: AsyncDisposableStack,
  cacheMebibytes: number,
): Promise<number> {
  const { path } = running.use(await mkdtempDisposable(join(tmpdir(), "bench-kvrocks-")));
  const port = await freePort();
  const settings = {
    bind: "127.0.0.1",
    port,
    dir: path,
    "rocksdb.write_options.sync": "yes",
    "rocksdb.block_cache_size": cacheMebibytes,
  };
  const flags = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, `${value}`]);
  const child = spawn("kvrocks", flags, { stdio: "ignore" });
  const ended = once(child, "exit");
  running.defer(async () => {
    child.kill("SIGKILL");
    await ended;
  });
  while (!String(spawnSync("redis-cli", ["-p", `${port}`, "PING"]).stdout).includes("PONG")) {
    await sleep(50);
    if (child.exitCode !== null) {
      throw new Error(`kvrocks ended with exit code ${child.exitCode}`);
    }
  }
  return port;
}
