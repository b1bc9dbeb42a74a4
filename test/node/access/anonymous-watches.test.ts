// A watch without a user ends when authentication is enabled, also on a member that hears late.

import { expect, it } from "vitest";
import { emptyBytes, must, nobody, system, utf8 } from "../../../src/base/index.ts";
import type { CommandKind } from "../../../src/node/handle.ts";
import { AuthUserGrantRoleRequest, PutRequest, UserCreation } from "../../../src/wire/index.ts";
import { healthyLink } from "../../sim/devices/network.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

const key = utf8("secret");
const options = {
  key,
  rangeEnd: emptyBytes,
  watchId: 0n,
  startRevision: 0,
  previous: false,
  progressNotify: false,
  noPut: false,
  noDelete: false,
  fragment: false,
} as const;
const hidingSecret: readonly (readonly [CommandKind, Uint8Array])[] = [
  ["userAdd", UserCreation.encode(UserCreation.create({ name: "root", noPassword: true }))],
  ["userGrantRole", AuthUserGrantRoleRequest.encode({ user: "root", role: "root" })],
  ["authEnable", emptyBytes],
  ["put", PutRequest.encode(PutRequest.create({ key }))],
];

it.each([
  ["follower", "cut, enable, watch, heal"],
  ["leader", "cut, enable, watch, heal"],
  ["follower", "watch, cut, enable, heal"],
  ["follower", "cut, watch, heal, enable"],
] as const)("a watch on a %s: %s", async (role, order) => {
  const cluster = await VirtualCluster.start(3);
  const { members, network } = cluster.world;
  const member = cluster[role];
  const heard: string[] = [];
  const setLinks = (cut: boolean): void => {
    for (const { id } of members) {
      network.setFault(member.id, id, { ...healthyLink, cut });
      network.setFault(id, member.id, { ...healthyLink, cut });
    }
  };
  const steps: Record<string, () => void> = {
    cut: () => setLinks(true),
    heal: () => setLinks(false),
    enable: () => {
      const { process, node } = cluster.leader;
      process?.run(() => hidingSecret.forEach((each) => void node?.propose(...each, system)));
    },
    watch: () =>
      member.process?.run(() =>
        member.node
          ?.openWatchStream({
            writable: true,
            callerNow: () => nobody,
            notify: ({ kind }) => void heard.push(kind),
          })
          .create(nobody, options),
      ),
  };
  for (const name of order.split(", ")) {
    must(steps[name])();
    // Longer than a read waits for a quorum.
    await cluster.run(10_000);
  }
  expect(member.node?.auth.enabled).toBe(true);
  expect(heard).toEqual(["created", "denied"]);
});
