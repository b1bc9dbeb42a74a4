// The JSON lines that EXPORT CHANGES gives beside its RDB file. Bytes are in base64.

/** The first line. */
export interface ChangeHead {
  /** Of the data store, or a little less. */
  readonly revision: number;
  /** Those that follow whole, and not by their changes; Memcached's too. */
  readonly databases: readonly number[];
  /** Whether all libraries of functions follow. */
  readonly hasLibraries: boolean;
  /** All that there are. */
  readonly tables: readonly TableHead[];
}

export interface TableHead {
  readonly name: string;
  /** The `TableId` of the API. */
  readonly id: string;
  /** "all" if its items follow whole; "definition" if that has changed too. */
  readonly changed: "all" | "definition" | "items";
}

/** A key of Redis or Memcached is gone, unless it has an item. */
export interface KeyChange {
  readonly database: number;
  readonly key: string;
  readonly item?: readonly [value: string, flags: number, deadlineMs: number, isStale: number];
}

export interface TableChange {
  readonly table: string;
  /** As in BatchWriteItem. */
  readonly request: object;
}
