// A member's data directory.
//
//   wal/          the log, or a link to it; made last, so it shows that the directory is complete
//   state-<n>/    the engine in use, named by CURRENT; other numbers are leftovers
//   CURRENT       see state-pointer.ts
//   incarnations  the id of this directory, and those of the other members (incarnations.ts)
//   holder        the process that has the directory open; left behind if it dies
//   unchecked     exists until engine/crash-check.ts has verified the tables after a crash
//   restore.tmp   exists while a backup is being restored
//
// The owner of the directory is the process that holds LevelDB's lock on the state named by
// CURRENT. The kernel releases this lock when the process ends in any way, and it also works
// between containers. CURRENT is read again once the lock is held, since the previous owner may
// have just switched to a new state.

import { existsSync } from "node:fs";
import { readFile, rmdir } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import {
  CorruptionError,
  StorageError,
  adviceToRejoin,
  assert,
  fromUtf8,
  idToHex,
  utf8,
} from "../base/index.ts";
import type { SnapshotMeta } from "../base/index.ts";
import { createScratchFile } from "./byte-files.ts";
import type { ScratchFile } from "./byte-files.ts";
import {
  checkSystemSyncs,
  freeBytesAt,
  listDirectory,
  makeDirectory,
  removeTree,
  storageFailure,
  syncTree,
  writeFileAtomically,
} from "./durable-files.ts";
import { CrashCheck, uncheckedName } from "./engine/crash-check.ts";
import { holderName } from "./directory-lock.ts";
import type {
  DataDirectory,
  MemberDisk,
  NewDataDirectory,
  ReceivedState,
} from "./disk-contract.ts";
import type { Engine } from "./engine/engine.ts";
import { finishInstall } from "./finish-install.ts";
import { beginIncarnation, incarnationsName, logStartName } from "./incarnations.ts";
import type { Incarnations } from "./incarnations.ts";
import { StoreLockedError, createLevelEngine, openLevelEngine } from "./engine/level-engine.ts";
import { checkNeededFiles } from "./needed-files.ts";
import { createWal, openWal } from "./wal/open-wal.ts";
import type { WalOptions } from "./wal/open-wal.ts";
import { createSeparateLog, holdSeparateLog } from "./separate-log.ts";
import type { HeldLog } from "./separate-log.ts";
import { fillFromSnapshot } from "./snapshot-stream.ts";
import {
  currentFormat,
  pointerName,
  readPointer,
  stateName,
  stateNumber,
  writePointer,
} from "./state-pointer.ts";
import type { StatePointer } from "./state-pointer.ts";
import type { Wal, WalIdentity, WalRecovered } from "./wal/wal-contract.ts";

const walName = "wal";
const restoreName = "restore.tmp";
const firstState = 1;

export interface NewDirectoryOptions extends WalOptions {
  /** Where the log is to be, on a disk of its own: in a folder `wal` there. Must be empty. */
  readonly walDirectory?: string | undefined;
}

/** The directory at `path`, which need not be there yet; its log elsewhere if so asked. */
export function diskAt(path: string, walDirectory?: string): MemberDisk {
  return {
    name: path,
    path,
    hasData: () => hasDataDirectory(path),
    create: (contents) => createDataDirectory(path, contents, { walDirectory }),
    open: () => openDataDirectory(path, {}, { walDirectory }),
  };
}

/**
 * Whether `path` holds a member's data. False when it is absent, empty, or was left by a creation
 * that a crash cut short; throws StorageError when something else is there, or when this system
 * cannot keep data. Nothing is created or opened without this question.
 */
export async function hasDataDirectory(path: string): Promise<boolean> {
  checkSystemSyncs();
  const names = (await listDirectory(path))?.map((entry) => entry.name) ?? [];
  if (names.includes(walName)) {
    return true;
  }
  const foreign = names.filter((name) => !isLeftover(name));
  if (names.includes("member")) {
    throw new StorageError(
      `${path} is a data directory of etcd (it has member/). Quorate does not read etcd's files: ` +
        "make another one from a snapshot with `quoratectl snapshot restore`, not with etcdutl",
    );
  }
  if (foreign.length > 0) {
    throw new StorageError(
      `${path} is not a data directory of Quorate and not empty (it has ${foreign[0]}): ` +
        "give another directory, or empty it",
    );
  }
  return false;
}

