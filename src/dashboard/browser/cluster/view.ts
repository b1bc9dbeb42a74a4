// The cluster view: members, this member's last hour, and the timeline of events.

import { found, show } from "../dom.ts";
import type { Gateway } from "../gateway.ts";
import type { View } from "../views.ts";
import { Chart } from "./charts.ts";
import type { ClusterWatch } from "./cluster-watch.ts";
import { Hour } from "./hour.ts";
import { showMembers } from "./overview.ts";
import { refreshTimeline } from "./timeline.ts";

export class ClusterPage implements View {
  readonly #gateway: Gateway;
  readonly #watch: ClusterWatch;
  readonly #charts: Chart[] = [];
  #hour: Hour;

  constructor(gateway: Gateway, watch: ClusterWatch) {
    this.#gateway = gateway;
    this.#watch = watch;
    this.#hour = new Hour(gateway);
  }

  async start(): Promise<void> {
    this.#hour = new Hour(this.#gateway);
    await this.refresh();
  }

  async refresh(): Promise<void> {
    if (this.#watch.view !== undefined) {
      showMembers(this.#watch.view);
    }
    await Promise.all([this.#hour.refresh(), refreshTimeline(this.#gateway)]);
    this.#showHour();
  }

  #showHour(): void {
    const { series, windowMinutes } = this.#hour;
    const span = windowMinutes === 60 ? "hour" : `${windowMinutes} minutes`;
    show(found("activity"), `This member in the last ${span}`);
    while (this.#charts.length < series.length) {
      const chart = new Chart();
      this.#charts.push(chart);
      found("charts").append(chart.element);
    }
    this.#charts.forEach((chart, at) => {
      const each = series[at];
      chart.element.hidden = each === undefined;
      if (each !== undefined) {
        chart.show(each, windowMinutes * 60_000);
      }
    });
  }
}
