// Approximated LRU and LFU eviction. The leader chooses the keys, and every member removes the same
// ones.
//
// Keys are in hash order, so a few runs of neighbours from random positions are as good a sample as
// single keys, and need far fewer pages. Of this sample the least recently or least frequently used
// are evicted. Redis samples too: it is close to exact, and needs no state for each key.

import type { Revision } from "../../../base/index.ts";
import type { DataStore } from "../../records/contract.ts";
import type { DataReader, DataWriter } from "../data-store.ts";
import { commonDatabase, KeySpace } from "../key-space.ts";
import { removeKey } from "./maintenance.ts";
import {
  deadlinesRange,
  hashOfHead,
  headsRange,
  isHead,
  nameOfHead,
  parseDeadline,
} from "../records.ts";
import { removedBytesMax } from "./removal-budget.ts";

/** By Redis' names; those after the first evict. Their order is stored. */
export const evictionPolicies = [
  "noeviction",
  "allkeys-lru",
  "allkeys-random",
  "volatile-lru",
  "volatile-random",
  "volatile-ttl",
  "allkeys-lfu",
  "volatile-lfu",
] as const;
export type EvictionPolicy = (typeof evictionPolicies)[number];

export function evictsByFrequency(policy: EvictionPolicy | undefined): boolean {
  return policy === "allkeys-lfu" || policy === "volatile-lfu";
}

export interface EvictedKey {
  readonly databaseIndex: number;
  readonly key: Uint8Array;
}

/** Keys with deadlines stand in their order, so neighbours may be alike: runs are short. */
const runOfHeads = 64;
const runOfDeadlines = 8;
const runsMin = 2;
/** Very long keys make shorter runs. */
const runBytesMax = 1024 * 1024;
/** So many keys are looked at for each one that is evicted. */
const sampledShare = 4;
/** Names of evicted keys in one command, bytes; one key at least. */
const nameBytesMax = 64 * 1024;

export interface EvictionSearch {
  readonly policy: EvictionPolicy;
  /** The bytes to free, out of `liveBytes`. */
  readonly wantedBytes: number;
  readonly liveBytes: number;
  readonly keysMax: number;
  /** Numbers from 0 to below 1, the same each time that the search is repeated. */
  readonly places: readonly number[];
  /** The revision at which the key of a hash was last read, as far as that is known; 0 if not. */
  lastRead(hash: number): number;
  /** How often it was used lately; 0 where the policy does not ask for that. */
  frequency(hash: number): number;
}

type SizedReader = DataReader & Pick<DataStore, "recordBytes">;

interface Candidate {
  readonly head: Uint8Array;
  /** The revision at which it was last read or written. */
  readonly lastUse: number;
  readonly frequency: number;
}

/** Records of keys to evict, the first one first; none when no key may be evicted. */
export function findEvictable(reader: SizedReader, search: EvictionSearch): Uint8Array[] {
  const { policy, wantedBytes, liveBytes } = search;
  const averageBytes = liveBytes / Math.max(1, reader.count(...headsRange));
  const keysMax = Math.min(search.keysMax, Math.ceil(wantedBytes / averageBytes));
  const isByUse = policy.endsWith("-lru") || evictsByFrequency(policy);
  const keySpace = new KeySpace(reader);
  const candidates: Candidate[] = [];
  for (const head of headsFor(keySpace, search, keysMax)) {
    const written = isOfClients(keySpace, head) ? reader.revisionOf(head) : 0;
    if (written !== 0) {
      const hash = hashOfHead(head);
      const lastUse = Math.max(written, search.lastRead(hash));
      candidates.push({ head, lastUse, frequency: search.frequency(hash) });
    }
  }
  if (isByUse) {
    candidates.sort((a, b) => a.frequency - b.frequency || a.lastUse - b.lastUse);
    candidates.length = Math.ceil(candidates.length / sampledShare);
  }
  return take(reader, candidates, wantedBytes, keysMax, averageBytes);
}

