// A latch: callers wait until it is opened, once and for good.

export interface Latch {
  /** Resolves when the latch is open. */
  readonly opened: Promise<void>;
  readonly open: () => void;
}

export function makeLatch(): Latch {
  const { promise: opened, resolve: open } = Promise.withResolvers<void>();
  return { opened, open };
}
