// The part of make-mirror that carries the data of Redis, Memcached and DynamoDB between two
// Quorate clusters (docs/decisions/replicas.md).
//
// In each round a member of the source tells what has changed since the last one. A round is
// spooled whole before any of it is written, so the loss of the source leaves the data of one
// moment. Only that member knows the last round: with another one everything is copied anew.

import { appendFile, rm } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../client/transport/index.ts";
import type {
  ChangeHead,
  KeyChange,
  TableChange,
} from "../../../protocols/redis/export/change-lines.ts";
import type { SavedExtras } from "../../../protocols/redis/rdb/saved-file.ts";
import type { Context } from "../../command-line/context.ts";
import { CommandError, exitCodes, failIfInterrupted } from "../../command-line/failure.ts";
import type { Connection } from "../../connection.ts";
import { ClusterTables } from "../dynamodb/cluster-tables.ts";
import { type Definition, definitionAt } from "../dynamodb/definition.ts";
import { linesOf } from "../dynamodb/source.ts";
import {
  connectToCluster,
  errorOf,
  isOutage,
  type RedisConnection,
  type Words,
} from "../redis/redis-connection.ts";
import { EvictionCheck } from "../redis/redis-eviction.ts";
import { RedisRefusal } from "../redis/redis-replies.ts";
import { databasesMax, keysOfFile } from "../redis/redis-source.ts";
import { ReplicaWriter } from "../redis/replica-writer.ts";
import { createSpool } from "../spool.ts";
import { MirroredTables, unlessMissing } from "./mirror-tables.ts";

export interface DataMirrorOptions {
  readonly destination: { readonly connection: Connection; readonly client: Client };
  readonly prunes: boolean;
  /** Aborts when the next round is to be the last one. */
  readonly ending: AbortSignal;
  /** Only these, in one round. */
  readonly chosen?: ChosenData;
}

export interface ChosenData {
  readonly databases: readonly number[];
  readonly tables: readonly string[];
}

export const memcachedDatabase: number = databasesMax;
/** As in state/keyspace/replica.ts. */
const tablesBit = 24;
const pauseMs = 100;
const retryMs = 500;
/** The source forgets a round after a minute. */
const keepAliveMs = 10_000;
/** Also without changes, so that a destination which was taken over is noticed. */
const checkIntervalMs = 1_000;

/** Replaces databases and tables of the destination by those that `context` has now. */
export function copyChosen(
  context: Context,
  destination: DataMirrorOptions["destination"],
  chosen: ChosenData,
): Promise<void> {
  return mirrorData(context, { destination, chosen, prunes: true, ending: AbortSignal.abort() });
}

export async function mirrorData(context: Context, options: DataMirrorOptions): Promise<void> {
  const { destination, prunes, chosen } = options;
  const databases = chosen?.databases ?? [...Array(memcachedDatabase + 1).keys(), tablesBit];
  using writer = await ReplicaWriter.claim(destination.connection, context.io, databases, prunes);
  try {
    // The last round comes after an interrupt.
    const never = new AbortController().signal;
    using source = new ClusterTables(context, never);
    using tables = new ClusterTables(
      { ...destination, timeoutMs: context.timeoutMs, isMirrored: chosen === undefined },
      never,
    );
    await using spool = await createSpool();
    const parts = { writer, source, tables: new MirroredTables(tables), path: spool.path };
    await new DataMirror(context, options, parts).run();
  } finally {
    // Tables may be written from now on, so a later mirror must not take them for its own.
    const { revision } = JSON.parse(writer.mark.position || "{}") as Position;
    await writer.resetPosition(JSON.stringify({ revision })).catch(() => undefined);
    await writer.release();
  }
}

interface Parts {
  readonly writer: ReplicaWriter;
  readonly source: ClusterTables;
  readonly tables: MirroredTables;
  /** The files of a round begin with it. */
  readonly path: string;
}

interface Position {
  readonly revision?: number;
  readonly tables?: readonly string[];
}

class DataMirror {
  readonly #context: Context;
  readonly #options: DataMirrorOptions;
  readonly #parts: Parts;
  readonly #eviction: EvictionCheck;
  /** The tables that this mirror has made, or one before it that was killed. */
  readonly #own: Set<string>;
  /** Those that were deleted at the source before their definition could be read. */
  readonly #gone = new Set<string>();
  /** Of the source, in the last round. */
  #revision: number;
  #checkedMs = 0;

