// Delivers messages to subscribers in log order, in time slices. Usually that is done at once. But
// one entry may have a hundred thousand messages, each for thousands of patterns: a long delivery
// continues in later ticks of the event loop, and the following ones wait behind it.

import { type Clock, Fifo, type Steps } from "../../../base/index.ts";
import { budgets, ByteBudget } from "../../../net/listener/index.ts";

/** For each tick of the event loop. */
const sliceMs = 50;
/** The end of a tick is awaited only once this much is spent: most ticks spend far less. */
const unwatchedMs = 5;

interface Delivery {
  readonly steps: Pick<Steps<void>, "next">;
  readonly sizeBytes: number;
  /** Made when somebody waits for its end. */
  end?: PromiseWithResolvers<void>;
}

export interface DeliveryHooks {
  /** After each time slice. */
  end(): void;
  /** A step has thrown, and the rest of its delivery is lost. */
  onFault(error: unknown): void;
}

export class DeliveryQueue {
  readonly #clock: Pick<Clock, "monotonicMs" | "soon">;
  readonly #hooks: DeliveryHooks;
  readonly #waiting = new Fifo<Delivery>();
  #last: Delivery | undefined;
  /** When it is full the member delivers without a pause: no message may be left out. */
  readonly #budget = new ByteBudget(budgets.pendingMessages);
  #spentMs = 0;
  #isScheduled = false;

  constructor(clock: Pick<Clock, "monotonicMs" | "soon">, hooks: DeliveryHooks) {
    this.#clock = clock;
    this.#hooks = hooks;
  }

  /** `sizeBytes` is what stays in memory until its last step. */
  add(steps: Delivery["steps"], sizeBytes: number): void {
    this.#last = { steps, sizeBytes };
    this.#waiting.push(this.#last);
    this.#budget.add(sizeBytes);
    this.#run();
  }

  /**
   * Runs other work on the subscriptions behind the waiting deliveries, in the same time slices.
   */
  enqueue<T>(work: () => T): Promise<T> {
    const { promise, resolve } = Promise.withResolvers<T>();
    this.add({ next: () => ({ done: true, value: resolve(work()) }) }, 0);
    return promise;
  }

  /** Resolves when all that was added so far is delivered; undefined if it is. */
  delivered(): Promise<void> | undefined {
    return this.#last && (this.#last.end ??= Promise.withResolvers()).promise;
  }

  #run(): void {
    const sinceMs = this.#clock.monotonicMs() - this.#spentMs;
    while (this.#waiting.length > 0 && (this.#spentMs < sliceMs || this.#isFull)) {
      this.#step(this.#waiting.peek() as Delivery);
      this.#spentMs = this.#clock.monotonicMs() - sinceMs;
    }
    this.#hooks.end();
    this.#spentMs = this.#clock.monotonicMs() - sinceMs;
    if (this.#spentMs >= unwatchedMs && !this.#isScheduled) {
      this.#isScheduled = true;
      this.#clock.soon(this.#resume);
    }
  }

  /** One delivery is in memory anyway, however large. */
  get #isFull(): boolean {
    return this.#budget.isFull && this.#waiting.length > 1;
  }

  readonly #resume = (): void => {
    this.#isScheduled = false;
    this.#spentMs = 0;
    if (this.#waiting.length > 0) {
      this.#run();
    }
  };

  #step(delivery: Delivery): void {
    try {
      if (delivery.steps.next().done !== true) {
        return;
      }
    } catch (error) {
      this.#hooks.onFault(error);
    }
    this.#waiting.shift();
    this.#budget.add(-delivery.sizeBytes);
    this.#last = this.#waiting.length === 0 ? undefined : this.#last;
    delivery.end?.resolve();
  }
}
