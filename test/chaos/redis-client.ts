// Runs the simulator's Redis client operations over real connections. It sends nothing twice: what
// was not answered may or may not have changes.

import type { Rng } from "../../src/base/index.ts";
import type { Plain } from "../protocols/redis/support/command-world.ts";
import { Resp3Client } from "../protocols/redis/support/resp3-client.ts";
import { type Asked, Call, type ExpectedErrors, type RedisClient } from "../sim/redis/client.ts";
import { Violation } from "../sim/violation.ts";
import { sleep } from "./workload.ts";

/** For an answer, beyond the time that the command itself may wait. */
const patienceMs = 5_000;
/** What a member says while it cannot tell how a command has ended. */
const unknownOutcome =
  /^(CLUSTERDOWN|UNBLOCKED|ERR (request timed out|leader changed|server stopped|unhealthy))/;
const unsupportedYet = /being upgraded/;

export type Words = readonly string[];

/** No value that is written here looks like one. */
export function isError(reply: unknown): boolean {
  return typeof reply === "string" && /^[A-Z]+ /.test(reply);
}

interface Request {
  readonly databaseIndex: number;
  readonly commands: readonly Words[];
  /** Commands for different purposes have connections of their own. */
  readonly purpose: "ask" | "wait";
  readonly errors?: ExpectedErrors | undefined;
  readonly waitMs?: number;
  /** The connection that watches keys for it. */
  readonly connection?: Resp3Client | undefined;
  /** What of the replies is for the caller; all of them unless told. */
  readonly take?: (replies: readonly Plain[]) => readonly Plain[] | undefined;
}

export class ConnectedClient implements RedisClient {
  readonly rng: Rng;
  /** It asks any of them. */
  readonly #ports: readonly number[];
  readonly #onViolation: (violation: Violation) => void;
  readonly #connections = new Map<string, Promise<Resp3Client>>();
  #watching: Resp3Client | undefined;
  #isClosed = false;
  answered = 0;

  /** `onViolation` hears of answers that are wrong, whoever waits for them. */
  constructor(rng: Rng, ports: readonly number[], onViolation: (violation: Violation) => void) {
    this.rng = rng;
    this.#ports = ports;
    this.#onViolation = onViolation;
  }

  get nowMs(): number {
    return performance.now();
  }

  pause(forMs: number): Promise<void> {
    return sleep(forMs);
  }

  run(databaseIndex: number, ...lines: readonly string[]): Asked {
    const commands = lines.map((line) => line.split(" "));
    return this.#ask({ databaseIndex, commands, purpose: "ask" });
  }

  send(
    databaseIndex: number,
    words: readonly [string, ...string[]],
    errors?: ExpectedErrors,
  ): Asked {
    return this.#ask({ databaseIndex, commands: [words], purpose: "ask", errors });
  }

  wait(databaseIndex: number, line: string): Asked {
    const words = line.split(" ");
    return this.#ask({
      ...{ databaseIndex, commands: [words], purpose: "wait" },
      waitMs: Number(words.at(-1)) * 1000,
      take: ([reply]) => [Array.isArray(reply) ? (reply[1] as Plain) : null],
    });
  }

  transact(databaseIndex: number, lines: readonly string[], watched?: Resp3Client): Asked {
    const commands = [["MULTI"], ...lines.map((line) => line.split(" ")), ["EXEC"]];
    return this.#ask({
      ...{ databaseIndex, commands, purpose: "ask", connection: watched },
      take: (replies) => (replies.at(-1) as readonly Plain[] | null) ?? undefined,
    });
  }

  transactEach(databaseIndex: number, ...transactions: readonly (readonly string[])[]): Asked {
    const lines = transactions.flatMap((each) => ["MULTI", ...each, "EXEC"]);
    return this.#ask({
      ...{ databaseIndex, commands: lines.map((line) => line.split(" ")), purpose: "ask" },
      take: (replies) => replies.flatMap((reply) => (Array.isArray(reply) ? reply : [])),
    });
  }

  async watch(databaseIndex: number, keys: readonly string[]): Promise<Resp3Client | undefined> {
    this.#watching?.close();
    const connection = await this.#connect(this.#anyPort(), databaseIndex);
    this.#watching = connection;
    const reply = await within(patienceMs, connection, connection.send(["WATCH", ...keys]));
    return reply === "OK" ? connection : undefined;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#watching?.close();
    for (const connection of this.#connections.values()) {
      (await connection).close();
    }
  }

  #anyPort(): number {
    return this.#ports[this.rng.below(this.#ports.length)] as number;
  }

  #ask(request: Request): Asked {
    const call = new Call(this.nowMs);
    return { call, done: this.#settle(call, request, this.#anyPort()) };
  }

  async #settle(call: Call, request: Request, port: number): Promise<void> {
    const { databaseIndex, purpose, commands, waitMs = 0 } = request;
    const connection =
      request.connection ?? (await this.#connection(`${purpose} ${databaseIndex}`, port));
    if (connection.isClosed) {
      call.isRefused = true;
      return;
    }
    let replies: Promise<Plain[]> | undefined;
    connection.cork(() => {
      replies = Promise.all(commands.map((words) => connection.send(words) as Promise<Plain>));
    });
    const settled = await within(patienceMs + waitMs, connection, replies as Promise<Plain[]>);
    if (settled !== undefined) {
      this.#answered(call, settled, request);
    }
  }

  #answered(call: Call, replies: readonly Plain[], { errors, commands, take }: Request): void {
    const error = replies.find(isError);
    const text = String(error);
    if (error !== undefined && unknownOutcome.test(text)) {
      return;
    }
    call.returnMs = this.nowMs;
    call.isMissed = error !== undefined && errors?.missed?.test(text) === true;
    call.isRefused = call.isMissed || (error !== undefined && unsupportedYet.test(text));
    if (call.isRefused) {
      return;
    }
    if (error !== undefined && errors?.expected?.test(text) !== true) {
      const asked = commands.join("; ").slice(0, 100);
      this.#onViolation(new Violation(`${asked} was answered ${text}`));
    }
    call.replies = take === undefined ? replies : take(replies);
    this.answered++;
  }

  /** The one for this use, made anew where it was closed. */
  async #connection(use: string, port: number): Promise<Resp3Client> {
    const key = `${port} ${use}`;
    const known = await this.#connections.get(key);
    if (known !== undefined && !known.isClosed) {
      return known;
    }
    const made = this.#connect(port, Number(use.split(" ")[1]));
    this.#connections.set(key, made);
    return made;
  }

  async #connect(port: number, databaseIndex: number): Promise<Resp3Client> {
    const connection = await Resp3Client.connect(port);
    await within(patienceMs, connection, connection.send(`SELECT ${databaseIndex}`));
    if (this.#isClosed) {
      connection.close();
    }
    return connection;
  }
}

/** Undefined when the connection has closed before, or was closed since the time was over. */
async function within<T>(
  waitMs: number,
  connection: Resp3Client,
  answer: Promise<T>,
): Promise<T | undefined> {
  const timer = setTimeout(() => connection.close(), waitMs);
  try {
    return await Promise.race([answer, connection.closed.then(() => undefined)]);
  } finally {
    clearTimeout(timer);
  }
}
