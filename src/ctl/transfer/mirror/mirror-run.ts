// Runs a mirror: first the copy, then the changes.

import { setTimeout as sleep } from "node:timers/promises";
import { utf8 } from "../../../base/index.ts";
import {
  type Client,
  ClientError,
  CompactedError,
  LeaseNotFoundError,
  prefixRange,
  type Watcher,
} from "../../../client/transport/index.ts";
import {
  type KeyValue,
  type RangeResponse,
  type RequestOp,
  DeleteRangeRequest,
  PutRequest,
} from "../../../wire/index.ts";
import { EventType, type WatchResponse } from "../../../wire/index.ts";
import type { Context } from "../../command-line/context.ts";
import { CommandError, exitCodes, orFail } from "../../command-line/failure.ts";
import { Destination } from "./mirror-destination.ts";
import { changesBetween } from "./mirror-catch-up.ts";
import { MirroredLeases } from "./mirror-leases.ts";
import { MirrorSide } from "./mirror-side.ts";
import { type MirrorIdentity, type MirrorPoint } from "./mirror-state.ts";
import { readMirrorState, writeMirrorState } from "./mirror-state.ts";
import { copyAnewHint, Witnesses, witnessOf } from "./mirror-witnesses.ts";
import { countKeys, keyAfter, type KeySpan, readPages } from "../pages.ts";

export interface MirrorOptions {
  readonly prefix: string;
  readonly destinationPrefix: string;
  /** 0 to copy first. */
  readonly fromRevision: number;
  readonly maxTxnOps: number;
  /** Path; empty for none. */
  readonly checkpoint: string;
  readonly prunes: boolean;
  readonly keepsLeases: boolean;
  readonly endsWhenInStep: boolean;
}

/** Everything up to this revision of the source is at the destination. */
interface Position {
  revision: number;
}

/** etcdctl prints its count as often. */
const reportIntervalMs = 30_000;
const checkpointIntervalMs = 1_000;
const monitorIntervalMs = 1_000;

export class Mirror {
  readonly #context: Context;
  readonly #source: Client;
  readonly #destination: Destination;
  readonly #identity: MirrorIdentity;
  readonly #options: MirrorOptions;
  readonly #span: KeySpan;
  /** Aborted at the end, or with the error of a background task. */
  readonly #ending = new AbortController();
  readonly #signal: AbortSignal;
  readonly #sourceSide: MirrorSide;
  readonly #leases: MirroredLeases;
  readonly #sourceWitnesses = new Witnesses("source");
  readonly #destinationWitnesses = new Witnesses("destination");
  /** The write in flight while changes are followed. */
  #lastWrite: Promise<unknown> = Promise.resolve();
  #writtenMs = 0;

