// Where cluster and sentinel clients are sent, by where they are and what members advertise.

import { expect, test } from "vitest";
import {
  addressFor,
  type Listener,
} from "../../../../src/protocols/redis/admin/cluster/client-routes.ts";

const shared: Listener = { host: "0.0.0.0", port: 2379, isEncrypted: false, isShared: true };
const dedicated: Listener = { ...shared, port: 6379, isShared: false };

/** The client's address, and the one at which it came in. */
const links = {
  local: ["127.0.0.1:50000", "127.0.0.1:2379"],
  host: ["172.17.0.1:50000", "172.17.0.3:2379"],
  container: ["::ffff:172.17.0.9:50000", "::ffff:172.17.0.3:2379"],
  dedicated: ["172.17.0.9:50000", "172.17.0.3:6379"],
  socket: [":0", ":0"],
} as const;

test.each([
  ["host", "db.example:7000", "self", [shared], "db.example:7000"],
  ["host", "0.0.0.0:2379", "self", [shared], "172.17.0.3:2379"],
  ["host", "[::]:2379", "other", [shared], "node2:2379"],
  ["socket", "0.0.0.0:2379", "self", [shared], "127.0.0.1:2379"],
  ["local", "127.0.0.1:22379", "other", [shared], "127.0.0.1:22379"],
  // Compose publishes 22379, which other containers do not reach.
  ["host", "127.0.0.1:22379", "self", [shared], "127.0.0.1:22379"],
  ["host", "127.0.0.1:22379", "other", [shared], "127.0.0.1:22379"],
  ["container", "127.0.0.1:22379", "self", [shared], "172.17.0.3:2379"],
  ["container", "localhost:22379", "other", [shared], "node2:2379"],
  ["dedicated", "db.example:2379", "other", [dedicated], "db.example:6379"],
  ["dedicated", "db.example:2379", "other", [shared, dedicated], "db.example:6379"],
  ["container", "db.example:2379", "other", [shared, dedicated], "db.example:2379"],
  ["dedicated", "db.example:2379", "other", [{ ...dedicated, host: "10.0.0.2" }], "10.0.0.2:6379"],
  [
    "dedicated",
    "db.example:2379",
    "other",
    [shared, { ...dedicated, host: "::1" }],
    "db.example:2379",
  ],
  ["local", "127.0.0.3:2379", "other", [dedicated], "127.0.0.3:6379"],
  ["dedicated", "127.0.0.1:2379", "self", [dedicated], "172.17.0.3:6379"],
] as const)("%s client, %s advertised by %s (%#)", (from, advertised, who, listeners, expected) => {
  const [address, localAddress] = links[from];
  const { host, port } = addressFor({
    link: { address, localAddress, isEncrypted: false },
    ownListeners: [shared, dedicated],
    to: {
      isSelf: who === "self",
      clientUrls: [`http://${advertised}`],
      peerUrls: ["http://node2:2380"],
      listeners,
    },
  });
  expect(`${host}:${port}`).toBe(expected);
});
