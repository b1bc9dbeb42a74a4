// One master while it is followed: receives its stream, and watches how far it has come.
//
// The stream goes to a file at once, however far the destination is behind: a master ends the link
// of a replica that lets writes pile up.

import { closeSync, ftruncateSync, openSync, readSync, writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { fromUtf8 } from "../../../base/index.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { errorOf, RedisConnection, type RedisTimeouts } from "../redis/redis-connection.ts";
import { RedisRefusal } from "../redis/redis-replies.ts";
import type { Shard } from "../redis/redis-shards.ts";
import { fieldsOf, informationOf } from "../redis/redis-source.ts";
import { ReplicaLink } from "./replica-link.ts";
import {
  type PlacedTransaction,
  type Scope,
  type ShardPosition,
  WriteStream,
} from "./write-stream.ts";

/** What lies beyond `offset` was not written before `timeMs`, by the master's clock. */
interface Sample {
  readonly offset: number;
  readonly timeMs: number;
}

const sampleIntervalMs = 100;
const chunkBytesMax = 128 * 1024;

export class FollowedShard implements Disposable {
  readonly shard: Shard;
  readonly snapshotPath: string;
  /** Why nothing more is received. */
  failure: Error | undefined;
  readonly #control: RedisConnection;
  readonly #link: ReplicaLink;
  readonly #backlog: number;
  #writtenBytes = 0;
  #readBytes = 0;
  /** The first is the last one at or before the position. */
  #samples: Sample[] = [];
  #stream: WriteStream | undefined;
  #appliedOffset = 0;

  private constructor(shard: Shard, path: string, control: RedisConnection, link: ReplicaLink) {
    this.shard = shard;
    this.snapshotPath = `${path}.rdb`;
    this.#control = control;
    this.#link = link;
    this.#backlog = openSync(path, "w+");
  }

  /** Its files begin with `path`. */
  static async open(shard: Shard, path: string, timeouts: RedisTimeouts): Promise<FollowedShard> {
    using stack = new DisposableStack();
    const control = stack.use(await RedisConnection.open(shard.master, timeouts));
    const link = await ReplicaLink.open(shard.master, timeouts);
    stack.move();
    return new FollowedShard(shard, path, control, link);
  }

  [Symbol.dispose](): void {
    this.stop(new Error("it has ended"));
    closeSync(this.#backlog);
  }

  /** What has been received can still be taken. */
  stop(reason: Error): void {
    this.failure ??= reason;
    this.#link[Symbol.dispose]();
    this.#control[Symbol.dispose]();
  }

  /**
   * Continues from a position, whose time is `sourceMs`. Resolves with the id of the master's
   * history if that is not possible.
   */
  async resume(from: ShardPosition, sourceMs: number, scope: Scope): Promise<string | undefined> {
    this.#samples = [{ offset: 0, timeMs: sourceMs }];
    await this.sample();
    const { id, isFull } = await this.#link.synchronize(from);
    if (isFull) {
      return id;
    }
    this.#appliedOffset = from.offset;
    this.#follow({ ...from, id }, scope);
    return undefined;
  }

  /** Saves a snapshot, and continues from there. Resolves with about how many keys it has. */
  async copy(scope: Scope, onBytes: (count: number) => void): Promise<number> {
    const sizes = await informationOf(this.#control, "keyspace");
    const { timeMs } = await this.sample();
    this.#samples = [{ offset: 0, timeMs }];
    const { id, offset } = await this.#link.synchronize(undefined);
    await this.#link.saveSnapshot(this.snapshotPath, onBytes);
    this.#follow({ id, offset, databaseIndex: 0 }, scope);
    return [...(sizes ?? [])]
      .filter(([name]) => scope.databaseIndex === undefined || name === `db${scope.databaseIndex}`)
      .reduce((sum, [, text]) => sum + Number(/keys=(\d+)/.exec(text)?.[1] ?? 0), 0);
  }

  #follow(position: ShardPosition, scope: Scope): void {
    this.#stream = new WriteStream(position, scope);
    const receive = async (): Promise<void> => {
      for (let chunk = await this.#link.next(); !this.failure; chunk = await this.#link.next()) {
        // A disk that is full may take a part.
        for (let at = 0; at < chunk.length;) {
          const count = writeSync(this.#backlog, chunk, at, chunk.length - at, this.#writtenBytes);
          at += count;
          this.#writtenBytes += count;
        }
      }
    };
    const watch = async (): Promise<void> => {
      for (; ; await sleep(sampleIntervalMs)) {
        this.#link.acknowledge(this.#appliedOffset);
        await this.sample();
      }
    };
    Promise.all([receive(), watch()]).catch((error: unknown) => this.stop(error as Error));
  }

  /** Asks how far the master is now. Rejects with CommandError. */
  async sample(): Promise<Sample> {
    const { name } = this.shard.master;
    const replies = await this.#control.runAll([["TIME"], ["INFO", "replication"]]);
    const refusal = replies.find((reply) => reply instanceof RedisRefusal);
    if (refusal !== undefined) {
      throw errorOf(name, refusal, "give the user +info +time");
    }
    const [time, information] = replies as [Uint8Array[], Uint8Array];
    const fields = fieldsOf(information);
    if (fields.get("role") !== "master") {
      // A cluster tells the new master by itself.
      const exitCode = this.shard.slots === "" ? exitCodes.error : exitCodes.badConnection;
      const master = `${fields.get("master_host")}:${fields.get("master_port")}`;
      throw new CommandError(exitCode, `${name} is a replica`, `follow its master, ${master}`);
    }
    const [seconds = 0, microseconds = 0] = time.map((part) => Number(fromUtf8(part)));
    const timeMs = seconds * 1_000 + Math.floor(microseconds / 1_000);
    const sample = { offset: Number(fields.get("master_repl_offset")), timeMs };
    const isIdle = this.#samples.length > 1 && this.#samples.at(-1)?.offset === sample.offset;
    this.#samples[this.#samples.length - (isIdle ? 1 : 0)] = sample;
    return sample;
  }

  /** Behind what has been taken. */
  get position(): ShardPosition {
    return (this.#stream as WriteStream).position;
  }

  /** The master's time at the position, or earlier. */
  get sourceMs(): number {
    while ((this.#samples[1]?.offset ?? Number.POSITIVE_INFINITY) <= this.position.offset) {
      this.#samples.shift();
    }
    return (this.#samples[0] as Sample).timeMs;
  }

  /** How much of the master's writes is not applied, and for how long that has been so. */
  get lag(): { readonly bytes: number; readonly ms: number } {
    const { sourceMs } = this;
    const last = this.#samples.at(-1) as Sample;
    const bytes = Math.max(0, last.offset - (this.#appliedOffset || this.position.offset));
    return { bytes, ms: last.timeMs - sourceMs };
  }

  /** Some transactions; undefined if nothing more has been received. */
  take(): PlacedTransaction[] | undefined {
    const sizeBytes = Math.min(chunkBytesMax, this.#writtenBytes - this.#readBytes);
    if (sizeBytes === 0) {
      return undefined;
    }
    const chunk = Buffer.allocUnsafe(sizeBytes);
    this.#readBytes += readSync(this.#backlog, chunk, 0, sizeBytes, this.#readBytes);
    if (this.#readBytes === this.#writtenBytes) {
      ftruncateSync(this.#backlog);
      [this.#readBytes, this.#writtenBytes] = [0, 0];
    }
    return (this.#stream as WriteStream).push(chunk);
  }

  /** The destination has everything up to `offset` on its disks. */
  applied(offset: number): void {
    this.#appliedOffset = offset;
    this.#link.acknowledge(offset);
  }
}
