// The dashboard's access to the metrics of its member.

import type { MetricsText } from "../../base/index.ts";

export interface MetricsReader {
  /** Reads the named metrics without a whole scrape. */
  read(names: readonly string[]): Promise<MetricsText>;
}
