// The changes of this turn of the event loop, by key. A client learns which keys its script has
// read when later entries of the log may have been applied, and finds their changes here.

import type { Clock } from "../../../base/index.ts";
import { NameMap } from "../name-map.ts";

export interface Change {
  readonly time: number;
  /** Its place among the events told at that time. */
  readonly at: number;
  /** Undefined when any key may have changed. */
  readonly name: string | undefined;
}

export class RecentChanges {
  /** Clients with scripts under way. Without any, nothing is kept. */
  readonly clients = new Set<object>();
  readonly #clock: Pick<Clock, "soon">;
  #byName = new NameMap<Change[]>();
  #lastTime = 0;
  /** Of the last change that is not kept. */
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

  /** Those from a place on; undefined if they are not known any more. */
  of(names: readonly string[], time: number, at: number): readonly Change[] | undefined {
    return names.length > 0 && time <= this.#forgottenTime
      ? undefined
      : names
          .flatMap((name) => this.#byName.get(name) ?? [])
          .filter((change) => change.time > time || (change.time === time && change.at >= at));
  }
}
