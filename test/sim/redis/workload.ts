// Redis clients in the run of a cluster.

import { newestFeatureLevel, SeededRng } from "../../../src/base/index.ts";
import type { SimMember } from "../member.ts";
import type { SimOptions } from "../options.ts";
import type { World } from "../world.ts";
import { Activities } from "./activities.ts";
import { Cache } from "./cache.ts";
import type { RedisClient } from "./client.ts";
import { type ClockRates, Deadlines, timedFields, timedKeys } from "./deadlines.ts";
import { Unions } from "./unions.ts";
import { OwnKeys } from "./own-keys.ts";
import { MemberFrontEnds, SimulatedClient } from "./simulated-client.ts";
import { StoreWatch } from "./store-watch.ts";

const clients = 2;
/** Between two actions, each of which may be some requests. */
const thinkMsMin = 100;
/** The numbers of those that run scripts. Each run costs every member more than other commands. */
const scriptClients = [4, 5];
const scriptThinkMsMin = 200;
/** The numbers of those that use streams and unions, and of the one with keys of its own. */
const furtherClients = [6, 7];
const ownerClient = 9;
/** It lets fields of hashes expire. */
const fieldClient = 15;
const cacheClients = [10, 11, 12, 13];

export class RedisWorkload {
  readonly #world: World;
  readonly #clients: readonly RedisClient[];
  readonly #observer: SimulatedClient;
  readonly #activities: Activities;
  readonly #deadlines: Deadlines;
  readonly #store: StoreWatch;
  /** Clients that run scripts. */
  readonly #scripters: readonly RedisClient[];
  readonly #further: readonly SimulatedClient[];
  readonly #owner: SimulatedClient;
  readonly #unions: Unions;
  readonly #fields: Deadlines;
  readonly #fieldClient: RedisClient;
  readonly #cacheClients: readonly SimulatedClient[];
  /** Where there is one, its clients are the only ones. */
  readonly #cache: Cache | undefined;
  #isOver = false;

  constructor(world: World) {
    const { marks, options } = world;
    this.#world = world;
    const frontEnds = new MemberFrontEnds(new SeededRng(options.seed, 21));
    const client = (number: number): SimulatedClient =>
      new SimulatedClient(world, number, new SeededRng(options.seed, 400 + number), frontEnds);
    this.#clients = Array.from({ length: clients }, (_, number) => client(number));
    this.#observer = client(clients + (clients % 2 === 0 ? 1 : 0));
    this.#store = new StoreWatch(world);
    this.#deadlines = new Deadlines(timedKeys, marks, clockRates(options), world.blackoutsMs);
    this.#fields = new Deadlines(timedFields, marks, clockRates(options), world.blackoutsMs);
    this.#activities = new Activities(marks, this.#deadlines);
    this.#scripters = options.scripts ? scriptClients.map(client) : [];
    this.#further = furtherClients.map(client);
    this.#owner = client(ownerClient);
    this.#unions = new Unions(marks);
    this.#fieldClient = client(fieldClient);
    this.#cacheClients = cacheClients.map(client);
    this.#cache = options.cache ? new Cache(world) : undefined;
  }

  begin(): void {
    this.#store.begin();
    const cache = this.#cache;
    if (cache !== undefined) {
      this.#cacheClients.forEach((client) => this.#onceUpgraded(client, () => cache.play(client)));
      return;
    }
    for (const client of this.#clients) {
      this.#guard(this.#live(client, thinkMsMin, () => this.#activities.play(client)));
    }
    for (const client of this.#scripters) {
      this.#guard(this.#live(client, scriptThinkMsMin, () => this.#activities.playScript(client)));
    }
    if (this.#world.options.allCommands) {
      this.#beginFurther();
    }
  }

  #beginFurther(): void {
    for (const client of this.#further) {
      this.#onceUpgraded(client, () =>
        client.rng.below(4) === 0 ? this.#unions.play(client) : this.#activities.playJobs(client),
      );
    }
    const ownKeys = new OwnKeys(this.#world.marks);
    this.#onceUpgraded(this.#owner, () => ownKeys.play(this.#owner));
    this.#onceUpgraded(this.#fieldClient, () => this.#fields.play(this.#fieldClient));
  }

  #onceUpgraded(client: RedisClient, turn: () => Promise<void>): void {
    const { members } = this.#world;
    const isUpgraded = (): boolean =>
      members.every(({ node, featureLevel }) => !node || featureLevel === newestFeatureLevel);
    this.#guard(this.#live(client, thinkMsMin, async () => (isUpgraded() ? turn() : undefined)));
  }

  /** The clients ask for nothing more. */
  end(): void {
    this.#isOver = true;
  }

  /** A quorum is up and connected from now on. */
  healed(): void {
    this.#deadlines.healthySinceMs = this.#world.scheduler.nowMs;
    this.#fields.healthySinceMs = this.#world.scheduler.nowMs;
  }

  #guard(work: Promise<void>): void {
    work.catch((error: unknown) => this.#world.fail(error));
  }

  async #live(client: RedisClient, pauseMsMin: number, turn: () => Promise<void>): Promise<void> {
    const { thinkMs } = this.#world.options;
    while (!this.#isOver) {
      await client.pause(pauseMsMin + client.rng.below(2 * thinkMs));
      if (!this.#isOver) {
        await turn();
      }
    }
  }

  /** After the end: looks at what is left. `healed` are up and connected, and a quorum. */
  async settle(healed: readonly SimMember[]): Promise<void> {
    let isDone = false;
    // Its long reads may take longer than other clients wait.
    this.#observer.relyOn(healed);
    const look = async (): Promise<void> => {
      if (this.#cache === undefined) {
        await this.#activities.settle(this.#observer);
        await this.#unions.settle(this.#observer);
        await this.#fields.settle(this.#observer);
      } else {
        await this.#cache.settle(this.#observer, healed);
      }
      isDone = true;
    };
    this.#guard(look());
    const { scheduler } = this.#world;
    while (!isDone && this.#world.failure === undefined) {
      await this.#world.run(scheduler.nowMs + 200);
    }
    await this.#store.settle(healed);
  }

  check(): void {
    this.#activities.check();
    this.#unions.check();
    this.#cache?.check();
  }
}

function clockRates({ faults }: SimOptions): ClockRates {
  const drift = faults.includes("drift") ? 0.2 : 0;
  return { min: 1 - drift, max: 1 + drift };
}
