// The places in lines that clients of this member have left. The log is told of them together, in
// the end of the turn.

import type { Clock } from "../../base/index.ts";
import type { RedisPlace } from "../../wire/index.ts";

/** In one entry of the log. */
const placesMax = 2_000;
const bytesMax = 256 * 1024;

export class LeftPlaces {
  readonly #clock: Pick<Clock, "soon">;
  readonly #tell: (places: RedisPlace[]) => void;
  readonly #places: RedisPlace[] = [];

  constructor(clock: Pick<Clock, "soon">, tell: (places: RedisPlace[]) => void) {
    this.#clock = clock;
    this.#tell = tell;
  }

  add(place: RedisPlace): void {
    if (this.#places.push(place) === 1) {
      this.#clock.soon(() => this.#tellAll());
    }
  }

  #tellAll(): void {
    while (this.#places.length > 0) {
      let bytes = 0;
      const end = this.#places.findIndex(({ key }) => (bytes += key.length) > bytesMax);
      const count = end < 0 ? placesMax : Math.min(placesMax, Math.max(1, end));
      this.#tell(this.#places.splice(0, count));
    }
  }
}
