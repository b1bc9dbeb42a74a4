// Errors of a member that the others have refused, so that it cannot continue with its data.

import { StorageError, adviceToRejoin } from "../../base/index.ts";
import type { RefusalReason } from "../../peer/contract.ts";

/** This member is no longer part of the cluster, and its data is of no use to it any more. */
export class RemovedError extends Error {
  override name = "RemovedError";

  constructor() {
    super(
      "this member has been removed from the cluster; to have it back, delete its data " +
        "directory, add it anew and start it empty, with --initial-cluster-state=existing",
    );
  }
}

export type DiskRefusal = Extract<RefusalReason, "diskLost" | "diskSetBack">;

/** This member has less than it had when the others last met it. */
export class DataLostError extends StorageError {
  override name = "DataLostError";

  constructor(reason: DiskRefusal) {
    const what =
      reason === "diskLost"
        ? "this member has already been bootstrapped: the other members have seen it with data, and " +
          "its data directory is empty or another one"
        : "the other members have seen this member with newer data than its data directory holds, " +
          "or with a second copy of it";
    super(`${what}. ${adviceToRejoin}`);
  }
}
