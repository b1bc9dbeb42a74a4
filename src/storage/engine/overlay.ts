// A view of the engine that can be written to. The view itself stays as it is: small values are
// kept in memory, and those marked `isApart` in a scratch file. Nothing of it is durable.

import { compareBytes, concatBytes, StorageError } from "../../base/index.ts";
import type { ScratchFile } from "../byte-files.ts";
import { checksum } from "../checksum.ts";
import type { CheckedPointer } from "./engine-records.ts";
import type { BatchOperation, EngineReader, ReadOptions, Row, ScanRange } from "./engine.ts";
import { keyOf, nameOf } from "./key-names.ts";
import { isPointer } from "./level-reader.ts";
import { joinReads } from "./value-pointers.ts";

/** Returns undefined where there are no files. */
export type CreateScratchFile = () => Promise<ScratchFile> | undefined;

export class Overlay implements EngineReader {
  readonly #base: EngineReader;
  readonly #createFile: CreateScratchFile;
  #file: ScratchFile | undefined;
  /** By `nameOf` their keys; undefined for a deletion. */
  readonly #changes = new Map<string, Uint8Array | CheckedPointer | undefined>();

  /** Without a file all values stay in memory. */
  constructor(base: EngineReader, createFile: CreateScratchFile) {
    this.#base = base;
    this.#createFile = createFile;
  }

  /** One call at a time, and no reads meanwhile. */
  async write(batch: readonly BatchOperation[]): Promise<void> {
    const file = (this.#file ??= await this.#createFile());
    const placed: Uint8Array[] = [];
    let offset = file?.sizeBytes ?? 0;
    for (const operation of batch) {
      const name = nameOf(operation.key);
      if (operation.kind === "delete") {
        this.#changes.set(name, undefined);
      } else if (file === undefined || operation.isApart !== true) {
        this.#changes.set(name, new Uint8Array(operation.value));
      } else {
        const { value } = operation;
        this.#changes.set(name, { file: 0, offset, length: value.length, sum: checksum(value) });
        placed.push(value);
        offset += value.length;
      }
    }
    await file?.write(file.sizeBytes, concatBytes(placed));
  }

  async getMany(
    keys: readonly Uint8Array[],
    options?: ReadOptions,
  ): Promise<(Uint8Array | undefined)[]> {
    const changes = this.#changes;
    const names = keys.map(nameOf);
    const unchanged = keys.filter((_, at) => !changes.has(names[at] as string));
    const ofBase = unchanged.length === 0 ? [] : await this.#base.getMany(unchanged, options);
    const ofFile = await this.#read(names.map((name) => changes.get(name)).filter(isPointer));
    return names.map((name) => {
      const change = changes.get(name);
      if (isPointer(change)) {
        return ofFile.shift();
      }
      return changes.has(name) ? change?.slice() : ofBase.shift();
    });
  }

  /** A range that has changes comes in one chunk. */
  async *scan(range: ScanRange): AsyncIterable<readonly Row[]> {
    const changed = this.#changedKeys(range);
    if (changed.length === 0) {
      yield* this.#base.scan(range);
      return;
    }
    const rows = (await this.getMany(changed)).flatMap((value, at): Row[] =>
      value === undefined ? [] : [[changed[at] as Uint8Array, value]],
    );
    for await (const chunk of this.#base.scan({ from: range.from, to: range.to })) {
      rows.push(...chunk.filter(([key]) => !this.#changes.has(nameOf(key))));
    }
    rows.sort(([a], [b]) => (range.reverse === true ? compareBytes(b, a) : compareBytes(a, b)));
    yield rows.slice(0, range.limit);
  }

  /** Removes the file. The view stays open. */
  async close(): Promise<void> {
    await this.#file?.close();
  }

  #changedKeys({ from, to }: ScanRange): Uint8Array[] {
    const first = nameOf(from);
    const end = to && nameOf(to);
    return [...this.#changes.keys()]
      .filter((name) => name >= first && (end === undefined || name < end))
      .map((name) => new Uint8Array(keyOf(name)));
  }

  async #read(pointers: readonly CheckedPointer[]): Promise<Uint8Array[]> {
    const values = pointers.map(({ length }) => new Uint8Array(length));
    for (const { offset, length, buffers } of joinReads(pointers, values)) {
      const bytes = await (this.#file as ScratchFile).read(offset, length);
      let at = 0;
      for (const buffer of buffers) {
        buffer.set(bytes.subarray(at, at + buffer.length));
        at += buffer.length;
      }
    }
    pointers.forEach(({ offset, sum }, at) => {
      if (checksum(values[at] as Uint8Array) !== sum) {
        throw new StorageError(`a scratch file does not match its checksum at offset ${offset}`);
      }
    });
    return values;
  }
}
