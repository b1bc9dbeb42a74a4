// The changes of this tick of the event loop, by key. The keys that a script has read become known
// only when later entries of the log may have been applied, and their changes are found here.

import type { Clock } from "../../../base/index.ts";
import { NameMap } from "../name-map.ts";

export interface Change {
  readonly time: number;
  /** Its index among the events of that time. */
  readonly at: number;
  /** Undefined when any key may have changed. */
  readonly name: string | undefined;
}

export class RecentChanges {
  /** Clients with pending scripts. Without any, nothing is kept. */
  readonly clients = new Set<object>();
  readonly #clock: Pick<Clock, "soon">;
  #byName = new NameMap<Change[]>();
  #lastTime = 0;
  /** The time of the last change that is not kept. */
  #forgottenTime = 0;

  constructor(clock: Pick<Clock, "soon">) {
    this.#clock = clock;
  }

  add(name: string, change: Change): void {
    this.#lastTime = change.time;
    if (this.clients.size === 0) {
      this.#forgottenTime = change.time;
      return;
    }
    if (this.#byName.size === 0) {
      this.#clock.soon(() => {
        this.#byName = new NameMap();
        this.#forgottenTime = this.#lastTime;
      });
    }
    const changes = this.#byName.get(name) ?? [];
    changes.push(change);
    this.#byName.set(name, changes);
  }

  /** The changes from a position on; undefined if they are no longer known. */
  of(names: readonly string[], time: number, at: number): readonly Change[] | undefined {
    return names.length > 0 && time <= this.#forgottenTime
      ? undefined
      : names
          .flatMap((name) => this.#byName.get(name) ?? [])
          .filter((change) => change.time > time || (change.time === time && change.at >= at));
  }
}
