// Waits for a semaphore with a promise.

import type { Semaphore } from "../../base/index.ts";

export interface Permit {
  readonly granted: Promise<void>;
  /** Must be called, also if the permit was never granted. Idempotent. */
  readonly release: () => void;
}

export function requestPermit(semaphore: Semaphore): Permit {
  let release = (): void => {};
  const granted = new Promise<void>((resolve) => {
    release = semaphore.acquire(resolve);
  });
  return { granted, release };
}
