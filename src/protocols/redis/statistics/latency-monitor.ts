// LATENCY: when commands took longer than `latency-monitor-threshold`, second by second.

/** Kept for each event. */
const samplesMax = 160;

export interface LatencySample {
  readonly seconds: number;
  readonly elapsedMs: number;
}

export class LatencyEvent {
  /** The oldest first. */
  readonly samples: LatencySample[] = [];
  /** Since it was reset. */
  maxMs = 0;

  add(sample: LatencySample): void {
    this.maxMs = Math.max(this.maxMs, sample.elapsedMs);
    const last = this.samples.at(-1);
    if (last?.seconds === sample.seconds) {
      if (last.elapsedMs >= sample.elapsedMs) {
        return;
      }
      this.samples.pop();
    }
    this.samples.push(sample);
    if (this.samples.length > samplesMax) {
      this.samples.shift();
    }
  }
}

export class LatencyMonitor {
  /** 0 for never. */
  thresholdMs = 0;
  readonly events = new Map<string, LatencyEvent>();

  wants(elapsedMs: number): boolean {
    return this.thresholdMs > 0 && elapsedMs >= this.thresholdMs;
  }

  add(name: string, elapsedMs: number, seconds: number): void {
    const event = this.events.getOrInsertComputed(name, () => new LatencyEvent());
    event.add({ seconds, elapsedMs: Math.round(elapsedMs) });
  }

  /** Returns how many events had samples. All when none are named. */
  reset(names: readonly string[]): number {
    const chosen = names.length === 0 ? [...this.events.keys()] : names;
    return chosen.filter((name) => this.events.delete(name)).length;
  }
}
