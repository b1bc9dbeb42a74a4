// Asks the member for the state of the cluster, for the line at the top and the view of the
// cluster.

import { MetricsText } from "../../../base/metrics-text.ts";
import type { Gateway } from "../gateway.ts";
import {
  type ClusterView,
  clusterView,
  type MembersReply,
  type Reading,
  type StatusReply,
} from "./cluster.ts";

/** Round trips are measured every few seconds: so far back there is one. */
const recentMs = 30_000;

export class ClusterWatch {
  /** As of the last answer; undefined before the first. */
  view: ClusterView | undefined;
  readonly #gateway: Gateway;
  #readings: readonly Reading[] = [];

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /** Resolves with the revision of the store. */
  async look(nowMs: () => number): Promise<string> {
    const [{ text, memberMs }, status] = await Promise.all([
      this.#gateway.metrics(),
      this.#gateway.call<StatusReply>("maintenance/status", {}),
    ]);
    // Learners refuse to tell.
    const members =
      status.isLearner === true
        ? undefined
        : await this.#gateway.call<MembersReply>("cluster/member/list", { linearizable: false });
    const reading = { atMs: nowMs(), memberMs, metrics: new MetricsText(text) };
    this.#readings = this.#readings.filter(({ atMs }) => atMs >= reading.atMs - recentMs);
    this.view = clusterView(status, members, reading, this.#readings[0]);
    this.#readings = [...this.#readings, reading];
    return status.header?.revision ?? "0";
  }
}
