// quorate/unstorage: a driver for unstorage, and so for Nitro and Nuxt.
//
//   import { createStorage } from "unstorage";
//   import quorateDriver from "quorate/unstorage";
//
//   const storage = createStorage({ driver: quorateDriver({ endpoints: ["127.0.0.1:2379"] }) });
//   await storage.setItem("page:home", "text", { ttl: 60 });   // seconds
//
// `storage.watch` hears of changes that any process has made. It keeps all keys in memory, to tell
// which were removed if it was cut off until their history was compacted.

import { ClientClosedError } from "../../transport/index.ts";
import { type EventOf, Quorate, type QuorateOptions, text, type Watch } from "../../sdk/index.ts";
import type { AnyStore } from "../contender.ts";
import { storeOf } from "./store-of.ts";
import { notifyAll } from "../notify.ts";

interface OwnOptions {
  /** A prefix for all keys; "unstorage/" by default. */
  readonly prefix?: string | undefined;
  /** The time to live of items that are set without one, seconds. By default they stay. */
  readonly ttl?: number | undefined;
}

/** Options of a store that the driver opens and closes, or a store that stays open. */
export type QuorateDriverOptions = OwnOptions &
  (QuorateOptions | { readonly store: AnyStore; readonly endpoints?: never });

interface ItemOptions {
  readonly ttl?: number | undefined;
}

type ChangeListener = (event: "update" | "remove", key: string) => void;

/** What unstorage asks of a driver (its page "Custom Driver"). */
export interface QuorateDriver {
  readonly name: string;
  readonly options: QuorateDriverOptions;
  getInstance(): AnyStore;
  hasItem(key: string): Promise<boolean>;
  getItem(key: string): Promise<string | null>;
  getItems(
    items: readonly { readonly key: string }[],
  ): Promise<{ key: string; value: string | null }[]>;
  setItem(key: string, value: string, options?: ItemOptions): Promise<void>;
  removeItem(key: string): Promise<void>;
  getKeys(base?: string): Promise<string[]>;
  clear(base?: string): Promise<void>;
  watch(listener: ChangeListener): Promise<() => void>;
  dispose(): void;
}

// oxlint-disable-next-line import/no-default-export -- Nitro takes a driver by its default export
export default function quorateDriver(given: QuorateDriverOptions | AnyStore): QuorateDriver {
  const options = (given instanceof Quorate ? { store: given } : given) as QuorateDriverOptions;
  const { prefix = "unstorage/", ttl, ...rest } = options;
  const { store, close } = storeOf("store" in rest ? rest.store : rest);
  const keys: Quorate = store.namespace(prefix).withCodec(text);
  const items = store.cache({ prefix, codec: text });
  const getKeys = (base = ""): Promise<string[]> =>
    Array.fromAsync(keys.range({ prefix: base }).keys());
  return {
    name: "quorate",
    options,
    getInstance: () => store,
    hasItem: (key) => items.has(key),
    getItem: async (key) => (await items.get(key)) ?? null,
    getItems: async (wanted) => {
      const values = await items.getMany(wanted.map(({ key }) => key));
      return wanted.map(({ key }, index) => ({ key, value: values[index] ?? null }));
    },
    // As with unstorage's own drivers, 0 is no time to live.
    setItem: (key, value, { ttl: itemTtl = ttl } = {}) =>
      items.set(key, value, { ttl: itemTtl === 0 ? undefined : itemTtl }),
    removeItem: async (key) => {
      await items.delete(key);
    },
    getKeys,
    clear: async (base = "") => {
      await keys.delete({ prefix: base });
    },
    watch: async (listener) => {
      const watch = keys.watch({ prefix: "" }, { resync: true });
      try {
        await watch.opened();
        void follow(watch, new Set(await getKeys()), listener);
      } catch (error) {
        watch.close();
        throw error;
      }
      return () => watch.close();
    },
    dispose: close,
  };
}

/** Never rejects. */
async function follow(
  watch: Watch<string, EventOf<string, { resync: true }>>,
  known: Set<string>,
  listener: ChangeListener,
): Promise<void> {
  const tell: ChangeListener = (change, key) => {
    known[change === "update" ? "add" : "delete"](key);
    notifyAll([listener], change, key);
  };
  try {
    for await (const event of watch) {
      if (event.kind === "resync") {
        const present = new Set(event.entries.map(({ key }) => key));
        known.difference(present).forEach((key) => tell("remove", key));
        present.forEach((key) => tell("update", key));
      } else {
        tell(event.kind === "put" ? "update" : "remove", event.key);
      }
    }
  } catch (error) {
    // Who closes the store wants no more of it.
    if (!(error instanceof ClientClosedError)) {
      process.emitWarning(`a storage hears of changes no longer: ${String(error)}`);
    }
  }
}
