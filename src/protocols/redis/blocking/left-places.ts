// The places in lines that clients of this member have left. The log is told of them together, in
// the end of the turn. That is repeated until it succeeds: a place that stays holds up the line.

import { type Clock, type ErrorCode, QuorateError } from "../../../base/index.ts";
import type { RedisPlace } from "../../../wire/index.ts";
import { nameOf } from "../commands/blocking/waiting-lines.ts";
import { errorReplyOf } from "../errors.ts";

/** In one entry of the log. */
const placesMax = 2_000;
const bytesMax = 256 * 1024;
const againMs = 1_000;
/** Repeating cannot help after these. */
const finalCodes = new Set<ErrorCode>(["stopped", "requestTooLarge"]);

type Tell = (places: RedisPlace[]) => Promise<unknown>;

export class LeftPlaces {
  readonly #clock: Pick<Clock, "soon" | "after">;
  readonly #tell: Tell;
  readonly #places: RedisPlace[] = [];
  /** Each once, however often it is left during an outage. */
  readonly #failed = new Map<string, RedisPlace>();

  constructor(clock: Pick<Clock, "soon" | "after">, tell: Tell) {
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
      const places = this.#places.splice(0, count);
      this.#tell(places).catch((error: unknown) => {
        errorReplyOf(error);
        if (!(error instanceof QuorateError && finalCodes.has(error.code))) {
          this.#tellLater(places);
        }
      });
    }
  }

  #tellLater(places: readonly RedisPlace[]): void {
    if (this.#failed.size === 0) {
      this.#clock.after(againMs, () => {
        this.#failed.forEach((place) => this.add(place));
        this.#failed.clear();
      });
    }
    places.forEach((place) => this.#failed.set(`${place.ticket} ${nameOf(place)}`, place));
  }
}
