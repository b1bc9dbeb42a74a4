// A connection to a Redis server, or to the client port of a cluster as a Redis client.

import { EventEmitter, on, once } from "node:events";
import type { Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { type Address, addressOf, socketTo } from "../../address.ts";
import { CommandError, exitCodes, textOf } from "../../command-line/failure.ts";
import type { Connection } from "../../connection.ts";
import { RedisRefusal, type RedisReply, ReplyReader } from "./redis-replies.ts";
import { fromUtf8 } from "../../../base/index.ts";

export interface RedisAddress extends Address {
  /** For messages: without a password. */
  readonly name: string;
  readonly username?: string;
  readonly password?: string;
}

export interface RedisTimeouts {
  readonly dialMs: number;
  /** How long a server may be silent while a reply is pending. */
  readonly answerMs: number;
}

/** Strings are ASCII. */
export type Words = readonly (string | Uint8Array)[];

interface Waiting {
  readonly resolve: (reply: RedisReply) => void;
  readonly reject: (error: Error) => void;
}

const keepAliveMs = 1_000;

export class RedisConnection implements Disposable {
  readonly #socket: Socket;
  readonly #address: RedisAddress;
  readonly #replies = new ReplyReader();
  readonly #waiting: Waiting[] = [];
  readonly #pings: NodeJS.Timeout;
  #failure: Error | undefined;
  #onMessage: ((message: RedisReply) => void) | undefined;

  private constructor(socket: Socket, address: RedisAddress, timeouts: RedisTimeouts) {
    this.#socket = socket;
    this.#address = address;
    socket.on("data", (chunk: Buffer) => this.#take(chunk));
    socket.on("error", (error) => this.#fail(textOf(error)));
    socket.on("close", () => this.#fail("the connection was closed"));
    socket.setTimeout(timeouts.answerMs).on("timeout", () => void this.#endIfSilent());
    this.#pings = setInterval(() => this.#keepAlive(), keepAliveMs).unref();
    socket.on("close", () => clearInterval(this.#pings));
  }

  /** Connects and logs in. Fails with CommandError. */
  static async open(address: RedisAddress, timeouts: RedisTimeouts): Promise<RedisConnection> {
    let socket: Socket | undefined;
    try {
      socket = socketTo(address);
      const signal = AbortSignal.timeout(timeouts.dialMs);
      await once(socket, address.tls === undefined ? "connect" : "secureConnect", { signal });
    } catch (error) {
      socket?.on("error", () => undefined).destroy();
      const text = textOf(error);
      throw new CommandError(exitCodes.badConnection, `${address.name}: ${text}`, undefined, {
        cause: error,
      });
    }
    socket.setNoDelay(true);
    const connection = new RedisConnection(socket, address, timeouts);
    const { username = "", password = "" } = address;
    if (username !== "" || password !== "") {
      const reply = await connection.run([
        "AUTH",
        ...(username === "" ? [] : [Buffer.from(username)]),
        Buffer.from(password),
      ]);
      if (reply instanceof RedisRefusal) {
        connection[Symbol.dispose]();
        throw new CommandError(exitCodes.badConnection, `${address.name}: ${reply.text}`);
      }
    }
    return connection;
  }

  /** Rejects with CommandError when the connection is lost. */
  async run(words: Words): Promise<RedisReply> {
    const [reply = null] = await this.runAll([words]);
    return reply;
  }

  /** Pipelines the commands; the replies are in the same order. */
  runAll(commands: readonly Words[]): Promise<RedisReply[]> {
    if (this.#failure !== undefined) {
      return Promise.reject(this.#failure);
    }
    const replies = commands.map(
      () => new Promise<RedisReply>((resolve, reject) => this.#waiting.push({ resolve, reject })),
    );
    this.#socket.write(bytesOfCommands(commands));
    return Promise.all(replies);
  }

  /** For a connection that is about to subscribe: the contents of its messages, until it fails. */
  messages(): AsyncIterable<[RedisReply]> {
    const events = new EventEmitter();
    this.#onMessage = (message) => events.emit("message", message);
    const messages = on(events, "message");
    this.#socket.on(
      "close",
      () => events.listenerCount("error") > 0 && events.emit("error", this.#failure),
    );
    return messages as AsyncIterable<[RedisReply]>;
  }

  /** For a caller that reads the socket by itself from now on. No reply may be pending. */
  detach(): Socket {
    clearInterval(this.#pings);
    return this.#socket.removeAllListeners("data").pause();
  }

  /** Stops waiting for pending replies. Only for read-only use. */
  interrupt(): void {
    this.#failure ??= new CommandError(exitCodes.interrupted, "interrupted");
    this.#socket.destroy();
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  /** Servers and proxies close idle connections, and reading a large file takes minutes. */
  #keepAlive(): void {
    if (this.#waiting.length === 0) {
      // The next command reports a failure.
      this.run(["PING"]).catch(() => undefined);
    }
  }

  async #endIfSilent(): Promise<void> {
    const { bytesRead } = this.#socket;
    const [oldest] = this.#waiting;
    // After a process pause the reply may only be unread.
    await nextTurn();
    if (oldest !== undefined && this.#socket.bytesRead === bytesRead) {
      this.#fail("no answer in time", "--command-timeout lets it wait longer");
    }
  }

  #take(chunk: Buffer): void {
    try {
      for (const reply of this.#replies.push(chunk)) {
        const [kind, , message = null] = Array.isArray(reply) ? reply : [];
        if (
          this.#onMessage !== undefined &&
          kind instanceof Uint8Array &&
          fromUtf8(kind) === "message"
        ) {
          this.#onMessage(message);
        } else {
          this.#waiting.shift()?.resolve(reply);
        }
      }
    } catch (error) {
      this.#fail(textOf(error));
    }
  }

  #fail(text: string, hint?: string): void {
    const message = `${this.#address.name}: ${text}`;
    this.#failure ??= new CommandError(exitCodes.badConnection, message, hint);
    this.#socket.destroy();
    for (const { reject } of this.#waiting.splice(0)) {
      reject(this.#failure);
    }
  }
}

export function bytesOfCommands(commands: readonly Words[]): Uint8Array {
  const bytes = Buffer.allocUnsafe(commands.reduce((sum, words) => sum + requestBytesOf(words), 0));
  let at = 0;
  const writeText = (text: string): void => {
    for (let index = 0; index < text.length; index++) {
      bytes[at++] = text.charCodeAt(index);
    }
  };
  for (const words of commands) {
    writeText(`*${words.length}\r\n`);
    for (const word of words) {
      writeText(`$${word.length}\r\n`);
      if (typeof word === "string") {
        writeText(word);
      } else {
        bytes.set(word, at);
        at += word.length;
      }
      writeText("\r\n");
    }
  }
  return bytes;
}

/** In RESP. */
export function requestBytesOf(words: Words): number {
  let sizeBytes = String(words.length).length + 3;
  for (const { length } of words) {
    sizeBytes += String(length).length + length + 5;
  }
  return sizeBytes;
}

/** Whether trying again may help. A login that was refused would be refused again. */
export function isOutage(error: unknown): error is CommandError {
  return (
    error instanceof CommandError &&
    error.exitCode === exitCodes.badConnection &&
    !error.message.includes("WRONGPASS")
  );
}

/** An error reply as an error. One that passes by itself counts as an outage. */
export function errorOf(server: string, { text }: RedisRefusal, hint?: string): CommandError {
  const passes = /^(?:TRYAGAIN|CLUSTERDOWN|LOADING|BUSY|MASTERDOWN|NOMASTERLINK) /.test(text);
  const exitCode = passes ? exitCodes.badConnection : exitCodes.error;
  return new CommandError(exitCode, `${server}: ${text}`, passes ? undefined : hint);
}

/**
 * To the first endpoint that answers, as a Redis client. `turn` rotates the endpoints. Fails with
 * CommandError.
 */
export async function connectToCluster(connection: Connection, turn = 0): Promise<RedisConnection> {
  if (connection.token !== undefined) {
    throw new CommandError(
      exitCodes.badArguments,
      "--auth-jwt-token cannot be used with --redis",
      "give --user and --password",
    );
  }
  const timeouts = timeoutsOf(connection);
  let failure: unknown;
  const { endpoints } = connection;
  const first = turn % endpoints.length;
  for (const endpoint of [...endpoints.slice(first), ...endpoints.slice(0, first)]) {
    try {
      const address = {
        name: endpoint,
        ...addressOf(endpoint, connection.tls),
        ...connection.auth,
      };
      return await RedisConnection.open(address, timeouts);
    } catch (error) {
      failure ??= error;
    }
  }
  throw failure;
}

/** A server may be busy for some seconds, as while its leader changes. */
const answerMsMin = 30_000;

export function timeoutsOf({ dialTimeoutMs, callTimeoutMs }: Connection): RedisTimeouts {
  return { dialMs: dialTimeoutMs || 2_000, answerMs: Math.max(answerMsMin, callTimeoutMs ?? 0) };
}
