// Metrics for links that nobody observes.

import type { PeerMetrics } from "../../src/peer/index.ts";

export const silentPeerMetrics: PeerMetrics = {
  sent() {},
  received() {},
  sendFailed() {},
  receiveFailed() {},
  roundTrip() {},
  refused() {},
  connected() {},
  removed() {},
  snapshotSent() {},
  snapshotReceived() {},
};
