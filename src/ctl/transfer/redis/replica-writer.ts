// Writes the databases of a cluster that are kept as a replica, by IMPORT
// (docs/decisions/replicas.md). Its transactions are numbered, so it repeats them through any
// outage, and none takes effect twice.

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { fromUtf8 } from "../../../base/index.ts";
import { RedisTransaction } from "../../../wire/index.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import type { Connection } from "../../connection.ts";
import { visibleLine } from "../../output/visible.ts";
import type { Io } from "../../terminal/io.ts";
import {
  connectToCluster,
  errorOf,
  isOutage,
  type RedisConnection,
  requestBytesOf,
  type Words,
} from "./redis-connection.ts";
import { nameOf, requestBytesMax } from "./redis-import.ts";
import { needsParts, partsOf, stagingKeyOf, unreadBytesMax } from "./redis-large-values.ts";
import { RedisRefusal, type RedisReply } from "./redis-replies.ts";
import { databasesMax, type RedisKey, type RedisLibraryCode } from "./redis-source.ts";

export interface Write {
  /** In Memcached's, the name of a command does not matter. */
  readonly databaseIndex: number;
  readonly words: Words;
}

export interface Transaction {
  readonly writes: readonly Write[];
}

/** Where the writer is in its source. */
export interface Mark {
  readonly position: string;
  /** No write that is still to come was made earlier; 0 if expiry need not wait for them. */
  readonly sourceMs: number;
}

/** The source has something that no later attempt will get past. */
export class Unsupported extends CommandError {
  constructor(text: string) {
    const hint = "remove its cause at the source; the next start copies all keys anew";
    super(exitCodes.error, `this cannot be carried over: ${text}`, hint);
  }
}

const server = "the destination";
const tooMuch = /^(?:too many elements|too much work|request is too large)/;
const batchLengthMax = 2_000;
const batchBytesMax = 512 * 1024;
const retryMs = 100;
/** For how long it waits for the cluster once it is told to stop. */
const lastOutageMsMax = 15_000;

export class ReplicaWriter implements Disposable {
  /** For the transactions that are sent from now on. */
  mark: Mark = { position: "", sourceMs: 0 };
  readonly #owner = randomUUID();
  readonly #cluster: Connection;
  readonly #io: Io;
  #connection: RedisConnection;
  #turn = 0;
  #sequence = 0;
  /** The next transaction is prepared while this one is on its way. */
  #sent: Promise<void> = Promise.resolve();
  #batch: Transaction[] = [];
  #batchBytes = 0;

  private constructor(cluster: Connection, connection: RedisConnection, io: Io) {
    this.#cluster = cluster;
    this.#connection = connection;
    this.#io = io;
  }

