// The data store of a node whose protocols under test keep nothing there.

import {
  type MemberId,
  newestFeatureLevel,
  QuorateError,
  toRevision,
} from "../../../src/base/index.ts";
import type { DataHandle } from "../../../src/node/handle.ts";

export function noDataOf(memberId: MemberId): DataHandle {
  return {
    read: () => {
      throw new QuorateError("stopped");
    },
    readInSteps: () => Promise.reject(new QuorateError("stopped")),
    openRead: () => Promise.reject(new QuorateError("stopped")),
    noteFault: (_operation, error) => {
      throw error;
    },
    horizon: () => 0,
    current: () => undefined,
    follow: () => () => undefined,
    revision: toRevision(1),
    casOffset: 0,
    hasRoomFor: () => true,
    isMakingRoom: false,
    featureLevel: newestFeatureLevel,
    advanceFeatureLevel: () => undefined,
    roomFor: () => undefined,
    sizeInUseBytes: 0,
    limits: { evictionPolicy: "noeviction", settings: { maxBytes: 0 }, bytesMax: 0 },
    changeUsers: () => Promise.reject(new QuorateError("stopped")),
    changeSettings: () => Promise.reject(new QuorateError("stopped")),
    noteRead: () => undefined,
    noteWrite: () => undefined,
    frequencyOf: () => undefined,
    idleSeconds: () => 0,
    catchUp: () => undefined,
    expectCommands: () => undefined,
    evictedKeys: [],
    expiredKeys: [],
    peers: {
      own: memberId,
      listener: undefined,
      answerer: undefined,
      connected: () => [],
      matchIndexOf: () => undefined,
      ask: () => Promise.reject(new QuorateError("stopped")),
      tell: () => Promise.reject(new QuorateError("stopped")),
    },
  };
}
