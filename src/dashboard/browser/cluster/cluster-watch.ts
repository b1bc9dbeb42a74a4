// Polls the member for the cluster's state, for the status line and the cluster view.

import { MetricsText } from "../../../base/metrics-text.ts";
import type { Gateway } from "../gateway.ts";
import {
  type ClusterView,
  clusterView,
  type MembersReply,
  type Reading,
  type StatusReply,
} from "./cluster.ts";

/** Round trips are measured every few seconds, so this window contains one. */
const recentMs = 30_000;

export class ClusterWatch {
  /** As of the last answer; undefined before the first. */
  view: ClusterView | undefined;
  readonly #gateway: Gateway;
  #readings: readonly Reading[] = [];

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /** The member does not answer, so what it has said of the cluster no longer holds. */
  lose(): ClusterView | undefined {
    this.view &&= { ...this.view, isSilent: true };
    return this.view;
  }

  /** Resolves with the revision of the store. */
  async look(nowMs: () => number): Promise<string> {
    const [{ text, memberMs }, status] = await Promise.all([
      this.#gateway.metrics(),
      this.#gateway.call<StatusReply>("maintenance/status", {}),
    ]);
    // Learners reject this call.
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