/** For settings that count at the first start only. It judges nothing that is there. */
export function wasFounded(path: string): boolean {
  return existsSync(join(path, walName));
}

/** What a file system puts into an empty volume; certificates that a server made for itself. */
const bystanders: readonly string[] = ["lost+found", "fixtures"];

export async function refuseUnfinishedRestore(path: string): Promise<void> {
  if ((await listDirectory(path))?.some(({ name }) => name === restoreName) === true) {
    throw new StorageError(
      `${path} holds a restore that has not finished: wait for it, or run quoratectl snapshot ` +
        "restore again. To begin without the backup, empty the directory",
    );
  }
}

/** What a cut-short creation may leave, and what was there before. */
function isLeftover(name: string): boolean {
  const known = [walName, pointerName, holderName, uncheckedName, incarnationsName, restoreName];
  return (
    known.some((each) => name === each || name === `${each}.tmp`) ||
    stateNumber(name) !== undefined ||
    bystanders.includes(name)
  );
}

/**
 * Makes the directory of a new member. After a crash on the way it can simply be made again. When
 * `fill` fails nothing is left, and its error is thrown as it is.
 */
export async function createDataDirectory(
  path: string,
  contents: NewDataDirectory,
  options: NewDirectoryOptions = {},
): Promise<void> {
  if (await hasDataDirectory(path)) {
    throw new StorageError(`${path} already holds the data of a member`);
  }
  try {
    await makeDirectory(path);
    await removeUnfinished(path, contents);
    if (contents.isRestore === true) {
      await writeFileAtomically(join(path, restoreName), new Uint8Array(0));
    }
    await makeFirstState(path, contents, options);
    await removeTree(join(path, restoreName));
  } catch (error) {
    if (error instanceof FillFailure) {
      await removeTree(join(path, stateName(firstState)));
      await removeTree(join(path, restoreName));
      // Other than empty only if it was there before.
      await rmdir(path).catch(() => undefined);
      throw error.cause;
    }
    throw storageFailure(`making the data directory ${path}`, error);
  }
}

class FillFailure extends Error {}

async function makeFirstState(
  path: string,
  contents: NewDataDirectory,
  options: NewDirectoryOptions,
): Promise<void> {
  const statePath = join(path, stateName(firstState));
  await makeDirectory(statePath);
  const engine = await createLevelEngine(statePath);
  try {
    await contents.fill?.(engine).catch((error: unknown) => {
      throw new FillFailure("filling the state failed", { cause: error });
    });
    await engine.write([], { sync: true });
    await syncTree(statePath);
    const pointer = { format: currentFormat, state: firstState, installed: undefined } as const;
    await writePointer(path, { ...pointer, isFounding: true });
    await makeLog(path, contents, options);
    await writePointer(path, { ...pointer, isFounding: false });
  } finally {
    await engine.close();
  }
}

/** The name that says that all is whole comes last: the log's own, or a link to it. */
function makeLog(
  path: string,
  contents: NewDataDirectory,
  options: NewDirectoryOptions,
): Promise<void> {
  const place = join(path, walName);
  return options.walDirectory === undefined
    ? createWal(place, contents, options)
    : createSeparateLog(place, options.walDirectory, contents, options);
}

/**
 * Clears what a creation left. A finished state without a log is no such thing: there the log was
 * lost, and starting afresh would make the member forget its votes.
 */
