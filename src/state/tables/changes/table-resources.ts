// Keeps the descriptions of streams or of backups. Both belong to the name of a table, not to its
// id: they outlive the table, and ARNs and permissions go by the name.

import { compareBytes, fromUtf8Exactly, successor, utf8 } from "../../../base/index.ts";
import type { DataReader } from "../../records/contract.ts";
import { rangeOfPrefix, recordKey, type RecordKind } from "../items/records.ts";
import type { TableTransaction } from "../maintenance/job.ts";

/** Below all characters of a table's name. */
const separator = Uint8Array.of(0);

export function readJson<T>(record: Uint8Array): T {
  return JSON.parse(fromUtf8Exactly(record)) as T;
}

export function putJson(transaction: TableTransaction, key: Uint8Array, value: object): void {
  transaction.put(key, utf8(JSON.stringify(value)));
}

export class TableResources<Name extends { readonly tableName: string }, Resource extends Name> {
  readonly #kind: RecordKind;
  readonly #labelOf: (name: Name) => Uint8Array;

  /** The label tells apart those of one table name, and orders them. */
  constructor(kind: RecordKind, labelOf: (name: Name) => Uint8Array) {
    this.#kind = kind;
    this.#labelOf = labelOf;
  }

  #keyOf(name: Name): Uint8Array {
    return recordKey(this.#kind, [], [utf8(name.tableName), separator, this.#labelOf(name)]);
  }

  find(reader: DataReader, name: Name): Resource | undefined {
    const record = reader.value(this.#keyOf(name));
    return record && readJson<Resource>(record);
  }

  put(transaction: TableTransaction, resource: Resource): void {
    putJson(transaction, this.#keyOf(resource), resource);
  }

  remove(transaction: TableTransaction, name: Name): void {
    transaction.delete(this.#keyOf(name));
  }

  /** The first ones behind `after`, of one table name or of all. */
  list(reader: DataReader, tableName: string | undefined, limit: number, after?: Name): Resource[] {
    const parts = tableName === undefined ? [] : [utf8(tableName), separator];
    const { start, end } = rangeOfPrefix(recordKey(this.#kind, [], parts));
    const from = after === undefined ? start : successor(this.#keyOf(after));
    if (compareBytes(from, end) >= 0) {
      return [];
    }
    return reader
      .rows(compareBytes(from, start) > 0 ? from : start, end, limit, false)
      .map(({ value }) => readJson<Resource>(value));
  }
}
