// Reads Redis keys from an RDB file or from a running server.

import { closeSync, openSync, readSync } from "node:fs";
import { unescape } from "node:querystring";
import { setImmediate as nextTurn } from "node:timers/promises";
import { fromUtf8, totalLength } from "../../../base/index.ts";
import type { SavedExtras } from "../../../protocols/redis/rdb/saved-file.ts";
import { CommandError, exitCodes, failIfInterrupted } from "../../command-line/failure.ts";
import type { RedisAddress, RedisConnection } from "./redis-connection.ts";
import { RedisRefusal, type RedisReply } from "./redis-replies.ts";

export interface RedisKey {
  readonly databaseIndex: number;
  readonly key: Uint8Array;
  /** Milliseconds since 1970; 0 for none. */
  readonly deadlineMs: number;
  /** As DUMP gives it; undefined for a value that is too long. */
  dumped(): Uint8Array | undefined;
  /** The value if it is a short string, which costs both sides less to write by SET. */
  readonly text?: Uint8Array | undefined;
}

export const databasesMax = 16;

/** The code of a library of functions; undefined for one that is too long. */
export type RedisLibraryCode = Uint8Array | undefined;

/** Fails with CommandError on corruption, after yielding the keys before it. Fills `extras`. */
export async function* keysOfFile(
  path: string,
  extras?: SavedExtras,
): AsyncGenerator<RedisKey, void> {
  const { dumpOf, RdbFormatError, savedKeys, shortTextOf } = await import(
    "../../../protocols/redis/rdb/saved-file.ts"
  );
  const file = openSync(path, "r");
  try {
    let hasRead = false;
    const keys = savedKeys((into) => {
      hasRead = true;
      return readSync(file, into);
    }, extras);
    for (const { databaseIndex, key, deadlineMs, value, version } of keys) {
      if (hasRead) {
        // Signals and timers would wait for the end of the file otherwise.
        hasRead = false;
        await nextTurn();
      }
      const dumped = (): Uint8Array | undefined => value && dumpOf(value, version);
      yield { databaseIndex, key, deadlineMs, dumped, text: value && shortTextOf(value) };
    }
  } catch (error) {
    throw error instanceof RdbFormatError
      ? new CommandError(exitCodes.invalidInput, `${path}: ${error.message}`)
      : error;
  } finally {
    closeSync(file);
  }
}

export interface RedisUrl extends RedisAddress {
  /** All databases unless the URL names one. */
  readonly databaseIndex: number | undefined;
}

export function hasRedisScheme(text: string): boolean {
  return /^(?:redis|valkey)s?:\/\//i.test(text);
}

/** Undefined for what is no URL, but the name of a file. Messages never show the password. */
export function parseRedisUrl(text: string): RedisUrl | undefined {
  if (!/^[a-z]+:\/\//i.test(text)) {
    return undefined;
  }
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const [, database] = /^\/?(\d{0,9})$/.exec(url?.pathname ?? "-") ?? [];
  const isKnown = url !== undefined && hasRedisScheme(text);
  if (!isKnown || url.hostname === "" || database === undefined) {
    throw new CommandError(
      exitCodes.badArguments,
      "the address of the Redis server cannot be used",
      "it is redis://[user:password@]host:port[/database], or rediss:// for TLS",
    );
  }
  return {
    name: `${url.protocol}//${url.host}`,
    host: url.hostname.replace(/^\[(.*)\]$/, "$1"),
    port: Number(url.port || 6379),
    // By the authorities that Node.js knows, and those of NODE_EXTRA_CA_CERTS.
    ...(["rediss:", "valkeys:"].includes(url.protocol) ? { tls: {} } : {}),
    username: unescape(url.username),
    password: unescape(url.password),
    databaseIndex: database === "" ? undefined : Number(database),
  };
}

/** Keys per request; their values are in memory together. */
const keysAtOnceMax = 64;
const bytesAtOnceTarget = 8 * 1024 * 1024;

function isDenied(reply: RedisReply): reply is RedisRefusal & { text: `NOPERM${string}` } {
  return reply instanceof RedisRefusal && reply.text.startsWith("NOPERM");
}

function has(reply: RedisReply, text: string): boolean {
  return reply instanceof Uint8Array && Buffer.from(reply).includes(text);
}

