// The simulator's metrics: gauges can be read synchronously, and the rest is discarded.

import { Counter, MetricsRegistry } from "../../src/base/index.ts";
import type { GaugeFamily } from "../../src/base/index.ts";

class SimGauge extends Counter {
  dec(amount = 1): void {
    this.value -= amount;
  }
}

export class SimMetrics extends MetricsRegistry {
  readonly #gauges = new Map<string, SimGauge>();
  readonly #collectors: (() => void)[] = [];
  /** How many collectors were there before a gauge: the next one sets it. */
  readonly #collectorsBefore = new Map<string, number>();

  /** All labels share one series. */
  override gaugeFamily(name: string): GaugeFamily {
    const gauge = new SimGauge();
    this.#collectorsBefore.set(name, this.#collectors.length);
    this.#gauges.set(name, gauge);
    return { with: () => gauge, remove: () => undefined, clear: () => undefined };
  }

  override onCollect(collect: () => void): void {
    this.#collectors.push(collect);
  }

  read(name: string): number {
    for (const collect of this.#collectors) {
      collect();
    }
    return this.#gauges.get(name)?.value ?? Number.NaN;
  }

  /** Without the other collectors, some of which read the disk and so would cause events. */
  readAlone(name: string): number {
    this.#collectors[this.#collectorsBefore.get(name) ?? 0]?.();
    return this.#gauges.get(name)?.value ?? Number.NaN;
  }
}