async function removeUnfinished(path: string, { isRestore }: NewDataDirectory): Promise<void> {
  const pointer = await readPointer(path);
  if (pointer !== undefined && !pointer.isFounding) {
    throw new CorruptionError(
      `${path} holds a state but no log (${walName}/ is missing). A half-made copy can be deleted. ` +
        adviceToRejoin,
    );
  }
  if (isRestore !== true) {
    await refuseUnfinishedRestore(path);
  }
  for (const { name } of (await listDirectory(path)) ?? []) {
    if (stateNumber(name) !== undefined) {
      await removeUnlocked(path, join(path, name));
    }
  }
  // Of a member whose log and state were deleted: the new directory is another one.
  await removeTree(join(path, incarnationsName));
}

/** Opening a state shows whether somebody is at work in it; a broken one is nobody's. */
async function removeUnlocked(path: string, statePath: string): Promise<void> {
  try {
    await (await openLocked(path, statePath)).close();
  } catch (error) {
    if (error instanceof StorageError && error.cause instanceof StoreLockedError) {
      throw error;
    }
  }
  await removeTree(statePath);
}

/**
 * Opens a member's directory. Throws StorageError when it is in use or belongs to another member
 * than `expected`, CorruptionError when it cannot be trusted.
 */
export async function openDataDirectory(
  path: string,
  expected: Partial<WalIdentity> = {},
  options: NewDirectoryOptions = {},
): Promise<DataDirectory> {
  if (!(await hasDataDirectory(path))) {
    throw new StorageError(`${path} holds no data of a member`);
  }
  const crashCheck = await CrashCheck.prepare(path);
  const { engine, pointer: found } = await openCurrentState(path);
  const pointer = { ...found, format: currentFormat, isFounding: false } as const;
  try {
    await writeFileAtomically(
      join(path, holderName),
      utf8(`process ${process.pid} on ${hostname()}`),
    );
    if (found.isFounding || found.format !== currentFormat) {
      await writePointer(path, pointer);
    }
    await removeLeftovers(path, pointer);
    const held = await holdSeparateLog(join(path, walName), options.walDirectory);
    try {
      const { wal, recovered } = await openWal(join(path, walName), options);
      try {
        checkIdentity(path, recovered.identity, expected);
        const finished = await finishInstall(wal, recovered, pointer.installed);
        const incarnations = await beginIncarnation(path, join(path, walName));
        const parts = { path, pointer, engine, wal, held, incarnations, crashCheck };
        return new OpenDataDirectory(parts, finished);
      } catch (error) {
        await wal.close();
        throw error;
      }
    } catch (error) {
      await held?.release();
      throw error;
    }
  } catch (error) {
    // Why the directory cannot be opened says more than a failure to tidy up.
    await crashCheck.abandon().catch(() => undefined);
    await engine.close();
    throw storageFailure(`opening the data directory ${path}`, error);
  }
}

async function openCurrentState(path: string): Promise<{ engine: Engine; pointer: StatePointer }> {
  for (;;) {
    const pointer = await readPointer(path);
    if (pointer === undefined) {
      throw new CorruptionError(
        `${path} has a log but no ${pointerName}: its state is lost. ${adviceToRejoin}`,
      );
    }
    const engine = await openLocked(path, join(path, stateName(pointer.state)));
    if ((await readPointer(path))?.state === pointer.state) {
      return { engine, pointer };
    }
    await engine.close();
  }
}

async function openLocked(path: string, statePath: string): Promise<Engine> {
  try {
    return await openLevelEngine(statePath);
  } catch (error) {
    if (!(error instanceof StoreLockedError)) {
      throw error;
    }
    const holder = await readFile(join(path, holderName)).then(fromUtf8, () => "another process");
    throw new StorageError(`the data directory ${path} is in use by ${holder}`, { cause: error });
  }
}

async function removeLeftovers(path: string, pointer: StatePointer): Promise<void> {
  for (const { name } of (await listDirectory(path)) ?? []) {
    const state = stateNumber(name);
    if ((state !== undefined && state !== pointer.state) || name.endsWith(".tmp")) {
      await removeTree(join(path, name));
    }
  }
}

