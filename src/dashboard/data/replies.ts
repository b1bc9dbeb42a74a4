// The JSON replies of the dashboard's API. Only types, since the browser code imports them too.
// Keys and values are base64, as in the JSON gateway.

import type * as Redis from "../../protocols/redis/inspection/shapes.ts";

export interface KeyRow {
  readonly key: string;
  readonly revision: number;
  readonly version: number;
  /** Decimal; absent for none. */
  readonly lease?: string;
  /** The beginning of a small value. */
  readonly value?: string;
}

export interface FolderRow {
  /** With the delimiter. */
  readonly folder: string;
  readonly count: number;
}

/** One level of the tree of keys, or a part of it. */
export interface KeyLevel {
  readonly rows: readonly (KeyRow | FolderRow)[];
  /** How many keys follow those of `rows`. */
  readonly left: number;
  /** The cursor of the next page; absent on the last. */
  readonly next?: string;
}

export interface FoundKeys {
  readonly rows: readonly KeyRow[];
  /** How many keys were scanned. */
  readonly examined: number;
  /** The cursor of the next page; absent on the last. */
  readonly next?: string;
}

export interface Deletion {
  /** Absent for a key that exists, never did, or whose deletion is compacted. */
  readonly revision?: number | undefined;
}

export interface LeaseRow {
  /** Decimal, without a sign. */
  readonly id: string;
  /** Absent without a leader. */
  readonly leftSeconds?: number;
  readonly keyCount: number;
  /** Whether it holds a lock or an election, or waits for one. */
  readonly contends: boolean;
  /** Its first other keys; with their values if they may be service registrations. */
  readonly keys: readonly { readonly key: string; readonly value: string }[];
}

/** A lock or an election. */
export interface QueueRow {
  readonly name: string;
  /** The holder and all waiters. */
  readonly count: number;
  /** Absent if not all contenders were scanned. */
  readonly holder?: {
    readonly key: string;
    readonly value: string;
    readonly lease: Pick<LeaseRow, "id" | "leftSeconds">;
  };
}

export interface Leases {
  /** Those that expire first, except those on keys that the user may not read. */
  readonly leases: readonly LeaseRow[];
  readonly count: number;
  /** Of all leases, also those beyond `leases`. */
  readonly queues: readonly QueueRow[];
  /** Set if there are too many, or the search for them has not ended yet. */
  readonly mayLackQueues?: true;
  /** Whether all leases and all their keys were scanned. */
  readonly isWhole: boolean;
}

/** The samples of the last hour. */
export interface Hour {
  /** What the numbers of a sample are, after the time in milliseconds since 1970. */
  readonly names: readonly string[];
  /** Null for what is not known. */
  readonly samples: readonly (readonly (number | null)[])[];
}

export interface ClusterEvent {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  readonly severity: "good" | "notice" | "warning" | "critical";
  readonly text: string;
}

export interface SpanRow {
  readonly begin: string;
  /** Absent for every key from `begin` on. */
  readonly end?: string;
}

/** The user's permissions. */
export interface PermissionsRow {
  /** Whether users must sign in. */
  readonly isOn: boolean;
  /** Empty while authentication is off. */
  readonly user: string;
  readonly read: readonly SpanRow[];
  /** Empty on a read-only dashboard, and on a learner. */
  readonly write: readonly SpanRow[];
}

export interface Users {
  readonly users: readonly {
    readonly name: string;
    readonly roles: readonly string[];
    /** Made by Redis' ACL SETUSER. */
    readonly hasAcl?: boolean;
  }[];
  readonly roles: readonly {
    readonly name: string;
    readonly permissions: readonly {
      readonly access: "read" | "write" | "read and write";
      readonly key: string;
      /** As `range_end` of etcd's API. */
      readonly rangeEnd: string;
    }[];
  }[];
}

export type RedisKey = Redis.InspectedKey<string>;
export type RedisKeys = Redis.KeyPage<string>;
export type RedisValue = Redis.InspectedValue<string>;
export type RedisGroup = Redis.InspectedGroup<string>;
export type RedisElement = Redis.InspectedElement<string>;
export type RedisElements = Redis.ElementPage<string>;
export type RedisExcerpt = Redis.Excerpt<string>;
export type RedisExpiry = Redis.Expiry;
export type RedisReply = Redis.ShownReply<string>;
export type RedisReplies = Redis.CommandReplies<string>;
