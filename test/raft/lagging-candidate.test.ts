// The leader is gone, and the first member to notice lacks the last entry.

import { expect, test } from "vitest";
import { toMemberId, utf8 } from "../../src/base/index.ts";
import { electionTicks, LeaseCluster } from "./lease-cluster.ts";

// Election timeouts follow from the ids.
test.each([2n, 3n, 4n, 5n])("member %s, which has the entry, stands at its next tick", (id) => {
  const [leader, current, lagging] = [toMemberId(1n), toMemberId(id), toMemberId(9n)];
  const cluster = new LeaseCluster([leader, current, lagging]);
  cluster.elect(leader);
  cluster.hold(({ to }) => to === lagging);
  cluster.node(leader).propose(utf8("last"));
  cluster.run();
  cluster.hold(({ to }) => to === leader);
  for (let tick = 0; tick < electionTicks; tick++) {
    cluster.beat(lagging);
    cluster.beat(current);
  }
  cluster.elect(lagging);
  cluster.beat(current);
  expect(cluster.node(current).status().role).toBe("leader");
});
