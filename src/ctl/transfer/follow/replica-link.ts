// The connection on which a master of Redis or Valkey sends its data to a replica: a snapshot
// unless the replica can continue, and then its writes.

import { appendFileSync } from "node:fs";
import type { Socket } from "node:net";
import { CommandError, exitCodes, textOf } from "../../command-line/failure.ts";
import {
  bytesOfCommands,
  errorOf,
  RedisConnection,
  type RedisTimeouts,
} from "../redis/redis-connection.ts";
import { RedisRefusal } from "../redis/redis-replies.ts";
import type { RedisUrl } from "../redis/redis-source.ts";

/** A place in a master's stream of writes. */
export interface StreamPlace {
  /** Names the history. It is new after a restart that may have lost data. */
  readonly id: string;
  /** Bytes. */
  readonly offset: number;
}

/** Valkey sends newer types only to replicas that say they know them. */
const valkeyVersion = "9.2.0";
/** A master pings every ten seconds, and gives a replica as long. */
const silenceMsMax = 60_000;
const refusedHint =
  "the user needs +psync +replconf; where the provider allows no replicas, stop the writers and import with --prune";

export class ReplicaLink implements Disposable {
  readonly #socket: Socket;
  readonly #name: string;
  readonly #chunks: AsyncIterator<Buffer>;
  readonly #silence: NodeJS.Timeout;
  #unread: Buffer = Buffer.alloc(0);

  private constructor(socket: Socket, name: string) {
    this.#socket = socket;
    this.#name = name;
    this.#chunks = socket[Symbol.asyncIterator]();
    this.#silence = setTimeout(() => socket.destroy(new Error("it is silent")), silenceMsMax);
    socket.on("close", () => clearTimeout(this.#silence));
  }

  static async open(master: RedisUrl, timeouts: RedisTimeouts): Promise<ReplicaLink> {
    const connection = await RedisConnection.open(master, timeouts);
    // What a master does not know it may refuse.
    await connection.runAll([
      ["REPLCONF", "capa", "eof", "capa", "psync2"],
      ["REPLCONF", "version", valkeyVersion],
    ]);
    return new ReplicaLink(connection.detach(), master.name);
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  /** Where the stream begins. If `isFull`, a snapshot comes before it. */
  async synchronize(from: StreamPlace | undefined): Promise<StreamPlace & { isFull: boolean }> {
    const wanted = from === undefined ? ["?", "-1"] : [from.id, String(from.offset + 1)];
    this.#socket.write(bytesOfCommands([["PSYNC", ...wanted]]));
    const line = await this.#line();
    const [kind, id, offset] = line.split(" ");
    if (kind === "+FULLRESYNC" && id !== undefined) {
      return { id, offset: Number(offset), isFull: true };
    }
    if (kind === "+CONTINUE" && from !== undefined) {
      return { id: id ?? from.id, offset: from.offset, isFull: false };
    }
    throw errorOf(this.#name, new RedisRefusal(line.slice(1)), refusedHint);
  }

  /** It has a length, or ends with a mark if the master streams it without a file. */
  async saveSnapshot(path: string, onBytes: (count: number) => void): Promise<void> {
    const line = await this.#line();
    const [, mark, length] = /^\$(?:EOF:(.{40})|(\d+))$/.exec(line) ?? [];
    if (mark === undefined && length === undefined) {
      throw errorOf(this.#name, new RedisRefusal(line.slice(1)));
    }
    const keptBytes = mark?.length ?? 0;
    let kept: Buffer = Buffer.alloc(0);
    for (let leftBytes = Number(length); ;) {
      const chunk = Buffer.concat([kept, await this.next()]);
      const end =
        mark === undefined ? (leftBytes <= chunk.length ? leftBytes : -1) : chunk.indexOf(mark);
      const taken = chunk.subarray(0, end < 0 ? Math.max(0, chunk.length - keptBytes) : end);
      appendFileSync(path, taken);
      onBytes(taken.length);
      if (end >= 0) {
        this.#unread = chunk.subarray(end + keptBytes);
        return;
      }
      kept = chunk.subarray(taken.length);
      leftBytes -= taken.length;
    }
  }

  /** Rejects with CommandError when the connection is lost. */
  async next(): Promise<Buffer> {
    const unread = this.#unread;
    if (unread.length > 0) {
      this.#unread = Buffer.alloc(0);
      return unread;
    }
    try {
      const next = await this.#chunks.next();
      if (next.done === true) {
        throw new Error("the connection was closed");
      }
      this.#silence.refresh();
      return next.value;
    } catch (error) {
      throw new CommandError(exitCodes.badConnection, `${this.#name}: ${textOf(error)}`);
    }
  }

  /** Empty lines only keep the connection alive. */
  async #line(): Promise<string> {
    for (let text = ""; ;) {
      const chunk = await this.next();
      const end = chunk.indexOf("\n");
      text += chunk.toString("latin1", 0, end < 0 ? chunk.length : end);
      this.#unread = chunk.subarray(end < 0 ? chunk.length : end + 1);
      if (end >= 0 && text.trim() !== "") {
        return text.trim();
      }
    }
  }

  /** The master counts this for WAIT, and ends a link on which it does not come. */
  acknowledge(offset: number): void {
    this.#socket.write(bytesOfCommands([["REPLCONF", "ACK", String(offset)]]));
  }
}
