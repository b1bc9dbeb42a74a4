// Wrong passwords of one user lock out that user at their address, and no other.

import { expect, test } from "vitest";
import { RawClient } from "../protocols/redis/support/front-end-world.ts";
import { connectTo, portOf, SecuredCluster } from "./secured-cluster.ts";

test("in each protocol", async () => {
  const secured = await SecuredCluster.start();
  await using _ = secured.cluster;
  const logins: Record<string, (name: string, password: string) => Promise<unknown>> = {
    etcd: async (name, password) => (await secured.call("authenticate", { name, password })).text(),
    redis: async (name, password) =>
      (await connectTo(secured.leader)).send(`AUTH ${name} ${password}`),
    memcached: async (name, password) => {
      const client = new RawClient(portOf(secured.leader));
      const value = `${name} ${password}`;
      const line = await client.send(`set k 0 0 ${value.length}\r\n${value}\r\n`).line();
      client.socket.destroy();
      return line;
    },
  };
  for (const [protocol, logIn] of Object.entries(logins)) {
    const [careless, other] = [`careless-${protocol}`, `other-${protocol}`];
    await secured.addRoot(careless);
    await secured.addRoot(other);
    const answers = await Promise.all(
      Array.from({ length: 8 }, (_, i) => logIn(careless, `x${i}`)),
    );
    expect(String(answers), protocol).toContain("too many requests");
    expect(String(await logIn(other, `${other}pass`)), protocol).toMatch(/"token"|OK|STORED/);
  }
});
