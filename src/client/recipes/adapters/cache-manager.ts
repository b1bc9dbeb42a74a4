// quorate/cache-manager: a store for cache-manager 6 to 8, whose stores are those of Keyv.
//
//   import { createCache } from "cache-manager";
//   import { Keyv } from "keyv";
//   import { quorateStore } from "quorate/cache-manager";
//
//   const cache = createCache({ stores: [quorateStore(Keyv, { endpoints: ["127.0.0.1:2379"] })] });
//   await cache.set("page", { title: "Home" }, 60_000);   // milliseconds
//
// The program passes its own `Keyv` class, so this file does not depend on it.

import { KeyvQuorate, type KeyvQuorateOptions } from "./keyv.ts";
import type { StoreOrOptions } from "./store-of.ts";

/** `cache.disconnect()` closes the store if it was opened here. */
export function quorateStore<Keyv>(
  KeyvClass: new (options: { store: KeyvQuorate }) => Keyv,
  store: StoreOrOptions,
  options: KeyvQuorateOptions = {},
): Keyv {
  const { prefix = "cache-manager/" } = options;
  return new KeyvClass({ store: new KeyvQuorate(store, { prefix }) });
}
