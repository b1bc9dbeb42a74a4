// The JSON format of a benchmark run's results and options.

import type { BulkFigures } from "../storage/bulk.ts";
import type { ProtocolFigures } from "../redis/comparison.ts";
import type { LimitFigures } from "../etcd/limits.ts";
import type { Effort, RowFigures } from "./measure.ts";
import type { StoreFigures } from "../storage/million.ts";
import type { Point } from "../etcd/scaling.ts";

/** What a run writes as JSON. */
export interface Results {
  /** Quorate's, with its commit. */
  readonly version: string;
  /** In words. */
  readonly machine: string;
  readonly options: Options;
  readonly figures: readonly RowFigures[];
  /** Of the largest member after the rows, bytes, by system and number of members. */
  readonly resident: Readonly<Record<string, number>>;
  readonly stores: readonly StoreFigures[];
  readonly bulk: readonly BulkFigures[];
  /** Of Redis, Memcached and DynamoDB clients. */
  readonly protocols: readonly ProtocolFigures[];
  readonly limits: LimitFigures;
  readonly scaling: readonly Point[];
}

export interface Options extends Effort {
  readonly nodes: readonly number[];
  readonly only: readonly string[];
  /** Keys of the large store. */
  readonly largeKeys: number;
  readonly all: boolean;
  readonly json: boolean;
  readonly out: string;
}
