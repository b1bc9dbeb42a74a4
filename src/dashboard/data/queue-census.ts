// Finds the locks and elections of all leases, for all viewers of the page. There may be half a
// million leases, so it works in steps, and is repeated only as often as its share of time allows.

import { setImmediate } from "node:timers/promises";
import { copyBytes, type Steps, system, toLeaseId } from "../../base/index.ts";
import type { NodeHandle, StateReader } from "../../node/handle.ts";
import { queueFinder } from "./queues.ts";
import { toBase64 } from "./request.ts";

const leasesAtOnce = 250;
const keysOfLeaseMax = 1_000;
const prefixesMax = 10_000;
const timeShare = 1 / 20;

export interface Census {
  /** Of the queues, whoever may read them. */
  readonly prefixes: readonly Uint8Array[];
  /** False if there were too many queues, or a lease had too many keys. */
  readonly isWhole: boolean;
}

export class QueueCensus {
  readonly #handle: NodeHandle;
  #last: Census | undefined;
  #running: Promise<Census> | undefined;
  #nextMs = 0;

  constructor(handle: NodeHandle) {
    this.#handle = handle;
  }

  /** A new one if that is due and ends before `late` does, else the last one, if any. */
  async read(late: Promise<undefined>): Promise<Census | undefined> {
    if (performance.now() >= this.#nextMs) {
      this.#running ??= this.#take().finally(() => {
        this.#running = undefined;
      });
    }
    return (await Promise.race([this.#running, late])) ?? this.#last;
  }

  async #take(): Promise<Census> {
    const beganMs = performance.now();
    const ids = await inTurns(await this.#read((state) => state.allLeaseIds()));
    const prefixes = new Map<string, Uint8Array>();
    let isWhole = true;
    for (let at = 0; at < ids.length && prefixes.size < prefixesMax; at += leasesAtOnce) {
      const found = await this.#read((state) => censusOf(state, ids.slice(at, at + leasesAtOnce)));
      found.prefixes.forEach((prefix) => prefixes.set(toBase64(prefix), prefix));
      isWhole &&= found.isWhole && prefixes.size < prefixesMax;
      await setImmediate();
    }
    const endedMs = performance.now();
    this.#nextMs = endedMs + (endedMs - beganMs) / timeShare;
    this.#last = { prefixes: [...prefixes.values()], isWhole };
    return this.#last;
  }

  async #read<T>(read: (state: StateReader) => T): Promise<T> {
    return this.#handle.read(system, false, read);
  }
}

function censusOf({ store }: StateReader, ids: BigUint64Array): Census {
  let isWhole = true;
  const prefixes = Array.from(ids, toLeaseId).flatMap((id) => {
    const keys = store.leaseKeys(id, keysOfLeaseMax + 1);
    isWhole &&= keys.length <= keysOfLeaseMax;
    return keys.map(queueFinder(id)).filter((prefix) => prefix !== undefined);
  });
  return { prefixes: prefixes.map(copyBytes), isWhole };
}

async function inTurns<T>(steps: Steps<T>): Promise<T> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) {
      return step.value;
    }
    await setImmediate();
  }
}
