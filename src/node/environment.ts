// The dependencies that all parts of a node share. Each picks the members that it needs.

import type { NodeConfig, NodeDevices } from "./devices.ts";
import type { Lifecycle } from "./lifecycle.ts";
import type { NodeMetrics } from "./metrics/node-metrics.ts";

export interface Environment extends NodeDevices {
  readonly config: NodeConfig;
  readonly metrics: NodeMetrics;
  readonly lifecycle: Pick<Lifecycle, "isOver" | "checkRunning" | "fail">;
}
