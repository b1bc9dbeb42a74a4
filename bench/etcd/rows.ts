// The rows of the comparison.

import { RangeRequestSortOrder, RangeRequestSortTarget } from "../../src/wire/index.ts";
import { closedLoop, type LoadResult } from "../load/closed-loop.ts";
import type { Credentials } from "../load/connection.ts";
import {
  compact,
  compareAndPut,
  leaseGrant,
  leaseKeepAlive,
  mixed,
  put,
  range,
  type Request,
  scan,
  watchFanOut,
} from "./workloads.ts";

export interface Row {
  readonly name: string;
  /** Whether a system goes on working after a round. */
  readonly leavesWork?: true;
  run(
    endpoints: readonly string[],
    keys: number,
    seconds: number,
    credentials?: Credentials,
  ): Promise<LoadResult>;
}

function loop(
  name: string,
  inFlight: number,
  next: (keys: number) => Request,
  requestsMax?: number,
): Row {
  return {
    name,
    run: (endpoints, keys, seconds, credentials) =>
      closedLoop({
        endpoints,
        credentials,
        inFlight,
        // Every member is asked, as balancing clients do, and by ten requests a connection.
        connections: Math.min(inFlight, Math.max(endpoints.length, Math.min(12, inFlight / 10))),
        seconds,
        requestsMax,
        next: () => next(keys),
      }),
  };
}

const inFlight = [1, 100, 1000];

/** What locks and elections ask for. */
const oldest = {
  limit: 1,
  sortTarget: RangeRequestSortTarget.CREATE,
  sortOrder: RangeRequestSortOrder.ASCEND,
};

const longRange = (name: string): Row => loop(name, 10, (keys) => scan(keys, 1000));

export const rows: readonly Row[] = [
  // Before anything else is put: neighbours stand side by side in history then, later nowhere.
  longRange("range of 1000 keys, 10"),
  ...inFlight.map((n) => loop(`put, ${n}`, n, put)),
  ...inFlight.map((n) => loop(`linearizable range, ${n}`, n, (keys) => range(keys, false))),
  ...inFlight.map((n) => loop(`serializable range, ${n}`, n, (keys) => range(keys, true))),
  ...[100, 1000].map((n) => loop(`20% put 80% range, ${n}`, n, mixed)),
  longRange("range of 1000 keys after random puts, 10"),
  loop("range of 1000 keys without values, 10", 10, (keys) => scan(keys, 1000, { keysOnly: true })),
  loop("oldest of 1000 keys, 10", 10, (keys) => scan(keys, 1000, oldest)),
  loop("txn compare and put, 100", 100, compareAndPut),
  // Those of all rounds stay, and a member takes 500,000.
  loop("lease grant, 100", 100, leaseGrant, 25_000),
  {
    name: "lease keep-alive, 100",
    run: (endpoints, _keys, seconds) => leaseKeepAlive(endpoints, 100, seconds),
  },
  ...inFlight.map((n) => ({
    name: `watch fan-out, ${n} ${n === 1 ? "watcher" : "watchers"}`,
    run: (endpoints: readonly string[], _keys: number, seconds: number) =>
      watchFanOut(endpoints, n, seconds),
  })),
  {
    name: "put, 100 while compacting",
    leavesWork: true,
    run: async (endpoints, keys, seconds) => {
      await compact(endpoints);
      return putLoop(endpoints, keys, seconds);
    },
  },
];

function putLoop(endpoints: readonly string[], keys: number, seconds: number): Promise<LoadResult> {
  return loop("", 100, put).run(endpoints, keys, seconds);
}

/** Throws when there is none of the name. */
export function rowNamed(name: string): Row {
  const row = rows.find((each) => each.name === name);
  if (row === undefined) {
    throw new Error(`no such row; there are: ${rows.map((each) => each.name).join(", ")}`);
  }
  return row;
}
