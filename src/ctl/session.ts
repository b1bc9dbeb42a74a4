// Sessions, locks and elections, as in etcd's package concurrency. A session is a lease that is
// kept alive. Each contender puts a key with its lease id below the queue's name, and holds the
// lock once no older key is left.

import { setTimeout as sleep } from "node:timers/promises";
import { contenderId } from "../base/index.ts";
import {
  type Client,
  CompactedError,
  elapsedMs,
  findContender,
  type Moment,
  momentNow,
  timerMs,
} from "../client/transport/index.ts";
import { Compare, CompareTarget, PutRequest, RangeRequest, RequestOp } from "../wire/index.ts";
import { CommandError, exitCodes, orFail } from "./command-line/failure.ts";
import { bytesOf } from "./terminal/raw-text.ts";

/** Disposing of it revokes the lease. */
export class Session implements AsyncDisposable {
  readonly lease: bigint;
  /** The time to live that was granted. */
  readonly ttlMs: number;
  readonly #client: Client;
  readonly #over = new AbortController();
  /**
   * Taken before the last keep-alive was sent, so that the lease ends here before it does in the
   * store.
   */
  #renewedAt: Moment;

  private constructor(client: Client, lease: bigint, ttlMs: number, grantedAt: Moment) {
    this.#client = client;
    this.lease = lease;
    this.ttlMs = ttlMs;
    this.#renewedAt = grantedAt;
    this.#endAfter(this.#keep());
  }

  static async open(client: Client, ttlSeconds: number): Promise<Session> {
    const grantedAt = momentNow();
    const { id, ttl } = await client.leaseGrant({ ttl: ttlSeconds });
    return new Session(client, id, ttl * 1000, grantedAt);
  }

  /** Aborts when the lease has or may have expired, or when the key of `endWith` is deleted. */
  get over(): AbortSignal {
    return this.#over.signal;
  }

  /** How long the session certainly lasts without a renewal. */
  get remainingMs(): number {
    return this.over.aborted ? 0 : Math.max(0, this.ttlMs - elapsedMs(this.#renewedAt));
  }

  /** Ends the session when a key that existed at `revision` is deleted. */
  endWith(contender: Contender, revision: number): void {
    const watch = async (): Promise<void> => {
      let seen: number | undefined = revision;
      while (
        seen !== undefined &&
        (await awaitDelete(this.#client, contender.key, seen + 1, this.over)) === "unknown"
      ) {
        seen = await revisionWith(this.#client, contender, this.over);
      }
    };
    this.#endAfter(watch());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#over.abort();
    await this.#client.leaseRevoke(this.lease).catch(() => {});
  }

  /** A lock whose lease cannot be renewed, or whose key cannot be watched, counts as lost. */
  #endAfter(work: Promise<void>): void {
    void work.catch(() => {}).finally(() => this.#over.abort());
  }

  async #keep(): Promise<void> {
    const signal = this.over;
    for (;;) {
      await sleep(timerMs(Math.max(0, this.ttlMs / 3 - elapsedMs(this.#renewedAt))), undefined, {
        signal,
      });
      const sentAt = momentNow();
      const timeoutMs = this.remainingMs;
      if (timeoutMs === 0) {
        return;
      }
      const { ttl } = await this.#client.leaseKeepAliveOnce(this.lease, { signal, timeoutMs });
      if (ttl <= 0) {
        return;
      }
      this.#renewedAt = sentAt;
    }
  }
}

/** A contender's key in a queue. */
export interface Contender {
  readonly key: Uint8Array;
  readonly createRevision: number;
}

function only(key: Uint8Array): RequestOp {
  return RequestOp.create({
    request: { kind: "requestRange", value: RangeRequest.create({ key }) },
  });
}

/** Joins the queue `name`. An existing key keeps its position, and gets `value`. */
export async function enter(
  client: Client,
  session: Session,
  name: string,
  value: Uint8Array,
): Promise<Contender> {
  const key = bytesOf(`${name}/${contenderId(session.lease)}`);
  const put = PutRequest.create({ key, value, lease: session.lease });
  const absent = Compare.create({
    key,
    target: CompareTarget.CREATE,
    targetUnion: { kind: "createRevision", value: 0 },
  });
  const reply = await client.txn({
    compare: [absent],
    success: [RequestOp.create({ request: { kind: "requestPut", value: put } })],
    failure: [only(key)],
  });
  const [first] = reply.responses;
  const found = first?.response?.kind === "responseRange" ? first.response.value.kvs[0] : undefined;
  return { key, createRevision: found?.createRevision ?? reply.header?.revision ?? 0 };
}

/**
 * Waits until all older keys of the queue `name` are gone, and resolves with that revision. Fails
 * with CommandError on an interrupt, or when the caller's own key is gone.
 */
export async function awaitPredecessors(
  client: Client,
  name: string,
  contender: Contender,
  session: Session,
  interruption: AbortSignal,
): Promise<number> {
  try {
    const stop = AbortSignal.any([interruption, session.over]);
    return await orFail(awaitOlder(client, name, contender, stop));
  } catch (error) {
    // These two take precedence over the errors that they cause in a call.
    checkStop(interruption);
    throw session.over.aborted ? expired() : error;
  }
}

function expired(): CommandError {
  return new CommandError(exitCodes.error, "session expired");
}

async function awaitOlder(
  client: Client,
  name: string,
  contender: Contender,
  stop: AbortSignal,
): Promise<number> {
  for (;;) {
    checkStop(stop);
    const { contender: older, header } = await findContender(
      (request) => client.range(request, { signal: stop }),
      bytesOf(`${name}/`),
      contender.createRevision,
    );
    if (older === undefined) {
      const revision = await revisionWith(client, contender, stop);
      if (revision === undefined) {
        throw expired();
      }
      return revision;
    }
    await awaitDelete(client, older.key, (header?.revision ?? 0) + 1, stop);
  }
}

/** The store's revision, if the key still exists. */
export async function revisionWith(
  client: Client,
  { key, createRevision }: Contender,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { kvs, header } = await client.range({ key }, { signal });
  return kvs[0]?.createRevision === createRevision ? header?.revision : undefined;
}

/** "unknown" if history was compacted, or `stop` has aborted. */
async function awaitDelete(
  client: Client,
  key: Uint8Array,
  startRevision: number,
  stop: AbortSignal,
): Promise<"deleted" | "unknown"> {
  await using watcher = client.watch({ key, startRevision }, { signal: stop });
  try {
    for await (const { events } of watcher) {
      if (events.some(({ type }) => type === 1)) {
        return "deleted";
      }
    }
  } catch (error) {
    if (!(error instanceof CompactedError)) {
      throw error;
    }
  }
  return "unknown";
}

/** Throws after an interrupt, as etcdctl does. */
export function checkStop(stop: AbortSignal): void {
  if (stop.aborted) {
    throw new CommandError(exitCodes.error, "context canceled");
  }
}

/** Resolves when one of the signals aborts. */
export function firstOf(...signals: readonly AbortSignal[]): Promise<void> {
  return new Promise((resolve) => {
    const any = AbortSignal.any([...signals]);
    if (any.aborted) {
      resolve();
    }
    any.addEventListener("abort", () => resolve(), { once: true });
  });
}
