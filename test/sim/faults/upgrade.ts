// Rolling upgrade: some members start on an older version, and none may accept a newer feature
// until the last is upgraded.

import { release02Level, release03Level } from "../../../src/base/index.ts";
import type { Rng } from "../../../src/base/index.ts";
import { demand } from "../violation.ts";
import type { World } from "../world.ts";

const askEveryMs = 700;

export class Upgrade {
  readonly #world: World;
  readonly #rng: Rng;
  #isAsking = true;

  constructor(world: World, rng: Rng) {
    this.#world = world;
    this.#rng = rng;
  }

  /** Asks now and then, if this run has older members at all. */
  begin(): void {
    const { scheduler, options } = this.#world;
    if (options.olderMembers > 0) {
      scheduler.after(askEveryMs, () => {
        if (this.#isAsking) {
          this.#ask();
        }
        this.#check();
        this.begin();
      });
    }
  }

  /** Asks no more, but goes on checking. Each request writes the time to the data store. */
  end(): void {
    this.#isAsking = false;
  }

  #ask(): void {
    const { marks, members } = this.#world;
    const up = members.filter((member) => member.node !== undefined);
    const asked = up[this.#rng.below(Math.max(1, up.length))];
    asked?.process?.run(() => {
      asked.node?.features
        .use(release03Level, () => Promise.resolve())
        .then(
          () => marks.hit("feature used"),
          (error: { readonly code?: string }) => {
            marks.count("feature refused", error.code === "clusterUpgrading" ? 1 : 0);
          },
        );
    });
  }

  #check(): void {
    const { members, ledger } = this.#world;
    const listed = new Set(ledger.membership.members().map(({ id }) => id));
    const older = members.find((member) => member.isOlder && listed.has(member.id));
    const raised = members.find((member) => member.featureLevel > release02Level);
    demand(
      older === undefined || raised === undefined,
      () => `${raised?.name} uses what ${older?.name} does not know`,
    );
  }
}
