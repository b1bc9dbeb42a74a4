// Clients that run scripts. Most scripts use the data of the other clients, by the same rules.

import type { Marks } from "../marks.ts";
import type { Accounts } from "./accounts.ts";
import type { RedisClient } from "./client.ts";
import type { Counters } from "./counters.ts";
import { FunctionLibrary } from "./function-library.ts";
import { KnownScripts } from "./known-scripts.ts";
import type { Queues } from "./queues.ts";
import { ScriptClient } from "./script-client.ts";
import type { Strings } from "./strings.ts";
import { Texts } from "./texts.ts";

export interface ScriptedData {
  readonly counters: Counters;
  readonly strings: Strings;
  readonly queues: Queues;
  readonly accounts: Accounts;
}

/** The client actions, with their weights in percent. */
type Part = readonly [number, { playScript(scripts: ScriptClient): Promise<void> }];

export class Scripting {
  readonly #scripts = new KnownScripts();
  readonly #library = new FunctionLibrary();
  readonly #parts: readonly Part[];

  constructor({ counters, strings, queues, accounts }: ScriptedData) {
    this.#parts = [
      [25, counters],
      [25, strings],
      [15, queues],
      [15, accounts],
      [12, new Texts(counters)],
      [8, { playScript: ({ client }) => this.#maintain(client) }],
    ];
  }

  play(client: RedisClient): Promise<void> {
    let chance = client.rng.below(100);
    const [, part] = this.#parts.find(([share]) => (chance -= share) < 0) as Part;
    return part.playScript(new ScriptClient(client, this.#scripts, this.#library));
  }

  async #maintain(client: RedisClient): Promise<void> {
    const chance = client.rng.below(8);
    if (chance === 0) {
      await this.#scripts.flush(client);
    } else if (chance === 1) {
      await this.#library.flush(client);
    } else if (chance < 4) {
      await this.#library.load(client);
    } else {
      await this.#library.look(client);
    }
  }

  check(marks: Marks): void {
    this.#scripts.check(marks);
    this.#library.check(marks);
  }
}
