// How often a member tells idle watchers of its revision.

import { expect, it } from "vitest";
import { emptyBytes, system, utf8 } from "../../../src/base/index.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

it.each([100, 250, 1_000])(
  "keeps an interval of %d ms, and up to a tenth more",
  async (intervalMs) => {
    const cluster = await VirtualCluster.start(1, { progressNotifyIntervalMs: intervalMs });
    let notices = 0;
    const stream = cluster.leader.node?.openWatchStream({
      writable: true,
      callerNow: () => system,
      notify: ({ kind }) => void (notices += Number(kind === "progress")),
    });
    stream?.create(system, {
      key: utf8("k"),
      rangeEnd: emptyBytes,
      watchId: 0n,
      startRevision: 0,
      previous: false,
      progressNotify: true,
      noPut: false,
      noDelete: false,
      fragment: false,
    });
    await cluster.run(100 * intervalMs);
    expect(notices).toBeGreaterThanOrEqual(90);
    expect(notices).toBeLessThanOrEqual(100);
  },
);
