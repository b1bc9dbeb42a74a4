// import --redis --follow: keeps the cluster as a replica of a running Redis until it is interrupted
// (docs/decisions/replicas.md).
//
// Each attempt connects to all masters, and continues from the position that the cluster has stored
// with the last writes, or else copies everything. If one link breaks, what has been received is
// applied, and the next attempt begins.

import { addAbortListener } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { type Arguments, type Context, isSet } from "../../command-line/context.ts";
import { CommandError, exitCodes, failIfInterrupted } from "../../command-line/failure.ts";
import { sizeText } from "../../output/go-text.ts";
import { isOutage, timeoutsOf } from "../redis/redis-connection.ts";
import { EvictionCheck, evictionHint } from "../redis/redis-eviction.ts";
import type { Shard } from "../redis/redis-shards.ts";
import { databasesMax, type RedisUrl } from "../redis/redis-source.ts";
import { type Mark, ReplicaWriter, Unsupported } from "../redis/replica-writer.ts";
import { createSpool } from "../spool.ts";
import { FollowedShard } from "./followed-shard.ts";
import { FollowedSource } from "./followed-source.ts";
import { LagReport } from "./lag-report.ts";
import { checkSnapshots, loadSnapshots } from "./snapshot-load.ts";
import { CopyNeeded, type Scope, type ShardPosition } from "./write-stream.ts";

interface Position {
  /** By their slots. */
  readonly shards: Readonly<Record<string, ShardPosition>>;
  readonly sourceMs: number;
}

const idleMs = 5;
const retryMs = 500;
/** The source's time is stored, and both sides are checked. */
const checkIntervalMs = 1_000;
/** For the correction of a clock, at the source or here. */
const clockMarginMs = 200;

export async function followRedis(context: Context, argv: Arguments, url: RedisUrl): Promise<void> {
  const source = new FollowedSource(url, timeoutsOf(context.connection));
  await source.shards();
  const all = Array.from({ length: databasesMax }, (_, index) => index);
  const databases = url.databaseIndex === undefined ? all : [url.databaseIndex];
  if ((url.databaseIndex ?? 0) >= databasesMax) {
    throw new CommandError(exitCodes.badArguments, `there are ${databasesMax} databases`);
  }
  const { connection, io } = context;
  using writer = await ReplicaWriter.claim(connection, io, databases, isSet(argv, "prune"));
  let summary: string;
  try {
    summary = await new Follower(context, argv, source, writer).run();
  } catch (error) {
    if (error instanceof Unsupported) {
      await writer.resetPosition("");
    }
    throw error;
  } finally {
    await writer.release();
  }
  io.line(summary);
}

class Follower {
  readonly #context: Context;
  readonly #argv: Arguments;
  readonly #source: FollowedSource;
  readonly #writer: ReplicaWriter;
  readonly #eviction: EvictionCheck;
  readonly #interruption: AbortSignal;
  /** Undefined while the destination has no whole copy. */
  #position: Position | undefined;
  /** They are replaced only by snapshots that have been checked. */
  #mayHaveKeys: boolean;
  #writeCount = 0;

  constructor(context: Context, argv: Arguments, source: FollowedSource, writer: ReplicaWriter) {
    this.#context = context;
    this.#argv = argv;
    this.#source = source;
    this.#writer = writer;
    this.#eviction = new EvictionCheck(writer);
    this.#interruption = context.io.interruption();
    const { position } = writer.mark;
    this.#position = position === "" ? undefined : (JSON.parse(position) as Position);
    this.#mayHaveKeys = position !== "" || isSet(argv, "prune");
  }

  /** Resolves with a summary. */
  async run(): Promise<string> {
    for (let told = ""; ;) {
      try {
        return await this.#attempt();
      } catch (error) {
        if (this.#interruption.aborted && !(error instanceof Unsupported)) {
          throw this.#incomplete(error as Error);
        }
        if (error instanceof CopyNeeded) {
          this.#context.io.errorLine(`${error.message}; copying all keys anew`);
          this.#position = undefined;
        } else if (!isOutage(error)) {
          throw error;
        } else if (told !== (told = `${error.message} ${this.#position?.sourceMs}`)) {
          this.#context.io.errorLine(`${error.message}; trying again`);
        }
      }
      await sleep(retryMs);
    }
  }

