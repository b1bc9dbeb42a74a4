// What the dashboard asks about Redis data, and what it is told. Only types without imports, since
// the page's script uses them too. There `Bytes` is a text in base64.

/** A value, or its beginning. */
export interface Excerpt<Bytes = Uint8Array> {
  readonly bytes: Bytes;
  /** Of the whole value. */
  readonly sizeBytes: number;
}

export interface Expiry {
  readonly inMs: number;
  /** As PEXPIRETIME answers. */
  readonly atMs: number;
}

export interface Search {
  /** As in KEYS. One of them must match; without any, everything does. */
  readonly patterns: readonly string[];
  /** A name that comes first if it exists. */
  readonly exact: Uint8Array | undefined;
  /** The `next` of the page before, or empty. */
  readonly after: Uint8Array;
}

export interface InspectedKey<Bytes = Uint8Array> {
  readonly name: Bytes;
  /** As TYPE answers. */
  readonly type: string;
  readonly expiry?: Expiry | undefined;
}

export interface InspectedDatabase {
  readonly index: number;
  /** Absent unless the user may read all of them. */
  readonly keyCount?: number | undefined;
}

export interface KeyPage<Bytes = Uint8Array> {
  /** Those in which the user may read something. */
  readonly databases: readonly InspectedDatabase[];
  /** There may be none before the end, since one request does not search for long. */
  readonly keys: readonly InspectedKey<Bytes>[];
  /** Absent at the end. */
  readonly next?: Bytes | undefined;
  /** How much of the database has been searched, from 0 to 1. */
  readonly searchedShare: number;
}

/** Changes with every write of a key, as WATCH sees it. */
export interface KeyVersion {
  readonly revision: number;
  readonly spaceMark: number;
}

export interface InspectedGroup<Bytes = Uint8Array> {
  readonly name: Excerpt<Bytes>;
  readonly lastId: string;
  readonly pendingCount: number;
  /** Entries that it has not read; absent if that is not known. */
  readonly lag?: number | undefined;
  readonly consumerCount: number;
  /** The first ones. */
  readonly consumers: readonly {
    readonly name: Excerpt<Bytes>;
    readonly pendingCount: number;
    readonly idleMs: number;
  }[];
}

export interface InspectedValue<Bytes = Uint8Array> extends InspectedKey<Bytes> {
  readonly version: KeyVersion;
  /** Elements, or the bytes of a string or a JSON document. */
  readonly size: number;
  /** Of a string or a JSON document. */
  readonly text?: Excerpt<Bytes>;
  /** The SHA-1 of `text`, if that is whole. */
  readonly digest?: string | undefined;
  /** Of a Bloom filter, as BF.INFO answers. */
  readonly properties?: readonly (readonly [name: string, value: number | null])[];
  /** The first groups of a stream. */
  readonly groups?: readonly InspectedGroup<Bytes>[];
  readonly groupCount?: number;
}

export interface ElementSearch extends Search {
  /** Where the first page begins: an index, a score, "#" and a rank, or an entry's id. */
  readonly from: string;
  readonly isReverse: boolean;
}

export interface InspectedElement<Bytes = Uint8Array> {
  /** A field, a member, an entry's id, or a position in a list that outlasts pops and pushes. */
  readonly id: Bytes;
  /** A field and its value, a member, an element of a list, or the fields of an entry. */
  readonly parts: readonly Excerpt<Bytes>[];
  /** An entry may have more than `parts`. */
  readonly partCount: number;
  /** The SHA-1 of the value of a field, or of an element of a list. */
  readonly digest?: string | undefined;
  /** In a list or a sorted set. */
  readonly index?: number | undefined;
  readonly score?: string | undefined;
  readonly expiry?: Expiry | undefined;
}

export interface ElementPage<Bytes = Uint8Array> {
  /** Of the whole collection. */
  readonly size: number;
  /** As `KeyPage.keys`. */
  readonly elements: readonly InspectedElement<Bytes>[];
  readonly next?: Bytes | undefined;
}

/** A key in a database. */
export interface KeyPlace {
  readonly databaseIndex: number;
  readonly key: Uint8Array;
}

/** A reply in RESP2. What is very long is left out. */
export type ShownReply<Bytes = Uint8Array> =
  | { readonly kind: "null" }
  | { readonly kind: "status" | "error" | "integer"; readonly text: string }
  | ({ readonly kind: "string" } & Excerpt<Bytes>)
  | {
      readonly kind: "array";
      readonly items: readonly ShownReply<Bytes>[];
      readonly length: number;
    };

/** Commands that run one after the other, as on a connection of their own. */
export interface CommandRequest {
  readonly databaseIndex: number;
  /** The words of each, or lines as they are typed into redis-cli. */
  readonly commands: readonly (readonly Uint8Array[])[] | string;
  /** A key that is watched as it was seen earlier. */
  readonly watched: (KeyVersion & { readonly key: Uint8Array }) | undefined;
  /** Refuses all that may change something. */
  readonly isReadOnly: boolean;
}

export interface CommandReplies<Bytes = Uint8Array> {
  /** One for each command; or a single error, if all were refused. */
  readonly replies: readonly ShownReply<Bytes>[];
  /** The selected database, which SELECT may have changed. */
  readonly databaseIndex: number;
}

export interface RequestOrigin {
  readonly address: string;
  readonly token: string | undefined;
  readonly isEncrypted: boolean;
  readonly isLocalOrCertified: boolean;
  /** Calls back if the client goes away. */
  readonly onClosed: ((callback: () => void) => void) | undefined;
}
