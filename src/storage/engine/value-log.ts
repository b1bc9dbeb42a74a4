// The value log: files in which an engine stores large values apart from its rows, each written
// once (WiscKey: Lu et al., FAST 2016, section 3.2). LevelDB stores only their pointers, so it
// neither logs these values nor merges them from level to level.
//
//   00000001.values   values one after the other, with nothing between them; a pointer is file,
//                     offset and length, and its checksum is stored with it
//
// Rules:
// - A value is durable before its pointer is given out. So no stored row can refer to a value that
//   a power failure takes.
// - Bytes are never changed. A file is deleted as a whole, when no row refers to it any more
//   (value-reclaim.ts) and all readers that may know one of its pointers have finished.
// - After a crash there may be unused bytes after the last known end of a file. They are deleted
//   with it.

import { constants, readSync, readv } from "node:fs";
import { open, rm, stat } from "node:fs/promises";
import type { FileHandle } from "node:fs/promises";
import { join } from "node:path";
import { CorruptionError, StorageError } from "../../base/index.ts";
import {
  errorCode,
  fileMode,
  listDirectory,
  storageFailure,
  syncDirectory,
  writeFully,
} from "../durable-files.ts";
import { type JoinedRead, joinReads, type ValuePointer } from "./value-pointers.ts";

/** A file holds this much, or the given share of all: so there are about a hundred at most. */
const fileBytesUsual = 32 * 1024 * 1024;
const fileShare = 1 / 32;
/** Files kept open. A store may have more, and the process may open few (src/net/listener). */
const openFilesMax = 96;
/** Reads that one caller has under way: the thread pool is the log's, too. */
const lanes = 8;

interface ValueFile {
  readonly number: number;
  sizeBytes: number;
  /** Opened when it is first needed. */
  handle: Promise<FileHandle> | undefined;
  /** Of the handle, from when it is open until it begins to be closed. */
  descriptor?: number | undefined;
  /** Reads and writes under way: the file stays open for them. */
  uses: number;
}

interface Holder {
  /** It knows no pointer in a later file. */
  readonly lastFile: number;
}

interface Leaving {
  readonly file: ValueFile;
  /** Readers that may know pointers in it. */
  readonly holders: Set<Holder>;
}

export interface ValueLogOptions {
  /** Files that are there are only read, and none of them is removed. */
  readonly isShadow?: boolean;
  /** What a file holds in a store that is not large. */
  readonly fileBytesMin?: number;
}

export class ValueLog {
  readonly #directory: string;
  readonly #fileBytesMin: number;
  readonly #files = new Map<number, ValueFile>();
  /** Open files; the one used last stands last. */
  readonly #opened = new Set<ValueFile>();
  #lastNumber = 0;
  /** The file that is appended to. */
  #current: ValueFile | undefined;
  readonly #holders = new Set<Holder>();
  #leaving: Leaving[] = [];
  #isClosed = false;

  constructor(directory: string, { fileBytesMin = fileBytesUsual }: ValueLogOptions = {}) {
    this.#directory = directory;
    this.#fileBytesMin = fileBytesMin;
  }

  /**
   * Opens the files whose known ends are given and removes others, which a crash left. Throws
   * CorruptionError when one is missing or too short.
   */
  static async open(
    directory: string,
    ends: ReadonlyMap<number, number>,
    options: ValueLogOptions,
  ): Promise<ValueLog> {
    const { isShadow = false } = options;
    const log = new ValueLog(directory, options);
    for (const [number, end] of ends) {
      await log.#find(number, end);
    }
    const last = Math.max(0, ...ends.keys());
    log.#lastNumber = last;
    for (const { name } of (await listDirectory(directory)) ?? []) {
      const number = fileNumber(name);
      if (number !== undefined && !ends.has(number)) {
        log.#lastNumber = Math.max(log.#lastNumber, number);
        await (isShadow ? undefined : rm(join(directory, name)));
      }
    }
    log.#current = isShadow ? undefined : log.#files.get(last);
    return log;
  }

