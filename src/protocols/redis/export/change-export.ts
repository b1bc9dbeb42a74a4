// Writes what has changed between two pinned revisions, in the data of Redis, Memcached and
// DynamoDB: Redis' keys into an RDB file, and the rest as JSON lines (change-lines.ts). A key or an
// item that has changed is written whole.

import { ByteWriter, compareBytes, copyOfPart, utf8 } from "../../../base/index.ts";
import {
  commonDatabase,
  functionDatabase,
  KeySpace,
  nameOfHead,
  toUnixMs,
} from "../../../state/keyspace/index.ts";
import type { DataReader, PinnedReader, ReadSteps } from "../../../state/records/contract.ts";
import {
  findTable,
  keyAttributesOf,
  listTableNames,
  prefixOf,
  rangeOfPrefix,
  readTags,
  StoredItem,
  type TableSchema,
} from "../../../state/tables/index.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { ChangeHead, KeyChange, TableChange, TableHead } from "./change-lines.ts";
import type { FileExport } from "./file-export.ts";
import { PinnedDatabase } from "./pinned-database.ts";

type Range = readonly [start: Uint8Array, end: Uint8Array];

/** In one step. */
const comparisonsMax = 256;
const keysTarget = 256;
const itemBytesTarget = 1024 * 1024;

const notComparable = new ErrorReply(
  "TRYAGAIN the member is migrating its data, or was sent a snapshot",
);

export class ChangeExport {
  readonly #file: FileExport;
  readonly #pinned: PinnedReader;
  readonly #older: PinnedReader | undefined;
  #lines = new ByteWriter();

  /** Without `older`, everything has changed. */
  constructor(file: FileExport, pinned: PinnedReader, older: PinnedReader | undefined) {
    this.#file = file;
    this.#pinned = pinned;
    this.#older = older;
  }

  /** Written since the last `take`. */
  get pieceBytes(): number {
    return this.#lines.length;
  }

  take(): Uint8Array {
    const { written } = this.#lines;
    this.#lines = new ByteWriter();
    return written;
  }

