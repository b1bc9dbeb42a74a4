// Faults of one member of a virtual cluster.

import type { SimMember } from "../sim/member.ts";
import type { VirtualCluster } from "./virtual-cluster.ts";

/** Each returns what ends it. */
export const memberFaults: readonly ((cluster: VirtualCluster, member: SimMember) => () => void)[] =
  [
    ({ world }, member) => {
      world.kill(member, false);
      return () => world.start(member);
    },
    (cluster, member) => {
      cluster.setCut(member, true);
      return () => cluster.setCut(member, false);
    },
    ...[false, true].map((isAsleep) => (_: VirtualCluster, { process }: SimMember) => {
      process?.pause(isAsleep);
      return () => process?.resume();
    }),
  ];