  constructor(context: Context, options: DataMirrorOptions, parts: Parts) {
    this.#context = context;
    this.#options = options;
    this.#parts = parts;
    this.#eviction = new EvictionCheck(parts.writer);
    const { revision = 0, tables } = JSON.parse(parts.writer.mark.position || "{}") as Position;
    this.#own = new Set(options.chosen ? [] : tables);
    this.#revision = options.prunes ? 0 : revision;
  }

  #mark(): void {
    const position: Position = { revision: this.#revision, tables: [...this.#own] };
    this.#parts.writer.mark = { position: JSON.stringify(position), sourceMs: 0 };
  }

  async run(): Promise<void> {
    const { connection, io } = this.#context;
    for (let turn = 0, told = ""; ; turn++) {
      try {
        using member = await connectToCluster(connection, turn);
        return await this.#follow(member, () => (told = ""));
      } catch (error) {
        if (!isOutage(error)) {
          throw error;
        }
        if (this.#options.ending.aborted) {
          const text = `stopped, and may lack the last writes of the source: ${error.message}`;
          throw new CommandError(exitCodes.error, text);
        }
        if (told !== (told = error.message)) {
          io.errorLine(`${told}; the data of Redis, Memcached and DynamoDB will be copied anew`);
        }
        await sleep(retryMs);
      }
    }
  }

