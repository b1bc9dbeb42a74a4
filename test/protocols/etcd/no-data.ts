// The data store of a node whose protocols under test keep nothing there.

import {
  type MemberId,
  newestFeatureLevel,
  QuorateError,
  toRevision,
} from "../../../src/base/index.ts";
import type { NodeHandle } from "../../../src/node/handle.ts";

type DataParts = Pick<
  NodeHandle,
  | "features"
  | "operations"
  | "dataReads"
  | "dataChanges"
  | "dataQuota"
  | "tableQuota"
  | "keyUsage"
  | "peers"
  | "trash"
  | "backupSource"
  | "audit"
  | "reportFault"
>;

const refuse = (): Promise<never> => Promise.reject(new QuorateError("stopped"));

export function noDataOf(memberId: MemberId): DataParts {
  return {
    features: {
      level: newestFeatureLevel,
      advance: () => undefined,
    },
    operations: { execute: refuse, catchUp: () => undefined, expectCommands: () => undefined },
    dataReads: {
      read: () => {
        throw new QuorateError("stopped");
      },
      readInChunks: refuse,
      openRead: refuse,
      current: () => undefined,
      horizon: () => 0,
      revision: toRevision(1),
      casOffset: 0,
    },
    dataChanges: { subscribe: () => () => undefined },
    dataQuota: {
      sizeInUseBytes: 0,
      limits: { evictionPolicy: "noeviction", settings: { maxBytes: 0 }, bytesMax: 0 },
      hasSpaceFor: () => true,
      isFreeingSpace: false,
      waitForSpace: () => undefined,
      changeSettings: refuse,
    },
    tableQuota: {
      sizeInUseBytes: 0,
      bytesMax: 0,
      hasSpaceFor: () => true,
      waitForSpace: () => undefined,
    },
    keyUsage: {
      noteRead: () => undefined,
      noteWrite: () => undefined,
      frequencyOf: () => undefined,
      idleSeconds: () => 0,
      evictedKeys: [],
      expiredKeys: [],
    },
    peers: {
      own: memberId,
      listener: undefined,
      answerer: undefined,
      connected: () => [],
      matchIndexOf: () => undefined,
      ask: refuse,
      tell: refuse,
    },
    trash: { list: refuse, restore: refuse, discard: refuse },
    backupSource: { copyState: refuse, readLog: refuse },
    audit: { record: () => undefined, recent: () => Promise.resolve([]) },
    reportFault: (_operation, error) => {
      throw error;
    },
  };
}