/** The fields of INFO; undefined for a user who may not ask. */
export async function informationOf(
  server: Pick<RedisConnection, "run">,
  ...sections: readonly string[]
): Promise<ReadonlyMap<string, string> | undefined> {
  const reply = await server.run(["INFO", ...sections]);
  return reply instanceof Uint8Array ? fieldsOf(reply) : undefined;
}

export function fieldsOf(reply: Uint8Array): ReadonlyMap<string, string> {
  const lines = Buffer.from(reply)
    .toString()
    .matchAll(/^(\w+):(.*)$/gm);
  return new Map(lines.map(([, name = "", value = ""]) => [name, value]));
}

/** Whether it is a member of Quorate, whose INFO is that of Redis. */
export async function isMember(server: RedisConnection): Promise<boolean> {
  const art = await server.run(["LOLWUT"]);
  return art instanceof Uint8Array && fromUtf8(art).startsWith("Quorate");
}

/** Of the cluster. Rejects with CommandError for a user who may not ask. */
export function librariesOf(member: RedisConnection): Promise<readonly RedisLibraryCode[]> {
  const keys = new RedisServerKeys(member, "the cluster", new AbortController().signal);
  return keys.libraries((text) => {
    throw new CommandError(exitCodes.error, text, "give the user +function|dump");
  });
}

interface Doubt {
  readonly text: string;
  readonly hint: string;
}

/** Reads a running server. A key may come twice. */
export class RedisServerKeys {
  readonly name: string;
  readonly #server: RedisConnection;
  readonly #interruption: AbortSignal;
  /** Adapts to the size of the values received. */
  #keysAtOnce = 1;
  /** The server's last count of changes. */
  #changes: string | undefined;

  constructor(server: RedisConnection, name: string, interruption: AbortSignal) {
    this.#server = server;
    this.name = name;
    this.#interruption = interruption;
  }

