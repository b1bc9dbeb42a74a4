// Counts the time that is spent in a queue. Its rate is the mean length of the queue, which shows
// bursts that a gauge would miss between two scrapes.

import type { Clock } from "../environment.ts";
import type { Counter, MetricsRegistry } from "../metrics.ts";

export class WaitMeter {
  readonly #seconds: Counter;
  readonly #clock: Pick<Clock, "monotonicMs">;
  #length = 0;
  #sinceMs = 0;

  constructor(
    registry: MetricsRegistry,
    clock: Pick<Clock, "monotonicMs">,
    name: string,
    help: string,
  ) {
    this.#seconds = registry.counter(name, help);
    this.#clock = clock;
    registry.onCollect(() => this.add(0));
  }

  /** Changes the length of the queue by `count`. */
  add(count: number): void {
    const nowMs = this.#clock.monotonicMs();
    this.#seconds.inc((this.#length * (nowMs - this.#sinceMs)) / 1_000);
    this.#sinceMs = nowMs;
    this.#length += count;
  }
}

/** A wait queue in arrival order, with its time metered. */
export class WaitingSet<T> implements Iterable<T> {
  readonly #waiting = new Set<T>();
  readonly #meter: WaitMeter | undefined;

  constructor(meter: WaitMeter | undefined) {
    this.#meter = meter;
  }

  get size(): number {
    return this.#waiting.size;
  }

  add(waiter: T): void {
    if (!this.#waiting.has(waiter)) {
      this.#waiting.add(waiter);
      this.#meter?.add(1);
    }
  }

  delete(waiter: T): void {
    if (this.#waiting.delete(waiter)) {
      this.#meter?.add(-1);
    }
  }

  [Symbol.iterator](): Iterator<T> {
    return this.#waiting.values();
  }
}