  /** With the position of the last writer, if nobody else has written since. */
  static async claim(
    cluster: Connection,
    io: Io,
    databases: readonly number[],
    mayReplace: boolean,
  ): Promise<ReplicaWriter> {
    const writer = new ReplicaWriter(cluster, await connectToCluster(cluster), io);
    const bits = String(databases.reduce((sum, index) => sum + 2 ** index, 0));
    const force = mayReplace ? ["FORCE"] : [];
    const reply = await writer.run(["IMPORT", "CLAIM", writer.#owner, bits, ...force]);
    if (reply instanceof RedisRefusal) {
      writer[Symbol.dispose]();
      throw reply.text.startsWith("NOTEMPTY")
        ? new CommandError(
            exitCodes.error,
            `${server} has keys or libraries that its own clients have written`,
            "--prune deletes them",
          )
        : errorOf(server, reply, "it takes the user root, and members of 0.3.0 or later");
    }
    writer.mark = { position: fromUtf8(reply as Uint8Array), sourceMs: 0 };
    return writer;
  }

  [Symbol.dispose](): void {
    this.#connection[Symbol.dispose]();
  }

  /** For a command that may be repeated. */
  async run(words: Words): Promise<RedisReply> {
    let giveUpAtMs = Number.POSITIVE_INFINITY;
    for (let failures = 0; ; failures++) {
      try {
        if (failures > 0) {
          this.#connection[Symbol.dispose]();
          this.#connection = await connectToCluster(this.#cluster, ++this.#turn);
        }
        const reply = await this.#connection.run(words);
        if (reply instanceof RedisRefusal && isOutage(errorOf(server, reply))) {
          throw errorOf(server, reply);
        }
        return reply;
      } catch (error) {
        if (!isOutage(error) || performance.now() > giveUpAtMs) {
          throw error;
        }
        if (failures === 0) {
          this.#io.errorLine(`${error.message}; trying again`);
        }
        if (this.#io.interruption().aborted) {
          giveUpAtMs = Math.min(giveUpAtMs, performance.now() + lastOutageMsMax);
        }
        await sleep(retryMs);
      }
    }
  }

  /**
   * Sends them together, and resolves once those before them are applied. `markOf` tells where one
   * of them leads; to `mark` unless given.
   */
  async send<T extends Transaction>(
    transactions: readonly T[],
    markOf?: (transaction: T) => Mark,
    onApplied?: () => void,
  ): Promise<void> {
    const { mark } = this;
    const encoded = encode(transactions);
    await this.#sent;
    const apply = async (some: readonly T[], sent = encode(some)): Promise<void> => {
      const last = some.at(-1);
      const refusal = await this.#apply(markOf && last ? markOf(last) : mark, sent);
      if (refusal !== undefined && some.length > 1 && tooMuch.test(refusal)) {
        await apply(some.slice(0, some.length >> 1));
        await apply(some.slice(some.length >> 1));
      } else if (refusal !== undefined) {
        throw failureOf(refusal);
      }
    };
    this.#sent = apply(transactions, encoded).then(onApplied);
    // The next call reports it.
    this.#sent.catch(() => undefined);
  }

  /** Resolves with the reason if nothing was applied. */
  async #apply({ position, sourceMs }: Mark, encoded: Uint8Array): Promise<string | undefined> {
    if (encoded.length > requestBytesMax) {
      return "request is too large: a transaction or a JSON document may have 60 MiB";
    }
    const head = [this.#owner, String(this.#sequence + 1), String(sourceMs), Buffer.from(position)];
    const reply = await this.run(["IMPORT", "APPLY", ...head, encoded]);
    if (reply instanceof RedisRefusal) {
      return visibleLine(reply.text.replace(/^(?:EXECABORT [^:]*:|ERR) /, ""));
    }
    this.#sequence++;
    return undefined;
  }

  /** For a transaction that may be sent later, together with others. */
  async add(databaseIndex: number, ...commands: readonly Words[]): Promise<void> {
    const sizeBytes = commands.reduce((sum, words) => sum + requestBytesOf(words), 0);
    const isFull = this.#batch.length >= batchLengthMax;
    if (this.#batch.length > 0 && (isFull || this.#batchBytes + sizeBytes > batchBytesMax)) {
      await this.send(this.#takeBatch());
    }
    this.#batch.push({ writes: commands.map((words) => ({ databaseIndex, words })) });
    this.#batchBytes += sizeBytes;
  }

  #takeBatch(): Transaction[] {
    this.#batchBytes = 0;
    return this.#batch.splice(0);
  }

  /** A large value is built under another name, so that nobody sees a part of it. */
  async restore(found: RedisKey): Promise<void> {
    const { databaseIndex, key, deadlineMs, text } = found;
    if (databaseIndex >= databasesMax) {
      throw new Unsupported(nameOf(found));
    }
    if (text !== undefined) {
      const expiry = deadlineMs === 0 ? [] : ["PXAT", String(deadlineMs)];
      return this.add(databaseIndex, ["SET", key, text, ...expiry]);
    }
    const dumped = found.dumped();
    if (dumped !== undefined && (dumped.length <= unreadBytesMax || !(await needsParts(dumped)))) {
      const words = ["RESTORE", key, String(deadlineMs), dumped, "ABSTTL", "REPLACE"];
      return this.add(databaseIndex, words);
    }
    const name = stagingKeyOf(key);
    const parts = dumped && (await partsOf(name, dumped));
    if (parts === undefined) {
      throw new Unsupported(`the value of ${nameOf(found)}`);
    }
    await this.add(databaseIndex, ["RESTORE", name, "0", parts.first]);
    for (const commands of parts.rest) {
      for (const words of commands) {
        await this.add(databaseIndex, words);
      }
    }
    const expiry = deadlineMs === 0 ? [] : [["PEXPIREAT", key, String(deadlineMs)]];
    await this.add(databaseIndex, ["RENAME", name, key], ...expiry);
  }

  async replaceLibraries(codes: readonly RedisLibraryCode[]): Promise<void> {
    await this.add(0, ["FUNCTION", "FLUSH"]);
    for (const code of codes) {
      await this.add(0, ["FUNCTION", "LOAD", "REPLACE", code ?? ""]);
    }
  }

  /** Resolves when all writes are applied, and the mark is stored. */
  async flush(): Promise<void> {
    await this.send(this.#takeBatch());
    await this.#sent;
  }

  /** Stores it also after a transaction has failed. What has not been sent is dropped. */
  async resetPosition(position: string): Promise<void> {
    this.#sent = this.#sent.catch(() => undefined);
    this.#takeBatch();
    this.mark = { position, sourceMs: 0 };
    await this.flush();
  }

  /** Other clients may write from now on. */
  async release(): Promise<void> {
    await this.#sent.catch(() => undefined);
    const reply = await this.run(["IMPORT", "RELEASE", this.#owner]);
    if (reply instanceof RedisRefusal) {
      throw errorOf(server, reply, "REPLICAOF NO ONE lets its clients write");
    }
  }
}

function encode(transactions: readonly Transaction[]): Uint8Array {
  const commands = transactions
    .flatMap(({ writes }) => writes)
    .map(({ databaseIndex, words }) => {
      const [name = "", ...args] = words;
      return {
        databaseIndex,
        name: (typeof name === "string" ? name : fromUtf8(name)).toLowerCase(),
        args: args.map((word) => (typeof word === "string" ? Buffer.from(word) : word)),
      };
    });
  return RedisTransaction.encode(RedisTransaction.create({ commands }));
}

function failureOf(reason: string): CommandError {
  return reason.startsWith("UNSUPPORTED") || tooMuch.test(reason)
    ? new Unsupported(reason.replace(/^UNSUPPORTED /, ""))
    : new CommandError(exitCodes.error, `${server}: ${reason}`);
}
