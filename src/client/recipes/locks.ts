// Locks with fencing tokens.
//
//   await using lock = await acquireLock(store, "jobs/nightly");
//   lock.onLost(() => process.exit(1));
//   await store.txn().if(lock.condition()).do(store.op.put("report", text)).commit();
//
// Guarantees:
// - At most one process holds a lock according to its own clock (`held`), if all clocks run at
//   about the same speed. A holder counts its lease from before it sent the last renewal, so its
//   lease ends here before the store passes the lock on.
// - A process that was paused cannot know that it has lost the lock. The store refuses its
//   writes if they are tied to `condition()`. Other services can compare `token`, which grows
//   from holder to holder.
// - The lock is granted in the order of requests. `etcdctl lock`, etcd's Lock service and etcd's
//   clients in other languages wait in the same queue.
//
// Costs: a free lock takes a lease, one write and one read. Passing it on takes the time of two
// writes. Renewals, every third of the TTL, are not writes.

import { type AnyStore, Contender, type ContendOptions, Holding } from "./contender.ts";

export interface LockOptions extends ContendOptions {}

/** A lock that is held. `await using` releases it. */
export class Lock extends Holding implements AsyncDisposable {
  readonly name: string;

  /** Made by `acquireLock` and `tryLock`. */
  constructor(name: string, contender: Contender) {
    super(contender);
    this.name = name;
  }

  /**
   * Releases the lock, so that the next one gets it. Idempotent. Rejects with ClientError; the
   * lease then expires by itself.
   */
  release(): Promise<void> {
    return this.contender.leave();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release().catch(() => undefined);
  }
}

/**
 * Waits for the lock, also while the store cannot be reached. If that lasts longer than the TTL,
 * the process loses its place and waits at the end of the queue. Rejects with the signal's reason,
 * with ClientError if waiting cannot help, or with HoldLostError if somebody deleted the waiting
 * process's key.
 */
export async function acquireLock(
  store: AnyStore,
  name: string,
  options: LockOptions = {},
): Promise<Lock> {
  return new Lock(name, await Contender.win(store, name, "", options));
}

/**
 * Acquires the lock if nobody holds it or waits for it; else resolves with undefined. Rejects as
 * `acquireLock`.
 */
export async function tryLock(
  store: AnyStore,
  name: string,
  options: LockOptions = {},
): Promise<Lock | undefined> {
  const contender = await Contender.join(store, name, "", options);
  try {
    if (await contender.isOldest(options.signal)) {
      await contender.untilOldest(options.signal);
      return new Lock(name, contender);
    }
  } catch (error) {
    // Whoever gives up must not wait for a store that does not answer.
    contender.leave().catch(() => undefined);
    throw error;
  }
  await contender.leave();
  return undefined;
}

/**
 * Runs `work` while it holds the lock. If the lock is lost meanwhile, `lock.signal` aborts, and the
 * call rejects with HoldLostError when `work` has ended.
 */
export async function withLock<T>(
  store: AnyStore,
  name: string,
  work: (lock: Lock) => Promise<T>,
  options: LockOptions = {},
): Promise<T> {
  await using lock = await acquireLock(store, name, options);
  const result = await work(lock);
  const end = lock.held ? undefined : await lock.lost;
  if (end?.released === false) {
    throw end;
  }
  return result;
}
