// The emulators that Quorate is measured beside: processes on loopback, with their data in memory.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../harness/systems.ts";

export type PeerName = "dynalite" | "dynoxide";

export interface Peer extends AsyncDisposable {
  readonly name: PeerName;
  readonly port: number;
}

const require = createRequire(import.meta.url);

/** Of dynalite, and of dynoxide if it is on the PATH. */
export function peerVersions(): ReadonlyMap<PeerName, string> {
  const { version } = require("dynalite/package.json") as { version: string };
  const versions = new Map<PeerName, string>([["dynalite", version]]);
  const { status, stdout } = spawnSync("dynoxide", ["--version"], { encoding: "utf8" });
  return status === 0 ? versions.set("dynoxide", stdout.replace("dynoxide", "").trim()) : versions;
}

function commandOf(name: PeerName): readonly [string, ...string[]] {
  return name === "dynalite"
    ? [process.execPath, require.resolve("dynalite/cli.js"), "--createTableMs", "0"]
    : ["dynoxide"];
}

export async function startPeer(name: PeerName): Promise<Peer> {
  const port = await freePort();
  const [program, ...flags] = commandOf(name);
  const address = ["--host", "127.0.0.1", "--port", String(port)];
  const child = spawn(program, [...flags, ...address], { stdio: "ignore" });
  const ended = once(child, "exit");
  while (child.exitCode === null && child.signalCode === null) {
    try {
      await (await fetch(`http://127.0.0.1:${port}`)).bytes();
    } catch {
      await sleep(20);
      continue;
    }
    const stop = async (): Promise<void> => {
      // Not SIGKILL: what is on the PATH may be a launcher, which must end its server.
      child.kill("SIGTERM");
      await ended;
    };
    return { name, port, [Symbol.asyncDispose]: stop };
  }
  throw new Error(`${name} has ended with ${child.exitCode ?? child.signalCode}`);
}
