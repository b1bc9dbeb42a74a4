// The space quota of etcd's keys. A request that would take the store past its quota is refused and
// raises the NOSPACE alarm. From then on `apply` refuses writes on every member, until an operator
// disarms the alarm or it ends by itself (compaction/space-monitor.ts).
//
// The quota limits the space of history and index (Status.dbSizeInUse), not the size of the files.
// Deleting and compacting reduce it at once, while the files shrink in the background.

import { type Logger, isUnavailable, QuorateError, system } from "../base/index.ts";
import type { NodeHandle } from "../node/handle.ts";
import { AlarmRequest, AlarmRequestAlarmAction, AlarmType } from "../wire/index.ts";

export class KeyQuota {
  readonly #handle: NodeHandle;
  readonly #logger: Logger;
  #raising = false;

  constructor(handle: NodeHandle, logger: Logger) {
    this.#handle = handle;
    this.#logger = logger;
  }

  /** Throws noSpace when `costBytes` more would reach the quota. What costs nothing always may. */
  check(costBytes: number): void {
    if (costBytes > 0 && !this.#handle.hasSpaceFor(costBytes)) {
      this.#raiseAlarm();
      throw new QuorateError("noSpace");
    }
  }

  #raiseAlarm(): void {
    if (this.#raising) {
      return;
    }
    this.#raising = true;
    const request = AlarmRequest.encode({
      action: AlarmRequestAlarmAction.ACTIVATE,
      memberId: this.#handle.status().memberId,
      alarm: AlarmType.NOSPACE,
    });
    this.#handle.propose("alarm", request, system).then(
      () => {
        this.#raising = false;
      },
      (error: unknown) => {
        this.#raising = false;
        if (!isUnavailable(error)) {
          this.#logger.warn({ err: error }, "could not raise the NOSPACE alarm");
        }
      },
    );
  }
}
