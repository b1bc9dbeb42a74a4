// Lists leases with their keys. Locks, elections and service registrations are keys with a lease,
// so they are found here without a scan of all keys.

import { setTimeout as sleep } from "node:timers/promises";
import {
  type Caller,
  emptyBytes,
  type LeaseId,
  noMember,
  permit,
  prefixEnd,
  QuorateError,
  toLeaseId,
} from "../../base/index.ts";
import type { NodeHandle } from "../../node/handle.ts";
import type { LeaseRow, Leases, QueueRow } from "./replies.ts";
import { KeysRead } from "./keys-read.ts";
import type { QueueCensus } from "./queue-census.ts";
import { type Queue, queueFinder, readQueues } from "./queues.ts";
import { toBase64 } from "./request.ts";

const leasesMax = 200;
const queuesMax = 500;
/** For all leases together, in equal shares. */
const keysMax = 1_000;
const valueBytesMax = 4 * 1024;
/** Of the value of an election's leader; a row shows no more. */
const holderBytesMax = 160;
/** The share of time that may go into finding the first leases to expire: there may be many. */
const searchShare = 1 / 20;
/** How long to wait for the census, and for times to live, which only the leader knows. */
const waitMs = 1_000;

type LeaseTime = Pick<LeaseRow, "id" | "leftSeconds">;

interface Found {
  readonly ids: readonly LeaseId[];
  /** Of all leases. */
  readonly count: number;
}

/** Caches the leases that expire first, for all viewers of the page. */
export class FirstLeases {
  #found: Found = { ids: [], count: 0 };
  #nextMs = 0;

  async read(handle: NodeHandle, caller: Caller): Promise<Found> {
    if (performance.now() >= this.#nextMs) {
      this.#found = await handle.read<Found>(caller, false, (state) => {
        const beganMs = performance.now();
        const found = { ids: state.leaseIds(leasesMax), count: state.leaseCount };
        const endedMs = performance.now();
        this.#nextMs = endedMs + (endedMs - beganMs) / searchShare;
        return found;
      });
    }
    return this.#found;
  }
}

export async function leasesOf(
  handle: NodeHandle,
  caller: Caller,
  first: FirstLeases,
  census: QueueCensus,
): Promise<Leases> {
  permit(handle.auth.checkLogin(caller));
  const { ids, count } = await first.read(handle, caller);
  const search = new LeaseSearch(handle, caller, Math.floor(keysMax / Math.max(1, ids.length)));
  const rows = await Promise.all(ids.map(async (id) => search.leaseRow(id)));
  if (ids.length < count) {
    await search.addQueuesOf(census);
  }
  return {
    leases: rows.filter((row) => row !== undefined),
    count,
    queues: await search.queueRows(),
    ...(search.mayLackQueues && { mayLackQueues: true }),
    isWhole: search.isWhole && ids.length === count,
  };
}

/** The state of one request. */
class LeaseSearch {
  /** Whether all keys of the leases were scanned. */
  isWhole = true;
  mayLackQueues = false;
  readonly #handle: NodeHandle;
  readonly #caller: Caller;
  readonly #keys: KeysRead;
  readonly #keysOfLeaseMax: number;
  /** Of the queues that were found, by their base64. */
  readonly #prefixes = new Map<string, Uint8Array>();
  readonly #times = new Map<LeaseId, Promise<LeaseTime>>();

  constructor(handle: NodeHandle, caller: Caller, keysOfLeaseMax: number) {
    this.#handle = handle;
    this.#caller = caller;
    this.#keys = new KeysRead(handle, caller);
    this.#keysOfLeaseMax = keysOfLeaseMax;
  }

  async leaseRow(id: LeaseId): Promise<LeaseRow | undefined> {
    const names = await unlessRefused(() =>
      this.#handle.read<Uint8Array[]>(this.#caller, false, ({ store }) => store.leaseKeys(id)),
    );
    if (names === undefined) {
      return undefined;
    }
    const queueOf = queueFinder(id);
    const others = names.filter((key) => !this.#noteQueue(queueOf(key)));
    this.isWhole &&= others.length <= this.#keysOfLeaseMax;
    const [time, keys] = await Promise.all([
      this.#timeOf(id),
      Promise.all(others.slice(0, this.#keysOfLeaseMax).map(async (key) => this.#keyRow(key))),
    ]);
    return {
      ...time,
      keyCount: names.length,
      contends: others.length < names.length,
      keys: keys.filter(({ value }, at) => at === 0 || value !== ""),
    };
  }

  /** Those of the leases that end later. */
  async addQueuesOf(census: QueueCensus): Promise<void> {
    const found = await census.read(sleep(waitMs, undefined, { ref: false }));
    this.mayLackQueues ||= found?.isWhole !== true;
    for (const prefix of found?.prefixes ?? []) {
      if (this.#keys.spans(prefix, prefixEnd(prefix)).length > 0) {
        this.#noteQueue(prefix);
      }
    }
  }

  /** The locks and elections that the leases contend for. Their holders may have other leases. */
  async queueRows(): Promise<QueueRow[]> {
    const queues = await readQueues(this.#keys, this.#prefixes.values());
    return Promise.all(queues.map(async (queue) => this.#queueRow(queue)));
  }

  async #queueRow({ prefix, count, holder }: Queue): Promise<QueueRow> {
    const name = toBase64(prefix.subarray(0, -1));
    if (holder === undefined) {
      return { name, count };
    }
    const lease = await this.#timeOf(toLeaseId(holder.lease));
    const value = toBase64((await this.#valueOf(holder.key)).subarray(0, holderBytesMax));
    return { name, count, holder: { key: toBase64(holder.key), value, lease } };
  }

  /** Returns whether there is one. */
  #noteQueue(prefix: Uint8Array | undefined): boolean {
    if (prefix !== undefined && this.#prefixes.size < queuesMax) {
      this.#prefixes.set(toBase64(prefix), prefix);
    } else if (prefix !== undefined) {
      this.mayLackQueues ||= !this.#prefixes.has(toBase64(prefix));
    }
    return prefix !== undefined;
  }

  /** Without its value, unless that may be the address of a service. */
  async #keyRow(key: Uint8Array): Promise<LeaseRow["keys"][number]> {
    const value = await this.#valueOf(key);
    return {
      key: toBase64(key),
      value: Buffer.from(value).includes('"Addr"') ? toBase64(value) : "",
    };
  }

  /** Empty for a large one. */
  async #valueOf(key: Uint8Array): Promise<Uint8Array> {
    return (await this.#keys.small(key, valueBytesMax))?.value ?? emptyBytes;
  }

  #timeOf(id: LeaseId): Promise<LeaseTime> {
    const time = this.#times.getOrInsertComputed(id, () => this.#askForTime(id));
    return time;
  }

  async #askForTime(id: LeaseId): Promise<LeaseTime> {
    const known = { id: String(BigInt.asUintN(64, id)) };
    if (this.#handle.standing.leader === noMember) {
      return known;
    }
    const asked = unlessRefused(() => this.#handle.leases.timeToLive(this.#caller, id, false));
    const told = await Promise.race([asked, sleep(waitMs, undefined, { ref: false })]);
    return told === undefined ? known : { ...known, leftSeconds: told.ttlSeconds };
  }
}

/** Undefined if permission is denied or there is no leader. */
async function unlessRefused<T>(work: () => T | Promise<T>): Promise<T | undefined> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof QuorateError) {
      return undefined;
    }
    throw error;
  }
}
