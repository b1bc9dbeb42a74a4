// The type of an entry: a key with its value, revisions and lease.

export interface Entry<V> {
  /** Without the namespace. */
  readonly key: string;
  readonly value: V;
  /** The revision that created the key. */
  readonly createRevision: number;
  /** The revision of the last change, for `update` and `deleteAt`. */
  readonly modRevision: number;
  /** The number of changes since the key was created, starting with 1. */
  readonly version: number;
  /** The lease with which the key is deleted; undefined if it has none. */
  readonly leaseId: bigint | undefined;
}
