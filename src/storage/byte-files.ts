// Temporary and read-only files outside of log and engine, used for backups.

import { randomUUID } from "node:crypto";
import { open, rm } from "node:fs/promises";
import type { FileHandle } from "node:fs/promises";
import { join } from "node:path";
import { QuorateError, StorageError } from "../base/index.ts";
import { fileMode, freeBytesAt, readFully, storageFailure, writeFully } from "./durable-files.ts";

/** Scratch files leave so much to log and state, since a member stops when these find no space. */
const reservedBytes = 128 * 1024 * 1024;
/** Space is checked for so much ahead. A smaller file is not refused. */
const grantBytes = 4 * 1024 * 1024;

export interface ReadableFile {
  readonly sizeBytes: number;
  /** Exactly `length` bytes from `position`. */
  read(position: number, length: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

export interface ScratchFile extends ReadableFile {
  /** Rejects with diskSpaceLow before the disk is full. */
  write(position: number, bytes: Uint8Array): Promise<void>;
  /** Closes and removes it. */
  close(): Promise<void>;
}

/** Opens a file for reading. Throws StorageError. */
export async function openFile(path: string): Promise<ReadableFile> {
  try {
    const handle = await open(path, "r");
    const { size } = await handle.stat();
    return new OpenFile(path, handle, size);
  } catch (error) {
    throw storageFailure(`opening ${path}`, error);
  }
}

/** Makes an empty file in `directory`; one that a crash leaves behind goes at the next start. */
export async function createScratchFile(directory: string): Promise<ScratchFile> {
  const path = join(directory, `scratch-${randomUUID()}.tmp`);
  try {
    const handle = await open(path, "wx+", fileMode);
    return new OpenScratchFile(path, handle, 0);
  } catch (error) {
    throw storageFailure(`making ${path}`, error);
  }
}

class OpenFile implements ReadableFile {
  protected readonly path: string;
  protected readonly handle: FileHandle;
  protected size: number;

  constructor(path: string, handle: FileHandle, sizeBytes: number) {
    this.path = path;
    this.handle = handle;
    this.size = sizeBytes;
  }

  get sizeBytes(): number {
    return this.size;
  }

  async read(position: number, length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(length);
    const bytesRead = await readFully(this.handle, bytes, position);
    if (bytesRead < length) {
      throw new StorageError(`${this.path} ended at ${position + bytesRead} while it was read`);
    }
    return bytes;
  }

  close(): Promise<void> {
    return this.handle.close();
  }
}

class OpenScratchFile extends OpenFile implements ScratchFile {
  #grantedBytes = grantBytes;

  async write(position: number, bytes: Uint8Array): Promise<void> {
    if (position + bytes.length > this.#grantedBytes) {
      const wantedBytes = Math.max(grantBytes, bytes.length);
      const freeBytes = await freeBytesAt(this.path);
      if (freeBytes !== undefined && freeBytes < reservedBytes + wantedBytes) {
        throw new QuorateError("diskSpaceLow");
      }
      this.#grantedBytes = position + wantedBytes;
    }
    try {
      await writeFully(this.handle.fd, bytes, position);
    } catch (error) {
      throw storageFailure(`writing ${this.path}`, error);
    }
    this.size = Math.max(this.size, position + bytes.length);
  }

  override async close(): Promise<void> {
    await super.close();
    await rm(this.path, { force: true });
  }
}