  async #follow(member: RedisConnection, onCopied: () => void): Promise<void> {
    const { io } = this.#context;
    for (let isFirst = true; ; isFirst = false) {
      const isLast = this.#options.ending.aborted;
      await this.#fetch(member, isFirst);
      // The next round reports a failure.
      const keep = (): void => void member.run(["EXPORT", "NEXT"]).catch(() => undefined);
      using _ = setInterval(keep, keepAliveMs);
      const count = await this.#apply(isFirst);
      if (this.#options.chosen !== undefined) {
        return;
      }
      if (isFirst) {
        onCopied();
        io.errorLine(`${count} keys and items of Redis, Memcached and DynamoDB copied`);
      }
      if (isLast) {
        io.errorLine("the destination has their data up to the stop, and takes their writes");
        return;
      }
      await sleep(pauseMs);
    }
  }

  async #fetch(member: RedisConnection, isFirst: boolean): Promise<void> {
    const { path } = this.#parts;
    using progress = this.#context.progress("reading");
    await Promise.all([`${path}.rdb`, path].map((file) => rm(file, { force: true })));
    let words = ["EXPORT", "CHANGES", isFirst ? "ALL" : "NEW"];
    for (let sizeBytes = 0; ; words = ["EXPORT", "NEXT"]) {
      const reply = await member.run(words);
      if (reply instanceof RedisRefusal) {
        const isFinal = /^(?:NOPERM|NOAUTH|ERR unknown)/.test(reply.text);
        throw isFinal
          ? errorOf("the source", reply, "it takes the user root; --etcd-only mirrors etcd's keys")
          : new CommandError(exitCodes.badConnection, `the source: ${reply.text}`);
      }
      const [keys, isLast, , , , , lines] = reply as Uint8Array[];
      await appendFile(`${path}.rdb`, keys as Uint8Array);
      await appendFile(path, lines as Uint8Array);
      progress.bytes((sizeBytes += (keys?.length ?? 0) + (lines?.length ?? 0)), undefined);
      if (Number(isLast) === 1) {
        return;
      }
      this.#failIfCopyIsInterrupted(isFirst);
    }
  }

  #failIfCopyIsInterrupted(isFirst: boolean): void {
    if (isFirst) {
      failIfInterrupted(this.#context.io.interruption());
    }
  }

  /** Resolves with the number of keys and items. */
  async #apply(isFirst: boolean): Promise<number> {
    const { writer, tables, path } = this.#parts;
    using progress = this.#context.progress("mirroring");
    let count = 0;
    const advance = (): void => {
      this.#failIfCopyIsInterrupted(isFirst);
      progress.count(++count, "keys and items");
    };
    await using lines = linesOf(path);
    const head = this.#chosenOf((await lines.next()).value?.fields as unknown as ChangeHead);
    const { chosen } = this.#options;
    const isChosen = (index: number): boolean => chosen?.databases.includes(index) !== false;
    if (head.revision < this.#revision) {
      const text = "the source has lost data since it was mirrored";
      throw new CommandError(
        exitCodes.error,
        text,
        "--prune replaces the destination's by its own",
      );
    }
    this.#revision = head.revision;
    this.#mark();
    const definitions = await this.#prepareTables(head);
    for (const index of head.databases) {
      await writer.add(index, ["FLUSHDB"]);
    }
    const extras: SavedExtras = { libraries: [] };
    for await (const found of keysOfFile(`${path}.rdb`, extras)) {
      advance();
      await (isChosen(found.databaseIndex) ? writer.restore(found) : undefined);
    }
    if (head.hasLibraries) {
      await writer.replaceLibraries(extras.libraries);
    }
    for await (const { fields, length } of lines) {
      advance();
      const change = fields as unknown as KeyChange | TableChange;
      if ("key" in change) {
        await (isChosen(change.database)
          ? writer.add(change.database, wordsOf(change))
          : undefined);
      } else if (!this.#gone.has(change.table) && chosen?.tables.includes(change.table) !== false) {
        await tables.write(change.table, change.request, length);
      }
    }
    const isChanged = count > 0 || head.databases.length > 0 || head.hasLibraries;
    if (isChanged || performance.now() > this.#checkedMs + checkIntervalMs) {
      this.#checkedMs = performance.now();
      await Promise.all([writer.flush(), tables.flush()]);
      const risk = await this.#eviction.risk(0);
      if (risk !== undefined) {
        const hint = "raise maxmemory of the destination, or set its policy to noeviction";
        throw new CommandError(exitCodes.error, risk, hint);
      }
    }
    for (const definition of definitions) {
      await tables.adapt(definition, true);
    }
    return count;
  }

  #chosenOf(head: ChangeHead): ChangeHead {
    const { chosen } = this.#options;
    if (chosen === undefined) {
      return head;
    }
    const tables = chosen.tables.map((wanted) => {
      const found = head.tables.find(({ name }) => name === wanted);
      if (found === undefined) {
        throw new CommandError(
          exitCodes.error,
          `there was no table ${wanted}; nothing was written`,
        );
      }
      return found;
    });
    return { ...head, databases: chosen.databases, tables, hasLibraries: false };
  }

  /** Resolves with the definitions that are new. */
  async #prepareTables({ tables: heads }: ChangeHead): Promise<Definition[]> {
    const { writer, source, tables } = this.#parts;
    const definitions: Definition[] = [];
    const fresh = new Set<string>();
    for (const { name, id, changed } of heads.filter((head) => head.changed !== "items")) {
      const definition = await definitionAt(source, name).catch(unlessMissing);
      if (definition?.Table.TableId !== id) {
        this.#gone.add(name);
        continue;
      }
      definitions.push(definition);
      if (changed === "all") {
        this.#gone.delete(name);
        fresh.add(name);
      }
    }
    for (const name of this.#options.prunes ? [] : fresh.difference(this.#own)) {
      await tables.refuseExisting(name);
    }
    const dropped = this.#own.difference(new Set(heads.map(({ name }) => name)));
    if (fresh.size + dropped.size > 0) {
      fresh.forEach((name) => this.#own.add(name));
      this.#mark();
      // It also fails if the destination is no replica any more.
      await writer.flush();
      await Promise.all([...dropped, ...fresh].map((name) => tables.drop(name)));
      dropped.forEach((name) => this.#own.delete(name));
      this.#mark();
    }
    for (const definition of definitions) {
      if (fresh.has(definition.Table.TableName)) {
        await tables.create(definition);
      }
      await tables.adapt(definition, false);
    }
    return definitions;
  }
}

function wordsOf({ key, item }: KeyChange): Words {
  const name = Uint8Array.fromBase64(key);
  const [value, ...numbers] = item ?? [];
  return value === undefined
    ? ["DEL", name]
    : ["SET", name, Uint8Array.fromBase64(value), ...numbers.map(String)];
}