  #incomplete(cause: Error): CommandError {
    const text =
      this.#position === undefined
        ? "stopped before the copy was complete"
        : `stopped, and may lack the last writes of the source: ${cause.message}`;
    return new CommandError(exitCodes.error, text, undefined, { cause });
  }

  async #attempt(): Promise<string> {
    const layout = await this.#source.shards();
    await using spool = await createSpool();
    using stack = new DisposableStack();
    const shards: FollowedShard[] = [];
    for (const [at, shard] of layout.entries()) {
      const path = `${spool.path}-${at}`;
      shards.push(stack.use(await FollowedShard.open(shard, path, this.#source.timeouts)));
    }
    const scope = { databaseIndex: this.#source.url.databaseIndex, isShard: layout.length > 1 };
    await (this.#position === undefined
      ? this.#copy(shards, scope)
      : this.#resume(shards, scope, this.#position));
    const watching = new AbortController();
    stack.defer(() => watching.abort());
    this.#watchLayout(layout, watching.signal).catch((error: unknown) =>
      shards[0]?.stop(error as Error),
    );
    try {
      return await this.#follow(shards);
    } finally {
      await this.#writer.flush();
    }
  }

  async #copy(shards: readonly FollowedShard[], scope: Scope): Promise<void> {
    const [context, writer] = [this.#context, this.#writer];
    failIfInterrupted(this.#interruption);
    let sizeBytes = 0;
    let keyCount = 0;
    {
      using _ = addAbortListener(this.#interruption, () =>
        shards.forEach((shard) => shard.stop(new Error("interrupted"))),
      );
      using progress = context.progress("receiving");
      const onBytes = (count: number): void => progress.bytes((sizeBytes += count), undefined);
      const counts = await Promise.all(shards.map((shard) => shard.copy(scope, onBytes)));
      keyCount = counts.reduce((sum, count) => sum + count);
    }
    const paths = shards.map(({ snapshotPath }) => snapshotPath);
    const snapshots = { paths, keyCount, databaseIndex: scope.databaseIndex };
    if (this.#mayHaveKeys) {
      await checkSnapshots(context, snapshots);
    }
    await this.#refuseEviction(this.#mayHaveKeys ? 0 : sizeBytes);
    writer.mark = { position: "", sourceMs: sourceMsOf(shards) - clockMarginMs };
    keyCount = await loadSnapshots(context, writer, snapshots);
    this.#mayHaveKeys = true;
    await this.#refuseEviction(0);
    this.#mark(shards, sourceMsOf(shards));
    await writer.flush();
    shards.forEach((shard) => shard.applied(shard.position.offset));
    context.io.line(`${keyCount} keys copied; following the writes of the source`);
  }

  async #resume(shards: readonly FollowedShard[], scope: Scope, from: Position): Promise<void> {
    if (shards.some(({ shard }) => from.shards[shard.slots] === undefined)) {
      throw this.#doubt("the source has other slots than those that were followed");
    }
    for (const followed of shards) {
      const { slots, master } = followed.shard;
      const position = from.shards[slots] as ShardPosition;
      const otherId = await followed.resume(position, from.sourceMs, scope);
      if (otherId === position.id) {
        throw new CopyNeeded(`${master.name} has dropped writes from its repl-backlog-size`);
      }
      if (otherId !== undefined) {
        throw this.#doubt(`${master.name} has another history than the one that was followed`);
      }
    }
    this.#mark(shards, from.sourceMs);
    this.#context.io.line("following the writes of the source from where they were left");
  }

  /** The source may have started empty, and the destination may have the only copy. */
  #doubt(text: string): Error {
    const hint = "it may have lost data; --prune replaces all keys of the cluster by its own";
    return isSet(this.#argv, "prune")
      ? new CopyNeeded(text)
      : new CommandError(exitCodes.error, text, hint);
  }

  /** Slots may move to a master that is not followed. */
  async #watchLayout(layout: readonly Shard[], signal: AbortSignal): Promise<void> {
    while (layout[0]?.slots !== "") {
      await sleep(checkIntervalMs, undefined, { signal });
      await this.#checkLayout(layout);
    }
  }

  async #checkLayout(layout: readonly Shard[]): Promise<void> {
    if (!isDeepStrictEqual(await this.#source.shards(), layout)) {
      throw new CommandError(exitCodes.badConnection, "the masters or their slots have changed");
    }
  }

  async #refuseEviction(comingBytes: number): Promise<void> {
    const risk = await this.#eviction.risk(comingBytes);
    if (risk !== undefined && !isSet(this.#argv, "allow-eviction")) {
      throw new CommandError(exitCodes.error, risk, evictionHint);
    }
  }

  /** The next transaction runs at `sourceMs`, and leads to where the shards are now. */
  #mark(shards: readonly FollowedShard[], sourceMs: number): Position {
    const places = shards.map(({ shard, position }) => [shard.slots, position] as const);
    this.#position = { shards: Object.fromEntries(places), sourceMs };
    this.#writer.mark = markOf(this.#position);
    return this.#position;
  }

  /** Resolves with whether there was anything. */
  async #applySome(shards: readonly FollowedShard[]): Promise<boolean> {
    let hasTaken = false;
    for (const followed of shards) {
      const sourceMs = sourceMsOf(shards);
      const transactions = followed.take();
      hasTaken ||= transactions !== undefined;
      if (transactions !== undefined && transactions.length > 0) {
        const { shard, position: last } = followed;
        const all = this.#mark(shards, sourceMs).shards;
        this.#writeCount += transactions.reduce((sum, { writes }) => sum + writes.length, 0);
        await this.#writer.send(
          transactions,
          ({ position }) => markOf({ shards: { ...all, [shard.slots]: position }, sourceMs }),
          () => followed.applied(last.offset),
        );
      }
    }
    return hasTaken;
  }

  async #follow(shards: readonly FollowedShard[]): Promise<string> {
    using report = new LagReport(this.#context);
    for (let checkedMs = performance.now(); !this.#interruption.aborted;) {
      await this.#applyOrWait(shards);
      report.show(shards, this.#writeCount);
      if (performance.now() > checkedMs + checkIntervalMs) {
        checkedMs = performance.now();
        this.#mark(shards, sourceMsOf(shards));
        await this.#writer.flush();
        await this.#refuseEviction(0);
      }
    }
    const offsets = async (): Promise<number[]> =>
      (await Promise.all(shards.map((shard) => shard.sample()))).map(({ offset }) => offset);
    const goals = await offsets();
    while (shards.some(({ position }, at) => position.offset < (goals[at] as number))) {
      await this.#applyOrWait(shards);
      report.show(shards, this.#writeCount);
    }
    await this.#checkLayout(shards.map(({ shard }) => shard));
    await this.#refuseEviction(0);
    const laterBytes = (await offsets()).reduce((sum, now, at) => sum + now - (goals[at] ?? 0), 0);
    // A ping is shorter.
    if (laterBytes > 14 * shards.length) {
      this.#context.io.errorLine(`the source is still written to: ${sizeText(laterBytes)} since`);
    }
    return `${this.#writeCount} writes applied; the cluster has all up to the stop, and takes writes`;
  }

  /** Once all that has been received is applied, it throws why nothing more comes. */
  async #applyOrWait(shards: readonly FollowedShard[]): Promise<void> {
    const failure = shards.find((shard) => shard.failure !== undefined)?.failure;
    if (failure !== undefined) {
      shards.forEach((shard) => shard.stop(failure));
    }
    if (!(await this.#applySome(shards))) {
      if (failure !== undefined) {
        throw failure;
      }
      await sleep(idleMs);
    }
  }
}

function markOf(position: Position): Mark {
  return { position: JSON.stringify(position), sourceMs: position.sourceMs - clockMarginMs };
}

function sourceMsOf(shards: readonly FollowedShard[]): number {
  return Math.min(...shards.map(({ sourceMs }) => sourceMs));
}