function checkIdentity(path: string, found: WalIdentity, expected: Partial<WalIdentity>): void {
  const { clusterId = found.clusterId, memberId = found.memberId } = expected;
  if (clusterId !== found.clusterId) {
    throw new StorageError(
      `${path} belongs to cluster ${idToHex(found.clusterId)}, not ${idToHex(clusterId)}`,
    );
  }
  if (memberId !== found.memberId) {
    throw new StorageError(
      `${path} belongs to member ${idToHex(found.memberId)}, not ${idToHex(memberId)}`,
    );
  }
}

interface OpenParts {
  readonly path: string;
  readonly pointer: StatePointer;
  readonly engine: Engine;
  readonly wal: Wal;
  readonly held: HeldLog | undefined;
  readonly crashCheck: CrashCheck;
  readonly incarnations: Incarnations;
}

class OpenDataDirectory implements DataDirectory {
  readonly wal: Wal;
  readonly recovered: WalRecovered;
  readonly incarnations: Incarnations;
  readonly crashChecked: Promise<void>;
  readonly #path: string;
  #pointer: StatePointer;
  /** The highest number given to a state, in use or not. */
  #lastState: number;
  #engine: Engine;
  readonly #held: HeldLog | undefined;
  readonly #crashCheck: CrashCheck;

  constructor(
    { path, pointer, engine, wal, held, incarnations, crashCheck }: OpenParts,
    recovered: WalRecovered,
  ) {
    this.#crashCheck = crashCheck;
    this.crashChecked = crashCheck.run();
    this.incarnations = incarnations;
    this.#path = path;
    this.#pointer = { ...pointer, isFounding: false };
    this.#lastState = pointer.state;
    this.#engine = engine;
    this.#held = held;
    this.wal = wal;
    this.recovered = recovered;
  }

  get engine(): Engine {
    return this.#engine;
  }

  async receive(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<ReceivedState> {
    const state = ++this.#lastState;
    const statePath = join(this.#path, stateName(state));
    const { clusterId } = this.recovered.identity;
    try {
      await makeDirectory(statePath);
      const engine = await createLevelEngine(statePath);
      try {
        await fillFromSnapshot(engine, chunks, { clusterId, meta });
      } finally {
        await engine.close();
      }
      await syncTree(statePath);
    } catch (error) {
      await removeTree(statePath);
      throw error;
    }
    return {
      meta,
      install: () => this.#install(state, meta),
      discard: () => (state === this.#pointer.state ? Promise.resolve() : removeTree(statePath)),
    };
  }

  createScratchFile(): Promise<ScratchFile> {
    return createScratchFile(this.#path);
  }

  checkFiles(): Promise<void> {
    const names = [pointerName, incarnationsName, join(walName, logStartName)];
    const own = names.map((name) => join(this.#path, name));
    return checkNeededFiles(async () => [...own, ...((await this.#engine.neededFiles?.()) ?? [])]);
  }

  freeBytes(directory: "data" | "wal"): Promise<number | undefined> {
    return freeBytesAt(directory === "wal" ? join(this.#path, walName) : this.#path);
  }

  async close(): Promise<void> {
    await this.wal.close();
    await this.#held?.release();
    // While the lock is held: the next process makes the same files.
    await this.#crashCheck.end();
    await this.#engine.close();
  }

  /** The new state is locked before the old one is let go. */
  async #install(state: number, meta: SnapshotMeta): Promise<Engine> {
    const old = { engine: this.#engine, path: join(this.#path, stateName(this.#pointer.state)) };
    assert(state > this.#pointer.state, "a received state is installed once");
    const engine = await openLevelEngine(join(this.#path, stateName(state)));
    await this.#point({ ...this.#pointer, state, installed: meta });
    this.#engine = engine;
    await old.engine.close();
    await removeTree(old.path);
    return engine;
  }

  async #point(pointer: StatePointer): Promise<void> {
    await writePointer(this.#path, pointer);
    this.#pointer = pointer;
  }
}
