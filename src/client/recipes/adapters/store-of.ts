// The store of an adapter: one that the program has opened, or options to open one.

import { Quorate, type QuorateOptions } from "../../sdk/index.ts";
import type { AnyStore } from "../contender.ts";

/** A store that stays open when the adapter is closed, or options for one that it closes. */
export type StoreOrOptions = AnyStore | QuorateOptions;

export interface AdapterStore {
  readonly store: AnyStore;
  /** Closes the store if the adapter has opened it. */
  close(): void;
}

export function storeOf(given: StoreOrOptions): AdapterStore {
  if (given instanceof Quorate) {
    return { store: given, close: () => {} };
  }
  const store = new Quorate(given as QuorateOptions);
  return { store: store as AnyStore, close: () => store.close() };
}
