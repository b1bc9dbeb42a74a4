// The time series of this member's last hour, from the samples that it records.

import type { Hour as HourReply } from "../../data/replies.ts";
import { millisecondsText, percentText, rateText, sizeText } from "../format.ts";
import type { Gateway } from "../gateway.ts";

export interface Series {
  readonly title: string;
  readonly format: (value: number) => string;
  readonly points: readonly Point[];
}

export interface Point {
  readonly atMs: number;
  readonly value: number | undefined;
}

const keptMs = 3_600_000;
/** Chart windows; the smallest that covers the member's uptime is used. */
const windowsMinutes = [5, 15, 60] as const;

const perSecond = (value: number): string => `${rateText(value)}/s`;
const seconds = (value: number): string => millisecondsText(value * 1_000);

/** In the order of the page. Redis and Memcached series appear only when they have traffic. */
const shown = [
  { name: "puts", title: "Puts", format: perSecond },
  { name: "transactions", title: "Transactions", format: perSecond },
  { name: "ranges", title: "Ranges", format: perSecond },
  { name: "redis", title: "Redis commands", format: perSecond, isOptional: true },
  { name: "memcached", title: "Memcached commands", format: perSecond, isOptional: true },
  { name: "requestSeconds", title: "Requests, p99", format: seconds },
  { name: "redisSeconds", title: "Redis commands, p99", format: seconds, isOptional: true },
  { name: "logSeconds", title: "Log writes, p99", format: seconds },
  { name: "diskBytes", title: "Store on disk", format: sizeText },
  { name: "memoryBytes", title: "Memory", format: sizeText },
  { name: "cpu", title: "CPU", format: percentText },
] as const;

export class Hour {
  readonly #gateway: Gateway;
  #names: readonly string[] = [];
  #samples: HourReply["samples"] = [];

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /** Fetches the new samples. */
  async refresh(): Promise<void> {
    const lastMs = this.#samples.at(-1)?.[0] ?? 0;
    const { names, samples } = await this.#gateway.ask<HourReply>("hour", { after: lastMs });
    this.#names = names;
    const endMs = samples.at(-1)?.[0] ?? lastMs;
    this.#samples = [...this.#samples, ...samples].filter(([atMs]) => (atMs ?? 0) > endMs - keptMs);
  }

  get windowMinutes(): number {
    const knownMs = (this.#samples.at(-1)?.[0] ?? 0) - (this.#samples[0]?.[0] ?? 0);
    return windowsMinutes.find((minutes) => minutes * 60_000 >= knownMs) ?? 60;
  }

  get series(): readonly Series[] {
    return shown.flatMap((each): Series[] => {
      const at = this.#names.indexOf(each.name) + 1;
      const points = this.#samples.map((sample) => ({
        atMs: sample[0] ?? 0,
        value: sample[at] ?? undefined,
      }));
      const isIdle = points.every(({ value }) => value === undefined || value === 0);
      const { title, format } = each;
      return at === 0 || ("isOptional" in each && isIdle) ? [] : [{ title, format, points }];
    });
  }
}