  /** Numbers and sizes of all files. */
  get files(): readonly { readonly number: number; readonly sizeBytes: number }[] {
    return [...this.#files.values()];
  }

  /** Of all files; none once it is closed. */
  get paths(): readonly string[] {
    return this.#isClosed ? [] : this.files.map(({ number }) => this.#path(number));
  }

  /** Whether a file is there, if only for those who still read it. */
  has(number: number): boolean {
    return this.#files.has(number) || this.#leaving.some(({ file }) => file.number === number);
  }

  get sizeBytes(): number {
    return this.files.reduce((sum, file) => sum + file.sizeBytes, 0);
  }

  /** What a file gets before the next one begins, bytes. */
  get fileBytes(): number {
    return Math.max(this.#fileBytesMin, this.sizeBytes * fileShare);
  }

  /** The number of the newest file. */
  get lastFile(): number {
    return this.#lastNumber;
  }

  /**
   * Writes values one behind the other. Resolves with the pointer of the first once all are
   * durable; one call at a time.
   */
  async append(values: readonly Uint8Array[]): Promise<{ file: number; offset: number }> {
    const file = await this.#writable();
    const offset = file.sizeBytes;
    const length = values.reduce((sum, value) => sum + value.length, 0);
    try {
      await this.#use(file, async (handle) => {
        const { bytesWritten } = await handle.writev(values, offset);
        if (bytesWritten < length) {
          // What is in the way, if anything is, stops the rest and names itself.
          const rest = Buffer.concat(values).subarray(bytesWritten);
          await writeFully(handle.fd, rest, offset + bytesWritten);
        }
        await handle.datasync();
      });
    } catch (error) {
      throw storageFailure(`writing to ${this.#path(file.number)}`, error);
    }
    file.sizeBytes += length;
    return { file: file.number, offset };
  }

  /** The next value begins a new file: those that are there get no more. */
  endFile(): void {
    this.#current = undefined;
  }

  /** The bytes at `pointers`, in their order, unchecked. Those that lie close are read together. */
  async read(pointers: readonly ValuePointer[]): Promise<Uint8Array[]> {
    const values = pointers.map(({ length }) => new Uint8Array(length));
    const reads = joinReads(pointers, values);
    let next = 0;
    const readOn = async (): Promise<void> => {
      while (next < reads.length) {
        await this.#read(reads[next++] as JoinedRead);
      }
    };
    await Promise.all(Array.from({ length: Math.min(lanes, reads.length) }, readOn));
    return values;
  }

  /** The same while the thread waits; undefined unless their files are open. `read` opens them. */
  readSync(pointers: readonly ValuePointer[], scratch?: Uint8Array): Uint8Array[] | undefined {
    const values: Uint8Array[] = [];
    for (const { file: number, offset, length } of pointers) {
      const descriptor = this.#files.get(number)?.descriptor;
      if (descriptor === undefined) {
        return undefined;
      }
      const fits = pointers.length === 1 && scratch !== undefined && length <= scratch.length;
      const value = fits ? scratch.subarray(0, length) : new Uint8Array(length);
      try {
        this.#checkLength(number, offset, readSync(descriptor, value, 0, length, offset), length);
      } catch (error) {
        throw storageFailure(`reading ${this.#path(number)}`, error);
      }
      values.push(value);
    }
    return values;
  }

  /** Until the returned function is called, no file with a number up to `lastFile` goes. */
  hold(lastFile: number = Number.POSITIVE_INFINITY): () => void {
    const holder = { lastFile };
    this.#holders.add(holder);
    return () => {
      this.#holders.delete(holder);
      for (const { holders } of this.#leaving) {
        holders.delete(holder);
      }
      // What cannot be removed is a leftover, and goes at the next start.
      this.#removeFree().catch(() => undefined);
    };
  }

