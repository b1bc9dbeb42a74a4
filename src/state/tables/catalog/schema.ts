// What the catalog knows of a table. It is stored as JSON, and never changed in place.

export type KeyType = "S" | "N" | "B";

export interface KeyAttribute {
  readonly name: string;
  readonly type: KeyType;
}

/** Only a global index has more than one attribute of either kind. */
export interface KeySchema {
  readonly partitionKey: readonly KeyAttribute[];
  /** Empty without one. */
  readonly sortKey: readonly KeyAttribute[];
}

export interface IndexProjection {
  readonly type: "ALL" | "KEYS_ONLY" | "INCLUDE";
  /** Empty unless the type is INCLUDE. */
  readonly nonKeyAttributes: readonly string[];
}

/**
 * Writes maintain an index in every state, but only an active one refuses keys of a wrong type.
 * Reads do not know an index while it is allocated, and refuse it while it is backfilled.
 */
export type IndexState = "allocating" | "backfilling" | "active";

export interface Throughput {
  readonly readUnits: number;
  readonly writeUnits: number;
}

export type PartialThroughput = { readonly [Units in keyof Throughput]?: number | undefined };

/** Stored and reported, without any effect: nothing is throttled. */
export interface CapacitySettings {
  /** Absent while the table is billed by request. */
  readonly provisioned?: Throughput | undefined;
  readonly onDemand?: PartialThroughput | undefined;
  readonly warm?: PartialThroughput | undefined;
}

interface IndexBase {
  /** From the same counter as the ids of tables, and never used again. */
  readonly id: number;
  readonly name: string;
  readonly projection: IndexProjection;
  readonly state: IndexState;
}

export interface SecondaryIndex extends IndexBase, KeySchema {
  readonly kind: "local" | "global";
  readonly capacity: CapacitySettings;
}

export type DistanceFunction = "COSINE" | "DOT_PRODUCT" | "EUCLIDEAN";

export interface SearchAttribute extends KeyAttribute {
  readonly role: "HASH" | "INLINE_FILTER";
}

export interface VectorIndex extends IndexBase {
  readonly kind: "vector";
  readonly vectorAttribute: string;
  readonly dimensions: number;
  readonly distanceFunction: DistanceFunction;
  /** Empty without one. */
  readonly searchSchema: readonly SearchAttribute[];
}

export type Index = SecondaryIndex | VectorIndex;

export interface TimeToLive {
  /** Names its records in the order of expiry. Enabling it again gives another. */
  readonly id: number;
  readonly attribute: string;
}

export type StreamViewType = "KEYS_ONLY" | "NEW_IMAGE" | "OLD_IMAGE" | "NEW_AND_OLD_IMAGES";

export interface TableStream {
  readonly id: number;
  /** Its label and its ARN follow from this. */
  readonly createdUnixMs: number;
  readonly viewType: StreamViewType;
  readonly isEnabled: boolean;
}

export interface RestoreSummary {
  readonly sourceTableName: string;
  readonly sourceBackupId?: string | undefined;
  readonly unixMs: number;
  /** Until then the table is CREATING, and its items are out of reach. */
  readonly isInProgress: boolean;
}

export type TableClass = "STANDARD" | "STANDARD_INFREQUENT_ACCESS";

/** Apart from the deletion protection they are only stored and reported. */
export interface TableSettings {
  readonly capacity: CapacitySettings;
  readonly isProtected: boolean;
  readonly tableClass?: TableClass | undefined;
  /** Present if encryption by a managed key was asked for; empty for the default key. */
  readonly encryptionKey?: string | undefined;
  /** When it last became billed by request, as Unix time. */
  readonly payPerRequestSinceMs?: number | undefined;
}

/** A state that lasts for a moment after a change (transitions.ts). */
export type Transition = "CREATING" | "UPDATING" | "DELETING";

export type TableStatus = Transition | "ACTIVE";

export interface TableSchema extends KeySchema {
  /** Names its records. It is never used again. */
  readonly id: number;
  readonly name: string;
  /** The `TableId` of the API. */
  readonly uuid: string;
  readonly createdUnixMs: number;
  /** Local and global ones, in the order of their creation. */
  readonly indexes: readonly SecondaryIndex[];
  readonly vectorIndexes: readonly VectorIndex[];
  readonly timeToLive?: TimeToLive | undefined;
  /** When that was last enabled or disabled, by the clock of the data store. */
  readonly timeToLiveChangedMs?: number | undefined;
  /** The latest one. It stays when it is disabled. */
  readonly stream?: TableStream | undefined;
  /** Whether replaced items are kept, for backups or point-in-time recovery. */
  readonly keepsHistory?: boolean | undefined;
  readonly restore?: RestoreSummary | undefined;
  readonly settings: TableSettings;
  readonly transition?: Transition | undefined;
}

/** What a request says of an index. */
export type IndexDefinition<Kind extends Index = Index> = Kind extends Index
  ? Omit<Kind, "id" | "state">
  : never;

export function keyAttributesOf({ partitionKey, sortKey }: KeySchema): KeyAttribute[] {
  return [...partitionKey, ...sortKey];
}

export function allIndexesOf({ indexes, vectorIndexes }: TableSchema): Index[] {
  return [...indexes, ...vectorIndexes];
}

/** Those that `AttributeDefinitions` must have for it. */
export function typedAttributesOf(index: IndexDefinition): readonly KeyAttribute[] {
  return index.kind === "vector" ? index.searchSchema : keyAttributesOf(index);
}

/** The `AttributeDefinitions` of a table, in the order of their names. */
export function definedAttributesOf(table: TableSchema): KeyAttribute[] {
  const all = [...keyAttributesOf(table), ...allIndexesOf(table).flatMap(typedAttributesOf)];
  const byName = new Map(all.map(({ name, type }) => [name, { name, type }]));
  return [...byName.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** The table with `index` in the place of the one that has its id. */
export function withIndex(table: TableSchema, index: Index): TableSchema {
  const replace = <T extends Index>(list: readonly T[]): T[] =>
    list.map((old) => (old.id === index.id ? (index as T) : old));
  return { ...table, indexes: replace(table.indexes), vectorIndexes: replace(table.vectorIndexes) };
}

export function statusOf({ transition, restore, vectorIndexes }: TableSchema): TableStatus {
  if (restore?.isInProgress === true) {
    return "CREATING";
  }
  const isAllocating = vectorIndexes.some(({ state }) => state === "allocating");
  return transition ?? (isAllocating ? "UPDATING" : "ACTIVE");
}
