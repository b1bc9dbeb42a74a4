// Redis clients of the cluster. They do what those of the simulator do, and the same must hold of
// it; members must also hold the same data.

import type { Rng } from "../../src/base/index.ts";
import { Marks } from "../sim/marks.ts";
import { Activities } from "../sim/redis/activities.ts";
import type { ChaosMember } from "./cluster.ts";
import { ConnectedClient } from "./redis-client.ts";
import { compareData } from "./redis-data.ts";

const thinkMs = 30;
/** The percentages of a client's actions that run scripts and that use streams. */
const scriptPercent = 25;
const streamPercent = 10;

export class RedisLoad {
  readonly #clients: readonly ConnectedClient[];
  readonly #activities = new Activities(new Marks());
  readonly #done: Promise<unknown>;
  #isOver = false;

  /** One client for each member, and one that asks any of them. */
  constructor(
    members: readonly ChaosMember[],
    rngOf: (number: number) => Rng,
    onViolation: (error: unknown) => void,
  ) {
    const ports = members.map(portOf);
    this.#clients = [...ports.map((port) => [port]), ports].map(
      (asked, number) => new ConnectedClient(rngOf(number), asked, onViolation),
    );
    this.#done = Promise.all(this.#clients.map((client) => this.#live(client).catch(onViolation)));
  }

  get answered(): number {
    return this.#clients.reduce((sum, client) => sum + client.answered, 0);
  }

  async #live(client: ConnectedClient): Promise<void> {
    while (!this.#isOver) {
      await client.pause(client.rng.below(2 * thinkMs));
      const chance = client.rng.below(100);
      if (chance < scriptPercent) {
        await this.#activities.playScript(client);
      } else if (chance < scriptPercent + streamPercent) {
        await this.#activities.playJobs(client);
      } else {
        await this.#activities.play(client);
      }
    }
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#done;
    await Promise.all(this.#clients.map((client) => client.close()));
  }

  /** After the end, with all members up. Throws Violation. */
  async judge(members: readonly ChaosMember[], rng: Rng): Promise<void> {
    const [first, ...others] = members.map(portOf) as [number, ...number[]];
    const violations: unknown[] = [];
    const observer = new ConnectedClient(rng, [first, ...others], (each) => violations.push(each));
    await this.#activities.settle(observer);
    await observer.close();
    if (violations.length > 0) {
      throw violations[0];
    }
    this.#activities.check();
    for (const other of others) {
      await compareData(first, other);
    }
  }
}

export function portOf({ process }: ChaosMember): number {
  return process.options.clientPort;
}
