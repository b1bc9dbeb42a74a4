// DynamoDB clients in the run of a cluster.

import { release03Level, SeededRng } from "../../../src/base/index.ts";
import type { SimMember } from "../member.ts";
import type { SimOptions } from "../options.ts";
import { StoreWatch } from "../redis/store-watch.ts";
import { demand } from "../violation.ts";
import type { World } from "../world.ts";
import { Bank } from "./bank.ts";
import { DynamoDbClient } from "./client.ts";
import { Goods } from "./goods.ts";
import { StreamReader } from "./stream-reader.ts";
import { Tables } from "./tables.ts";

const writerCount = 3;
/** Between two actions, each of which may be some requests. */
const thinkMsMin = 300;

/** Only where it fits into memory: with a tiny cache it would take most of a batch's time. */
function hasLargeTable({ seed, memoryBudgetBytes }: SimOptions): boolean {
  return memoryBudgetBytes > 1024 * 1024 && new SeededRng(seed, 71).below(3) === 0;
}

export class DynamoDbWorkload {
  readonly #world: World;
  readonly #tables: Tables;
  readonly #bank: Bank;
  readonly #goods: Goods;
  readonly #stream = new StreamReader();
  /** Undefined where Redis clients have one, which sees the tables too. */
  readonly #store: StoreWatch | undefined;
  readonly #lives: Promise<void>[] = [];
  #clientCount = 0;
  #isOver = false;

  constructor(world: World) {
    this.#world = world;
    this.#tables = new Tables(world.marks);
    this.#bank = new Bank(world.marks);
    this.#goods = new Goods(world.marks, hasLargeTable(world.options));
    this.#store = world.options.redis ? undefined : new StoreWatch(world);
  }

  begin(): void {
    const tables = this.#tables;
    this.#store?.begin();
    this.#live(thinkMsMin, (client) => tables.play(client));
    for (let writer = 0; writer < writerCount; writer++) {
      this.#live(thinkMsMin, async (client) => {
        if (tables.areActive) {
          await (client.rng.below(2) === 0 ? this.#bank : this.#goods).play(client);
        }
      });
    }
    this.#live(5 * thinkMsMin, async (client) => {
      if (tables.areActive) {
        await this.#stream.read(client, tables.streamArn!);
      }
    });
  }

  /** The clients begin nothing more. */
  end(): void {
    this.#isOver = true;
  }

  #newClient(): DynamoDbClient {
    return new DynamoDbClient(this.#world, this.#clientCount++);
  }

  #live(pauseMsMin: number, turn: (client: DynamoDbClient) => Promise<void>): void {
    const client = this.#newClient();
    const live = async (): Promise<void> => {
      while (!this.#isOver) {
        await client.pause(pauseMsMin + client.rng.below(2 * this.#world.options.thinkMs));
        if (!this.#isOver) {
          await turn(client);
        }
      }
    };
    this.#lives.push(live().catch((error: unknown) => this.#world.fail(error)));
  }

  /** After the end: looks at what is left. `healed` are up and connected, and a quorum. */
  async settle(healed: readonly SimMember[]): Promise<void> {
    const world = this.#world;
    let isDone = false;
    this.#look(healed.filter(({ isRemoved }) => !isRemoved)).then(
      () => (isDone = true),
      (error: unknown) => world.fail(error),
    );
    while (!isDone && world.failure === undefined) {
      await world.run(world.scheduler.nowMs + 200);
    }
    await this.#store?.settle(healed);
  }

  async #look(healed: readonly SimMember[]): Promise<void> {
    await Promise.all(this.#lives);
    if (healed.every(({ featureLevel }) => featureLevel < release03Level)) {
      // A member of the previous release has stayed to the end, so every call was refused.
      demand(!this.#tables.areActive, "there are tables below their feature level");
      this.#world.marks.hit("dynamodb never available");
      return;
    }
    const client = this.#newClient();
    client.relyOn(healed);
    await this.#tables.settle(client);
    await this.#bank.settle(client);
    const goods = await this.#goods.settledItems(client);
    await this.#goods.checkIndexes(client, goods);
    await client.until("the end of the stream", () =>
      this.#stream.read(client, this.#tables.streamArn!),
    );
    this.#goods.checkStream(this.#stream.records, goods);
  }
}
