// Locks and elections, by the keys that etcd's own packages and our recipes use: each contender has
// the key "name/<its lease in hex>", and the one that was created first holds it.

import { equalBytes, type LeaseId, prefixEnd, utf8 } from "../../base/index.ts";
import { KeyValue } from "../../wire/index.ts";
import type { KeysRead } from "./keys-read.ts";

/** For all queues of one reply. Unrelated keys may share the prefix of a lock. */
const contendersMax = 5_000;

export interface Queue {
  /** With the slash at its end. */
  readonly prefix: Uint8Array;
  readonly count: number;
  /** Without its value. Undefined where the keys are too many, or the user may not read all. */
  readonly holder: KeyValue | undefined;
}

/** Maps a key of this lease to the prefix of its queue; undefined if it is no contender key. */
export function queueFinder(lease: LeaseId): (key: Uint8Array) => Uint8Array | undefined {
  const suffix = utf8(`/${BigInt.asIntN(64, lease).toString(16)}`);
  return (key) => {
    const at = key.length - suffix.length;
    return at > 0 && equalBytes(key.subarray(at), suffix) ? key.subarray(0, at + 1) : undefined;
  };
}

export async function readQueues(keys: KeysRead, prefixes: Iterable<Uint8Array>): Promise<Queue[]> {
  const queues: Queue[] = [];
  let left = contendersMax;
  for (const prefix of prefixes) {
    const span = { begin: prefix, end: prefixEnd(prefix) };
    const count = await keys.count(span.begin, span.end);
    let holder: KeyValue | undefined;
    if (count > 0 && count <= left && keys.mayRead(span)) {
      left -= count;
      for (const found of (await keys.first(span, contendersMax)).found) {
        const pair = KeyValue.decode(found);
        holder = pair.createRevision < (holder?.createRevision ?? Infinity) ? pair : holder;
      }
    }
    if (count > 0) {
      queues.push({ prefix, count, holder });
    }
  }
  return queues;
}