  /** Removes files that no row names any more, as soon as nobody holds them. */
  async remove(numbers: readonly number[]): Promise<void> {
    for (const number of numbers) {
      const file = this.#files.get(number);
      if (file !== undefined) {
        this.#files.delete(number);
        const holders = [...this.#holders].filter(({ lastFile }) => number <= lastFile);
        this.#leaving.push({ file, holders: new Set(holders) });
      }
    }
    await this.#removeFree();
  }

  /** Waits for reads under way. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const files = [...this.#files.values(), ...this.#leaving.map(({ file }) => file)];
    await Promise.all(files.map(closeFile));
  }

  async #find(number: number, end: number): Promise<void> {
    const path = this.#path(number);
    const sizeBytes = await stat(path).then(
      ({ size }) => size,
      (error: unknown) => {
        if (errorCode(error) === "ENOENT") {
          throw new CorruptionError(`${path} is missing`, { cause: error });
        }
        throw error;
      },
    );
    if (sizeBytes < end) {
      throw new CorruptionError(`${path} ends at ${sizeBytes} and should have ${end} bytes`);
    }
    this.#files.set(number, { number, sizeBytes, handle: undefined, uses: 0 });
  }

  async #writable(): Promise<ValueFile> {
    const current = this.#current;
    if (current !== undefined && current.sizeBytes < this.fileBytes) {
      return current;
    }
    const number = ++this.#lastNumber;
    const handle = await open(
      this.#path(number),
      constants.O_RDWR | constants.O_CREAT | constants.O_EXCL,
      fileMode,
    );
    const file = { number, sizeBytes: 0, handle: Promise.resolve(handle), uses: 0 };
    this.#files.set(number, file);
    this.#current = file;
    await syncDirectory(this.#directory);
    return file;
  }

  /** Does `work` on an open file, and closes another one when too many are open. */
  async #use<T>(file: ValueFile, work: (handle: FileHandle) => Promise<T>): Promise<T> {
    if (this.#isClosed) {
      throw new StorageError("the store is closed");
    }
    file.uses++;
    this.#opened.delete(file);
    this.#opened.add(file);
    try {
      const handle = await this.#open(file);
      file.descriptor = this.#isClosed ? undefined : handle.fd;
      return await work(handle);
    } finally {
      file.uses--;
      if (this.#opened.size > openFilesMax) {
        await this.#closeOldest();
      }
    }
  }

  async #closeOldest(): Promise<void> {
    for (const file of this.#opened) {
      if (file.uses === 0) {
        this.#opened.delete(file);
        const closed = closeFile(file);
        file.handle = undefined;
        await closed;
        return;
      }
    }
  }

  #open(file: ValueFile): Promise<FileHandle> {
    const flags = file === this.#current ? constants.O_RDWR : constants.O_RDONLY;
    file.handle ??= open(this.#path(file.number), flags);
    return file.handle;
  }

  async #read({ file: number, offset, length, buffers }: JoinedRead): Promise<void> {
    const file =
      this.#files.get(number) ?? this.#leaving.find(({ file }) => file.number === number)?.file;
    if (file === undefined) {
      throw new CorruptionError(`${this.#path(number)} is not among the files of the store`);
    }
    try {
      const bytesRead = await this.#use(file, ({ fd }) => readInto(fd, buffers, offset));
      this.#checkLength(number, offset, bytesRead, length);
    } catch (error) {
      throw storageFailure(`reading ${this.#path(number)}`, error);
    }
  }

  #checkLength(number: number, offset: number, bytesRead: number, length: number): void {
    if (bytesRead !== length) {
      const path = this.#path(number);
      throw new CorruptionError(`${path} has ${bytesRead} of ${length} bytes at ${offset}`);
    }
  }

  async #removeFree(): Promise<void> {
    const free = this.#leaving.filter(({ holders }) => holders.size === 0);
    this.#leaving = this.#leaving.filter(({ holders }) => holders.size > 0);
    for (const { file } of free) {
      this.#opened.delete(file);
      await closeFile(file);
      await rm(this.#path(file.number), { force: true });
    }
  }

  #path(number: number): string {
    return join(this.#directory, `${String(number).padStart(8, "0")}${extension}`);
  }
}

const extension = ".values";

/** The number in a file's name; undefined if it is none of the value log. */
export function fileNumber(name: string): number | undefined {
  const digits = name.endsWith(extension) ? name.slice(0, -extension.length) : "";
  return /^\d{8,}$/.test(digits) ? Number(digits) : undefined;
}

/** Resolves with the bytes read. `FileHandle.readv` takes twice the time of the main thread. */
function readInto(file: number, values: readonly Uint8Array[], offset: number): Promise<number> {
  return new Promise((resolve, reject) => {
    readv(file, values, offset, (error, bytesRead) =>
      error === null ? resolve(bytesRead) : reject(error),
    );
  });
}

async function closeFile(file: ValueFile): Promise<void> {
  file.descriptor = undefined;
  const handle = await file.handle?.catch(() => undefined);
  await handle?.close();
}
