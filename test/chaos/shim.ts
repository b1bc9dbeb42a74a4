// Builds the preloaded library of shim.c if there is a compiler, and controls it through a file.

import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { open, readFile, readdir, rm, stat, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Rng } from "../../src/base/index.ts";

const run = promisify(execFile);
const source = join(import.meta.dirname, "shim.c");

export type ShimCommand =
  | { readonly on: "sync"; readonly does: "fail" | "sleep"; readonly argument: number }
  | { readonly on: "write"; readonly does: "fail" | "short"; readonly argument: number }
  | { readonly on: "read"; readonly does: "fail"; readonly argument: number };

/** Compiles the library into `directory`; undefined when the machine has no gcc. */
export async function buildShim(directory: string): Promise<string | undefined> {
  const library = join(directory, "shim.so");
  try {
    await run("gcc", ["-std=c23", "-shared", "-fPIC", "-O2", "-o", library, source, "-ldl"]);
    return library;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") {
      return undefined;
    }
    throw error;
  }
}

/** The disk of one member, as the library sees it. */
export class Shim {
  readonly environment: Readonly<Record<string, string>>;
  readonly #dataDirectory: string;
  readonly #commandFile: string;
  readonly #syncedFile: string;
  readonly #clockFile: string;

  /** Its own files begin with `base`. */
  constructor(library: string, dataDirectory: string, base: string) {
    this.#dataDirectory = dataDirectory;
    this.#commandFile = `${base}.command`;
    this.#syncedFile = `${base}.synced`;
    this.#clockFile = `${base}.clock`;
    this.environment = {
      LD_PRELOAD: library,
      CHAOS_SHIM_PREFIX: dataDirectory,
      CHAOS_SHIM_COMMAND: this.#commandFile,
      CHAOS_SHIM_SYNCED: this.#syncedFile,
      CHAOS_SHIM_CLOCK: this.#clockFile,
    };
    writeFileSync(this.#clockFile, new Uint8Array(16));
  }

  async order({ on, does, argument }: ShimCommand): Promise<void> {
    await writeFile(this.#commandFile, `${on} ${does} ${argument}`);
  }

  async clear(): Promise<void> {
    await rm(this.#commandFile, { force: true });
  }

  /** By how much the member's wall clock is wrong from now on. */
  async setClockError(ms: number): Promise<void> {
    await this.#setClock(0, ms);
  }

  /** How fast all of the member's clocks run from now on, in parts of true time. */
  async setClockRate(rate: number): Promise<void> {
    await this.#setClock(8, Math.round((rate - 1) * 1_000_000));
  }

  async #setClock(at: number, number: number): Promise<void> {
    const file = await open(this.#clockFile, "r+");
    try {
      await file.write(new Uint8Array(BigInt64Array.of(BigInt(number)).buffer), 0, 8, at);
    } finally {
      await file.close();
    }
  }

  /**
   * Takes from the files of a member that was killed what no sync had made durable, as a power cut
   * does: all of it, or a part. Returns the bytes taken.
   */
  async losePower(rng: Pick<Rng, "below">): Promise<number> {
    const notes = new SyncNotes(await readFile(this.#syncedFile, "utf8"));
    let lostBytes = 0;
    for (const name of (await readdir(this.#dataDirectory, { recursive: true })).sort()) {
      const path = join(this.#dataDirectory, name);
      const status = await stat(path);
      if (!status.isFile()) {
        continue;
      }
      const kept = notes.sizes.get(status.ino) ?? 0;
      if (kept < status.size) {
        const left = rng.below(2) === 0 ? kept : kept + rng.below(status.size - kept);
        lostBytes += status.size - left;
        await truncate(path, left);
      }
      lostBytes += await loseSectors(path, notes.unsynced.get(status.ino) ?? [], rng);
    }
    return lostBytes;
  }
}

interface Stretch {
  readonly from: number;
  readonly to: number;
}

/** What the library wrote down of syncs, by inode. */
class SyncNotes {
  /** Up to where a file that grows is durable. */
  readonly sizes = new Map<number, number>();
  /** Of files that are written synchronously, what was begun and never written with success. */
  readonly unsynced = new Map<number, readonly Stretch[]>();

  constructor(text: string) {
    for (const line of text.trimEnd().split("\n")) {
      const [what, ...numbers] = line.split(" ");
      const [inode = 0, at = 0, length = 0] = numbers.map(Number);
      const stretch = { from: at, to: at + length };
      const rest = without(this.unsynced.get(inode) ?? [], stretch);
      if (what === "size") {
        this.sizes.set(inode, at);
      } else {
        this.unsynced.set(inode, what === "write" ? [...rest, stretch] : rest);
      }
    }
  }
}

function without(stretches: readonly Stretch[], { from, to }: Stretch): Stretch[] {
  return stretches
    .flatMap((each) => [
      { from: each.from, to: Math.min(each.to, from) },
      { from: Math.max(each.from, to), to: each.to },
    ])
    .filter((each) => each.from < each.to);
}

const sectorBytes = 512;

/** Makes all or some sectors zero, as they were: a log is written where it is zero. */
async function loseSectors(
  path: string,
  lost: readonly Stretch[],
  rng: Pick<Rng, "below">,
): Promise<number> {
  const { size } = await stat(path);
  const file = await open(path, "r+");
  let lostBytes = 0;
  try {
    const isAll = rng.below(2) === 0;
    for (const { from, to } of lost) {
      for (let at = from; at < Math.min(to, size);) {
        const end = Math.min(to, size, (Math.floor(at / sectorBytes) + 1) * sectorBytes);
        if (isAll || rng.below(2) === 0) {
          await file.write(new Uint8Array(end - at), 0, end - at, at);
          lostBytes += end - at;
        }
        at = end;
      }
    }
  } finally {
    await file.close();
  }
  return lostBytes;
}