  #write(line: ChangeHead | KeyChange | TableChange): void {
    this.#lines.bytes(utf8(`${JSON.stringify(line)}\n`));
  }

  *steps(revision: number): ReadSteps<void> {
    const [pinned, older] = [this.#pinned, this.#older];
    if (pinned.firstDifference === undefined) {
      throw notComparable;
    }
    const ranges = yield* read(() => headRangesOf(pinned, older));
    const tables = yield* this.#readTables();
    const indexes = Array.from({ length: commonDatabase + 1 }, (_, index) => index);
    const libraries = ranges[functionDatabase];
    let hasLibraries = libraries === undefined;
    if (libraries !== undefined) {
      yield* this.#compare(libraries, function* () {
        hasLibraries = true;
        yield undefined;
      });
    }
    const databases = indexes.filter((index) => ranges[index] === undefined);
    this.#write({ revision, databases, hasLibraries, tables: [...tables.values()] });
    if (hasLibraries) {
      yield* this.#file.writeLibraries(new PinnedDatabase(pinned, functionDatabase));
    }
    for (const index of indexes) {
      const source = new PinnedDatabase(pinned, index);
      const range = ranges[index];
      yield* range === undefined
        ? source.scan((keys) => this.#writeKeys(source, keys))
        : this.#compare(range, (heads) => this.#writeKeys(source, heads.map(nameOfHead)));
    }
    for (const [table, { changed }] of tables) {
      yield* changed === "all" ? this.#writeTable(table) : this.#writeTableChanges(table);
    }
  }

  /** Gives `take` the keys of the records that differ, some at a time. */
  *#compare(
    [start, end]: Range,
    take: (keys: readonly Uint8Array[]) => ReadSteps<void>,
  ): ReadSteps<void> {
    for (let from = start; compareBytes(from, end) < 0;) {
      const keys: Uint8Array[] = [];
      // A step that has missed a page is called again, and goes on where it was.
      yield () => {
        for (let left = comparisonsMax; left > 0 && keys.length < keysTarget; left--) {
          const found = this.#pinned.firstDifference?.(this.#older as PinnedReader, from, end);
          if (found === undefined) {
            throw notComparable;
          }
          keys.push(...found.keys);
          from = found.end;
          left = compareBytes(from, end) < 0 ? left : 0;
        }
      };
      if (keys.length > 0) {
        yield* take(keys);
      }
    }
  }

  *#writeKeys(source: PinnedDatabase, keys: readonly Uint8Array[]): ReadSteps<void> {
    const database = source.index;
    if (database !== commonDatabase) {
      yield* this.#file.writeKeys(source, keys, (key) =>
        this.#write({ database, key: key.toBase64() }),
      );
      return;
    }
    yield* this.#writeEach(keys, (reader, key) => {
      const keySpace = new KeySpace(reader);
      const items = keySpace.database(database);
      const value = items.string(key)?.toBase64();
      if (value === undefined) {
        return [{ database, key: key.toBase64() }, 0];
      }
      const { flags, isStale } = items.metadataOf(key);
      const deadlineMs = toUnixMs(keySpace, items.deadlineOf(key));
      const item = [value, flags, deadlineMs, Number(isStale)] as const;
      return [{ database, key: key.toBase64(), item }, value.length];
    });
  }

  /** A line for each key, in steps of a bounded size. */
  *#writeEach(
    keys: readonly Uint8Array[],
    lineOf: (reader: DataReader, key: Uint8Array) => readonly [KeyChange | TableChange, number],
  ): ReadSteps<void> {
    for (let at = 0; at < keys.length;) {
      const lines = yield* read((reader) => {
        const found: (KeyChange | TableChange)[] = [];
        for (let bytes = 0; bytes < itemBytesTarget && at + found.length < keys.length;) {
          const [line, sizeBytes] = lineOf(reader, keys[at + found.length] as Uint8Array);
          found.push(line);
          bytes += sizeBytes;
        }
        return found;
      });
      lines.forEach((line) => this.#write(line));
      at += lines.length;
    }
  }

  *#readTables(): ReadSteps<Map<TableSchema, TableHead>> {
    const heads = new Map<TableSchema, TableHead>();
    for (const name of yield* read((reader) => listTableNames(reader, "", Infinity))) {
      const [now, before] = yield* read((reader) => [
        definitionOf(reader, name),
        this.#older && definitionOf(this.#older, name),
      ]);
      if (now !== undefined) {
        const isSame = JSON.stringify(now) === JSON.stringify(before);
        const isNew = now.table.id !== before?.table.id;
        const changed = isNew ? "all" : isSame ? "items" : "definition";
        heads.set(now.table, { name, id: now.table.uuid, changed });
      }
    }
    return heads;
  }

  #writeTable(table: TableSchema): ReadSteps<void> {
    const range = rangeOfPrefix(prefixOf(table));
    const query = { ...range, limit: Number.MAX_SAFE_INTEGER, isReverse: false, wantsValues: true };
    return this.#pinned.visitInSteps(query, (_key, _keyStart, _keyEnd, bytes, start, end) =>
      this.#write(putOf(table, copyOfPart(bytes, start, end))),
    );
  }

  #writeTableChanges(table: TableSchema): ReadSteps<void> {
    const { start, end } = rangeOfPrefix(prefixOf(table));
    return this.#compare([start, end], (keys) =>
      this.#writeEach(keys, (reader, key) => {
        const record = reader.value(key);
        return record === undefined
          ? [deletionOf(table, this.#older?.value(key) as Uint8Array), 0]
          : [putOf(table, record), record.length];
      }),
    );
  }
}

/** One step. `body` may be called several times. */
function* read<T>(body: (reader: DataReader) => T): ReadSteps<T> {
  let result: T | undefined;
  yield (reader) => {
    result = body(reader);
  };
  return result as T;
}

/** For each database; undefined for one whose records a flush, swap or restore has replaced. */
function headRangesOf(pinned: PinnedReader, older?: PinnedReader): (Range | undefined)[] {
  const [now, before] = [new KeySpace(pinned), older && new KeySpace(older)];
  return Array.from({ length: functionDatabase + 1 }, (_, index) => {
    const database = now.database(index);
    const earlier = before?.database(index);
    const isInPlace = database.space === earlier?.space && !database.merge && !earlier.merge;
    return isInPlace ? database.headRange : undefined;
  });
}

/** Undefined for a table whose items are out of reach. */
function definitionOf(reader: DataReader, name: string) {
  const table = findTable(reader, name);
  const isThere = table && table.transition !== "DELETING" && table.restore?.isInProgress !== true;
  return isThere ? { table, tags: readTags(reader, table.id) } : undefined;
}

function putOf({ name }: TableSchema, record: Uint8Array): TableChange {
  return { table: name, request: { PutRequest: { Item: StoredItem.fromRecord(record).item } } };
}

function deletionOf(table: TableSchema, record: Uint8Array): TableChange {
  const { item } = StoredItem.fromRecord(record);
  const Key = Object.fromEntries(keyAttributesOf(table).map(({ name }) => [name, item[name]]));
  return { table: table.name, request: { DeleteRequest: { Key } } };
}