  /** How many keys each database has. */
  async databases(): Promise<Map<number, number>> {
    // For a user who may not list keys, INFO reports none.
    this.#check(await this.#server.run(["SCAN", "0", "COUNT", "1"]));
    const reply = await this.#server.run(["INFO", "keyspace"]);
    if (isDenied(reply)) {
      return this.#tryDatabases();
    }
    const text = Buffer.from(this.#bytes(reply)).toString();
    const lines = text.matchAll(/^db(\d+):keys=(\d+)/gm);
    return new Map(Array.from(lines, ([, index, keys]) => [Number(index), Number(keys)]));
  }

  async #tryDatabases(): Promise<Map<number, number>> {
    const sizes = new Map<number, number>();
    for (let index = 0; ; index++) {
      failIfInterrupted(this.#interruption);
      const [selected, size] = await this.#server.runAll([["SELECT", String(index)], ["DBSIZE"]]);
      if (selected instanceof RedisRefusal && /out of range|cluster mode/.test(selected.text)) {
        return sizes;
      }
      this.#check(selected);
      if (this.#check(size) !== 0) {
        sizes.set(index, Number(size));
      }
    }
  }

  /** Whether it is one node of a Redis Cluster, and so has only some of the keys. */
  async isShard(): Promise<boolean> {
    const reply = await this.#server.run(["INFO", "cluster"]);
    return isDenied(reply)
      ? this.#list(await this.#server.run(["HELLO", "2"])).some((word) => has(word, "cluster"))
      : has(reply, "cluster_enabled:1");
  }

  /** Why the keys that were read since the last call may not be all, or not the newest. */
  async doubt(): Promise<Doubt | undefined> {
    // Redis before 7.0 takes one section at a time.
    const replication = await informationOf(this.#server, "replication");
    const persistence = await informationOf(this.#server, "persistence");
    if (replication === undefined || persistence === undefined) {
      const text = "does not let the user ask whether it is up to date and left unchanged";
      return { text, hint: "give the user +info" };
    }
    if (replication.get("master_link_status") === "down") {
      return { text: "is a replica without a link to its master", hint: "import from the master" };
    }
    const [before, changes] = [this.#changes, persistence.get("rdb_changes_since_last_save")];
    this.#changes = changes;
    // A save resets the counter.
    return before === undefined || changes === before || changes === "0"
      ? undefined
      : {
          text: "is written to while it is read",
          hint: "stop its writers, or give --follow",
        };
  }

  /** Empty for a server before 7.0. */
  async libraries(onDenied: (text: string) => void): Promise<readonly RedisLibraryCode[]> {
    const reply = await this.#server.run(["FUNCTION", "DUMP"]);
    if (reply instanceof RedisRefusal && /^ERR unknown command/i.test(reply.text)) {
      return [];
    }
    if (isDenied(reply)) {
      onDenied(reply.text);
      return [];
    }
    const { contentOfDump, readLibraries } = await import(
      "../../../protocols/redis/rdb/saved-file.ts"
    );
    return readLibraries(contentOfDump(this.#bytes(reply)) ?? this.#surprise());
  }

  /** Those that begin with `prefix`. */
  async *keys(
    databaseIndex: number,
    prefix: Uint8Array = new Uint8Array(0),
  ): AsyncGenerator<RedisKey, void> {
    // Otherwise the reads would reset every key's idle time. Redis before 7.2 refuses it.
    await this.#server.run(["CLIENT", "NO-TOUCH", "ON"]);
    this.#check(await this.#server.run(["SELECT", String(databaseIndex)]));
    let cursor = "0";
    do {
      failIfInterrupted(this.#interruption);
      const reply = await this.#server.run(["SCAN", cursor, "COUNT", "1000"]);
      const [next, found] = this.#list(reply) as [RedisReply, RedisReply];
      cursor = Buffer.from(this.#bytes(next)).toString();
      const keys = this.#list(found)
        .map((key) => this.#bytes(key))
        .filter((key) => Buffer.compare(key.subarray(0, prefix.length), prefix) === 0);
      while (keys.length > 0) {
        failIfInterrupted(this.#interruption);
        yield* await this.#read(databaseIndex, keys.splice(0, this.#keysAtOnce));
      }
    } while (cursor !== "0");
  }

  async #read(databaseIndex: number, keys: readonly Uint8Array[]): Promise<RedisKey[]> {
    // By the server's clock; asked for after PTTL, so that no deadline is too early.
    const replies = await this.#server.runAll([
      ...keys.map((key) => ["PTTL", key]),
      ["TIME"],
      ...keys.map((key) => ["DUMP", key]),
    ]);
    const bytes = totalLength(replies.filter((reply) => reply instanceof Uint8Array));
    const fitting = Math.ceil((keys.length * bytesAtOnceTarget) / Math.max(1, bytes));
    this.#keysAtOnce = Math.min(keysAtOnceMax, 2 * this.#keysAtOnce, fitting);
    const nowMs = this.#timeMs(replies[keys.length] ?? null);
    return keys.flatMap((key, at) => {
      const leftMs = Number(this.#check(replies[at]));
      const dumped = this.#check(replies[keys.length + 1 + at]);
      // Gone since SCAN named it.
      if (leftMs === -2 || dumped === null) {
        return [];
      }
      const deadlineMs = leftMs < 0 ? 0 : Math.min(nowMs + leftMs, Number.MAX_SAFE_INTEGER);
      return [{ databaseIndex, key, deadlineMs, dumped: () => this.#bytes(dumped) }];
    });
  }

  /** Our own time for a user who may not ask for the server's. */
  #timeMs(reply: RedisReply): number {
    if (isDenied(reply)) {
      return Date.now();
    }
    const [seconds, microseconds] = this.#list(reply).map((part) =>
      Number(Buffer.from(this.#bytes(part)).toString()),
    ) as [number, number];
    return seconds * 1000 + Math.floor(microseconds / 1000);
  }

  #check(reply: RedisReply | undefined): RedisReply {
    if (reply === undefined || reply instanceof RedisRefusal) {
      throw new CommandError(exitCodes.error, `${this.name}: ${reply?.text ?? "no answer"}`);
    }
    return reply;
  }

  #bytes(reply: RedisReply): Uint8Array {
    const bytes = this.#check(reply);
    return bytes instanceof Uint8Array ? bytes : this.#surprise();
  }

  #list(reply: RedisReply): RedisReply[] {
    const list = this.#check(reply);
    return Array.isArray(list) ? list : this.#surprise();
  }

  #surprise(): never {
    throw new CommandError(exitCodes.error, `${this.name}: an answer is not what Redis answers`);
  }
}