  constructor(
    context: Context,
    destination: Client,
    identity: MirrorIdentity,
    options: MirrorOptions,
  ) {
    this.#context = context;
    this.#source = context.client;
    this.#identity = identity;
    this.#options = options;
    this.#span = prefixRange(options.prefix);
    this.#signal = AbortSignal.any([context.io.interruption(), this.#ending.signal]);
    const side = { signal: this.#signal, tell: (text: string) => context.io.errorLine(text) };
    this.#sourceSide = new MirrorSide("source", context.client, side);
    this.#destination = new Destination(destination, {
      ...side,
      maxTxnOps: options.maxTxnOps,
      witnesses: this.#destinationWitnesses,
    });
    const mayBeOneCluster = identity.source === identity.destination;
    this.#leases = new MirroredLeases(this.#sourceSide, this.#destination.side, mayBeOneCluster);
  }

  async run(): Promise<void> {
    const { io } = this.#context;
    const interruption = io.interruption();
    const timer = setInterval(() => io.line(String(this.#destination.count)), reportIntervalMs);
    try {
      this.#runInBackground(this.#leases.renewUntil(this.#signal));
      await this.#mirror();
      this.#signal.throwIfAborted();
    } catch (error) {
      const { aborted, reason } = this.#ending.signal;
      const failure: unknown = aborted && !(error instanceof CommandError) ? reason : error;
      if (!interruption.aborted || failure instanceof CommandError) {
        throw failure;
      }
    } finally {
      this.#ending.abort();
      clearInterval(timer);
    }
    if (interruption.aborted) {
      throw new CommandError(exitCodes.interrupted, "");
    }
    io.line(String(this.#destination.count));
  }

  /** Makes `run` reject. */
  fail(error: unknown): void {
    this.#ending.abort(error);
  }

  #runInBackground(task: Promise<never>): void {
    task.catch((error: unknown) => this.fail(error));
  }

  async #mirror(): Promise<void> {
    const start = await this.#start();
    const copied = start.copyFrom === undefined ? start.revision : await this.#copy(start);
    if (this.#options.endsWhenInStep) {
      await this.#catchUp(copied);
    } else {
      const position = { revision: copied };
      this.#runInBackground(this.#monitor(position));
      await this.#follow(position);
    }
  }

  async #start(): Promise<MirrorPoint> {
    const { checkpoint, fromRevision } = this.#options;
    const stored =
      checkpoint === "" ? undefined : await readMirrorState(checkpoint, this.#identity);
    if (stored !== undefined) {
      this.#sourceWitnesses.list = stored.sourceWitnesses;
      this.#destinationWitnesses.list = stored.destinationWitnesses;
      // A cluster that is restored from a backup, or begun anew, may have its old id.
      checkNotBehind("source", await this.#newest(), stored.revision);
      const span = prefixRange(this.#options.destinationPrefix);
      const there = await this.#destination.learnRevision(stored.destinationRevision, span);
      checkNotBehind("destination", there, stored.destinationRevision);
      await this.#checkWitnesses();
      this.#leases.isUsed = stored.hasLeases && this.#options.keepsLeases;
      // Nobody has renewed their replicas meanwhile.
      this.#leases.hasLostKeys = this.#leases.isUsed;
      return stored;
    }
    return fromRevision > 0
      ? { revision: fromRevision - 1, copyFrom: undefined }
      : { revision: 0, copyFrom: this.#span.key };
  }

  /** Resolves with the revision that everything was copied at. */
  async #copy(start: MirrorPoint): Promise<number> {
    const { copyFrom = this.#span.key } = start;
    const span = { key: copyFrom, rangeEnd: this.#span.rangeEnd };
    using progress = this.#context.progress("copying");
    const total = await countKeys(this.#source, span);
    let { revision } = start;
    let done = 0;
    for await (const page of this.#pages(span, revision)) {
      this.#signal.throwIfAborted();
      revision ||= page.header?.revision ?? 0;
      await this.#putAll(page.kvs);
      done += page.kvs.length;
      progress.count(done, "keys", total);
      const last = page.kvs.at(-1);
      if (last !== undefined) {
        await this.#save({ revision, copyFrom: keyAfter(last.key) }, false);
      }
    }
    if (this.#options.prunes) {
      await this.#prune(revision);
    }
    await this.#save({ revision, copyFrom: undefined }, true);
    return revision;
  }

  async *#pages(span: KeySpan, revision: number): AsyncGenerator<RangeResponse, void> {
    try {
      yield* readPages(this.#source, { ...span, revision });
    } catch (error) {
      throw revision > 0 && isCompacted(error) ? forgotten(revision, error) : error;
    }
  }

  /** Merges both sides in key order, and deletes what only the destination has. */
  async #prune(revision: number): Promise<void> {
    const cut = utf8(this.#options.destinationPrefix).length;
    const kept = keysOf(readPages(this.#source, { ...this.#span, revision, keysOnly: true }));
    const there = this.#destination.keys(prefixRange(this.#options.destinationPrefix));
    const skip = utf8(this.#options.prefix).length;
    let next = await kept.next();
    const surplus: RequestOp[] = [];
    for await (const key of there) {
      const tail = Buffer.from(key.subarray(cut));
      const before = (): boolean =>
        next.done !== true && Buffer.compare(next.value.subarray(skip), tail) < 0;
      while (before()) {
        next = await kept.next();
      }
      if (next.done === true || Buffer.compare(next.value.subarray(skip), tail) !== 0) {
        surplus.push(deleteOf(key));
      }
      if (surplus.length >= this.#options.maxTxnOps) {
        await this.#destination.putAll(surplus.splice(0));
      }
    }
    await this.#destination.putAll(surplus);
  }

  /** Copies all changes up to the current revision. */
  async #catchUp(from: number): Promise<void> {
    const to = await this.#newest();
    using progress = this.#context.progress("catching up");
    try {
      for await (const { puts, deletes } of changesBetween(this.#source, this.#span, from, to)) {
        this.#signal.throwIfAborted();
        await this.#putAll(puts, deletes);
        deletes.slice(-1).forEach((key) => this.#noteOfSource(key, to, undefined));
        progress.count(this.#destination.count, "changes");
      }
    } catch (error) {
      throw isCompacted(error) ? forgotten(from, error) : error;
    }
    await this.#restoreLeased(to);
    await this.#save({ revision: to, copyFrom: undefined }, true);
  }

  async #follow(position: Position): Promise<void> {
    const watcher = this.#source.watch(
      { ...this.#span, startRevision: position.revision + 1, progressNotify: true },
      { signal: this.#signal },
    );
    try {
      for await (const reply of this.#replies(watcher, position)) {
        await this.#enqueueWrite(async () => {
          await this.#apply(reply);
          position.revision = Math.max(position.revision, revisionOf(reply));
        });
        await this.#save({ ...position, copyFrom: undefined }, false);
      }
    } finally {
      await this.#save({ ...position, copyFrom: undefined }, true);
    }
  }

  /** Polls for what no event shows: a restored side, or leases that expired too early. */
  async #monitor(position: Position): Promise<never> {
    for (;;) {
      const { revision } = position;
      if (revision >= this.#options.fromRevision) {
        checkNotBehind("source", await this.#newest(), revision);
      }
      await this.#checkWitnesses();
      await this.#enqueueWrite(() => this.#restoreLeased(position.revision));
      await sleep(monitorIntervalMs, undefined, { signal: this.#signal });
    }
  }

  #enqueueWrite(write: () => Promise<void>): Promise<unknown> {
    this.#lastWrite = this.#lastWrite.then(write);
    return this.#lastWrite;
  }

  async #checkWitnesses(): Promise<void> {
    await this.#sourceSide.call((client) => this.#sourceWitnesses.check(client));
    await this.#destination.side.call((client) => this.#destinationWitnesses.check(client));
  }

  /** Copies the keys with leases again if some were lost. Those changed since `revision` follow. */
  async #restoreLeased(revision: number): Promise<void> {
    while (this.#leases.hasLostKeys) {
      this.#leases.hasLostKeys = false;
      for await (const { kvs } of readPages(this.#source, this.#span)) {
        await this.#putAll(kvs.filter((pair) => pair.lease !== 0n && pair.modRevision <= revision));
      }
    }
  }

  async *#replies(watcher: Watcher, position: Position): AsyncGenerator<WatchResponse, void> {
    try {
      yield* watcher;
    } catch (error) {
      if (error instanceof CompactedError) {
        throw forgotten(position.revision, error);
      }
      await orFail(Promise.reject(error));
    }
  }

  /** Events of one revision stay together in one transaction, if it is large enough. */
  async #apply({ events }: WatchResponse): Promise<void> {
    const changes = events.flatMap(({ type, kv }) =>
      kv === undefined ? [] : [{ pair: kv, isPut: type !== EventType.DELETE }],
    );
    const groups = [...Map.groupBy(changes, ({ pair }) => pair.modRevision).values()];
    await this.#write(
      changes.map(({ pair }) => pair),
      (putOf) =>
        this.#destination.applyAll(
          groups.map((group) =>
            group.map(({ pair, isPut }) => (isPut ? putOf(pair) : deleteOf(this.#keyOf(pair.key)))),
          ),
        ),
    );
    for (const { pair, isPut } of changes.slice(-2)) {
      this.#noteOfSource(pair.key, pair.modRevision, isPut ? pair : undefined);
    }
  }

  /** Changes of different keys. */
  async #putAll(puts: readonly KeyValue[], deletes: readonly Uint8Array[] = []): Promise<void> {
    const deletions = deletes.map((key) => deleteOf(this.#keyOf(key)));
    await this.#write(puts, (putOf) =>
      this.#destination.putAll([...puts.map(putOf), ...deletions]),
    );
    for (const pair of puts.toSorted((a, b) => a.modRevision - b.modRevision).slice(-2)) {
      this.#noteOfSource(pair.key, pair.modRevision, pair);
    }
  }

  /** Calls `write` once the leases of `pairs` have replicas, and again if one has expired. */
  async #write(
    pairs: readonly KeyValue[],
    write: (putOf: (pair: KeyValue) => RequestOp) => Promise<void>,
  ): Promise<void> {
    await this.#sourceSide.call((client) => this.#sourceWitnesses.check(client));
    const leaseOf = ({ lease }: KeyValue): bigint => (this.#options.keepsLeases ? lease : 0n);
    for (;;) {
      const ended = await this.#leases.grant(pairs.map(leaseOf));
      try {
        return await write((pair) => {
          const [key, lease] = [this.#keyOf(pair.key), leaseOf(pair)];
          return ended.has(lease) ? deleteOf(key) : putOf({ key, value: pair.value, lease });
        });
      } catch (error) {
        if (!(error instanceof CommandError && error.cause instanceof LeaseNotFoundError)) {
          throw error;
        }
        this.#leases.forget();
      }
    }
  }

  /** The source's clients may have deleted the key by the time it is checked. */
  #noteOfSource(key: Uint8Array, revision: number, put: KeyValue | undefined): void {
    this.#sourceWitnesses.note({ ...witnessOf(key, revision, put), mayBeGone: true });
  }

  async #newest(): Promise<number> {
    const request = { key: this.#span.key, countOnly: true };
    const { header } = await this.#sourceSide.call((client) => client.range(request));
    return header?.revision ?? 0;
  }

  #keyOf(key: Uint8Array): Uint8Array {
    const { prefix, destinationPrefix } = this.#options;
    const tail = key.subarray(utf8(prefix).length);
    return Buffer.concat([utf8(destinationPrefix), tail]);
  }

  async #save(point: MirrorPoint, now: boolean): Promise<void> {
    const nowMs = performance.now();
    const { checkpoint } = this.#options;
    if (checkpoint !== "" && (now || nowMs - this.#writtenMs > checkpointIntervalMs)) {
      this.#writtenMs = nowMs;
      await writeMirrorState(checkpoint, this.#identity, {
        ...point,
        destinationRevision: this.#destination.revision,
        sourceWitnesses: this.#sourceWitnesses.list,
        destinationWitnesses: this.#destinationWitnesses.list,
        hasLeases: this.#leases.isUsed,
      });
    }
  }
}

function isCompacted(error: unknown): boolean {
  const { cause } = error instanceof CommandError ? error : { cause: error };
  return cause instanceof ClientError && cause.code === "compacted";
}

function checkNotBehind(side: string, revision: number, known: number): void {
  if (revision < known) {
    throw new CommandError(
      exitCodes.error,
      `the ${side} is at revision ${revision}, and was at ${known} before: it was restored or replaced`,
      copyAnewHint,
    );
  }
}

/** The error for changes that were compacted. */
function forgotten(revision: number, cause: unknown): CommandError {
  return new CommandError(
    exitCodes.error,
    `the source has compacted what changed after revision ${revision}`,
    copyAnewHint,
    { cause },
  );
}

function putOf(request: Partial<PutRequest>): RequestOp {
  return { request: { kind: "requestPut", value: PutRequest.create(request) } };
}

function deleteOf(key: Uint8Array): RequestOp {
  return { request: { kind: "requestDeleteRange", value: DeleteRangeRequest.create({ key }) } };
}

/** The progress of a watch. A reply without its id is unreliable (see mirror-catch-up.ts). */
function revisionOf({ events, header, watchId }: WatchResponse): number {
  return events.at(-1)?.kv?.modRevision ?? (watchId < 0 ? 0 : (header?.revision ?? 0));
}

async function* keysOf(
  pages: AsyncIterable<{ readonly kvs: readonly KeyValue[] }>,
): AsyncGenerator<Uint8Array, void> {
  for await (const { kvs } of pages) {
    for (const { key } of kvs) {
      yield key;
    }
  }
}
