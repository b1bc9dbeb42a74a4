// Waiting for a semaphore with a promise.

import type { Semaphore } from "../../base/index.ts";

export interface Turn {
  readonly begun: Promise<void>;
  /** Must follow, also if the turn has not begun. Idempotent. */
  readonly end: () => void;
}

export function takeTurn(semaphore: Semaphore): Turn {
  let end = (): void => {};
  const begun = new Promise<void>((resolve) => {
    end = semaphore.acquire(resolve);
  });
  return { begun, end };
}
