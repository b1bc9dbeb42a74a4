// A redis-server, and quoratectl as its follower.

import { Redis } from "ioredis";
import { expect, onTestFinished } from "vitest";
import { RedisServer } from "../../protocols/redis/compare/redis-server.ts";
import { control, type Outcome, RunningControl } from "../../support/control.ts";

export function startRedis(...flags: readonly string[]): Promise<RedisServer> {
  const usual = "--repl-diskless-sync-delay 0 --repl-backlog-size 64mb";
  return RedisServer.start(...usual.split(" "), ...flags);
}

export function clientOf(port: number): Redis {
  const redis = new Redis(port, "127.0.0.1");
  // It connects again by itself.
  redis.on("error", () => undefined);
  onTestFinished(() => redis.disconnect());
  return redis;
}

export async function runLines(redis: Redis, ...lines: readonly string[]): Promise<void> {
  for (const [name = "", ...args] of lines.map((line) => line.split(" "))) {
    await redis.call(name, ...args);
  }
}

export class Migration {
  readonly #head: readonly string[];
  readonly #source: string;

  constructor(source: string, endpoints: readonly string[]) {
    this.#head = [`--endpoints=${endpoints.join()}`, "import", "--redis"];
    this.#source = source;
  }

  start(...flags: readonly string[]): RunningControl {
    const running = new RunningControl([
      ...this.#head,
      "--follow",
      `redis://${this.#source}`,
      ...flags,
    ]);
    onTestFinished(() => running[Symbol.dispose]());
    return running;
  }

  /** Resolves once it follows the writes. */
  async follow(...flags: readonly string[]): Promise<RunningControl> {
    const running = this.start(...flags);
    const printed = (): string => running.out + running.err;
    await expect.poll(printed, { timeout: 60_000 }).toContain("following the writes");
    return running;
  }

  /** Stops it, and compares the cluster with `reference`. */
  async finish(running: RunningControl, reference = this.#source): Promise<Outcome> {
    running.kill("SIGINT");
    const outcome = await running.end();
    expect(outcome).toMatchObject({ exit: 0, out: expect.stringContaining("all up to the stop") });
    expect(await control([...this.#head, "--verify", `redis://${reference}`])).toEqual({
      exit: 0,
      out: expect.stringMatching(/^[1-9]\d* keys compared, no difference\n$/),
      err: "",
    });
    return outcome;
  }
}