/** Records of keys that the policy lets go, to choose from. */
function headsFor(
  keySpace: KeySpace,
  { policy, places }: EvictionSearch,
  keysMax: number,
): readonly Uint8Array[] {
  const { reader } = keySpace;
  switch (policy) {
    case "noeviction":
      return [];
    case "allkeys-lfu":
    case "allkeys-lru":
    case "allkeys-random":
      return sample(reader, headsRange, places, keysMax * sampledShare, runOfHeads);
    case "volatile-lfu":
    case "volatile-lru":
    case "volatile-random":
      return headsOf(
        sample(reader, deadlinesRange, places, keysMax * sampledShare, runOfDeadlines),
      );
    case "volatile-ttl":
      // The first ones may be drafts of large results.
      return headsOf(reader.keys(...deadlinesRange, keysMax + runOfHeads, false, runBytesMax))
        .filter((head) => isOfClients(keySpace, head))
        .slice(0, keysMax);
  }
}

function headsOf(deadlines: readonly Uint8Array[]): Uint8Array[] {
  return deadlines.map((row) => parseDeadline(row).head);
}

/** Neither scripts nor functions, nor what was deleted with its database. */
function isOfClients(keySpace: KeySpace, head: Uint8Array): boolean {
  const index = keySpace.indexOf(head);
  return index !== undefined && index <= commonDatabase;
}

/** About `wanted` keys, or more: runs from random places, each key once. */
function sample(
  reader: DataReader,
  range: readonly [Uint8Array, Uint8Array],
  places: readonly number[],
  wanted: number,
  runLength: number,
): readonly Uint8Array[] {
  const count = reader.count(...range);
  const runs = Math.min(places.length, Math.max(runsMin, Math.ceil(wanted / runLength)));
  if (count <= runs * runLength) {
    return reader.keys(...range, count, false, runBytesMax);
  }
  const starts = new Set(
    places.slice(0, runs).map((place) => Math.floor((place * count) / runLength) * runLength),
  );
  return [...starts].flatMap((rank) => {
    const first = reader.keyAt(...range, rank);
    return first === undefined ? [] : reader.keys(first, range[1], runLength, false, runBytesMax);
  });
}

/**
 * The first ones, until they free enough. Of a large collection only its head record is measured,
 * so it counts like any other key.
 */
function take(
  reader: SizedReader,
  candidates: readonly Candidate[],
  wantedBytes: number,
  keysMax: number,
  averageBytes: number,
): Uint8Array[] {
  const taken: Uint8Array[] = [];
  let freedBytes = 0;
  let nameBytes = 0;
  let readBytes = 0;
  for (const { head } of candidates) {
    nameBytes += head.length;
    const isEnough =
      freedBytes >= wantedBytes || nameBytes > nameBytesMax || readBytes >= removedBytesMax;
    if (taken.length > 0 && (isEnough || taken.length === keysMax)) {
      break;
    }
    const recordBytes = reader.recordBytes(head);
    freedBytes += Math.max(recordBytes, averageBytes);
    readBytes += recordBytes;
    taken.push(head);
  }
  return taken;
}

/** Removes keys by their records, but for those that were changed after `revision`. */
export function evict(
  reader: DataReader,
  writer: DataWriter,
  keySpace: KeySpace,
  heads: readonly Uint8Array[],
  revision: Revision,
): EvictedKey[] {
  const evicted: EvictedKey[] = [];
  // A command that a faulty member has forwarded may name anything.
  for (const head of heads.filter(isHead)) {
    const changed = reader.revisionOf(head);
    const databaseIndex = keySpace.indexOf(head);
    if (changed !== 0 && changed <= revision && databaseIndex !== undefined) {
      removeKey(reader, writer, head);
      keySpace.discard(databaseIndex, hashOfHead(head));
      evicted.push({ databaseIndex, key: nameOfHead(head) });
    }
  }
  return evicted;
}
