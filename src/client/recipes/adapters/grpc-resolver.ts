// A name resolver for @grpc/grpc-js: clients dial `quorate:///orders` and reach the instances
// that are registered under "orders" (recipes/discovery.ts).
//
//   registerGrpcResolver(store);
//   const client = new OrdersClient("quorate:///orders", credentials.createInsecure());
//
// `quorate://name/orders` looks in a second store, registered with `{ authority: "name" }`.
//
// Guarantees:
// - Calls are distributed round robin over the instances on the list. An instance that died gets
//   no calls later than a second after its TTL.
// - A lookup never fails because the leader changes or the store is away. It is answered from
//   the known list; if there is none yet, calls wait for it within their deadlines.
// - Calls to a service without instances wait for the first instance, within their deadlines.
//
// All channels to a service share one list. grpc-js marks its resolver API as experimental; only
// this file uses it.

import { type ChannelOptions, experimental, status } from "@grpc/grpc-js";
import type { AnyStore } from "../contender.ts";
import { follow, type Instances } from "../discovery.ts";
import { optionCheck } from "../../transport/index.ts";

export interface GrpcResolverOptions {
  /** "quorate" by default. */
  readonly scheme?: string | undefined;
  /** The part between "//" and "/" of the names that this store resolves; empty by default. */
  readonly authority?: string | undefined;
}

type Listener = experimental.ResolverListener;
type ResolverConstructor = Parameters<typeof experimental.registerResolver>[1];
type Target = experimental.GrpcUri;

/** Calls take turns over all instances. */
const serviceConfig = {
  loadBalancingConfig: [{ round_robin: {} }],
  methodConfig: [],
};

/** The list of one service, for as long as a channel wants it. */
class SharedList {
  readonly #store: AnyStore;
  readonly #service: string;
  readonly #users = new Set<(list: SharedList) => void>();
  #stop = new AbortController();
  #instances: Instances | undefined;
  #failure: Error | undefined;

  constructor(store: AnyStore, service: string) {
    this.#store = store;
    this.#service = service;
  }

  /** The addresses; undefined while they are not known. */
  get addresses(): readonly string[] | undefined {
    return this.#instances?.instances.map(({ address }) => address);
  }

  /** Why there is no list, if there will be none. */
  get failure(): Error | undefined {
    return this.#failure ?? this.#instances?.failure;
  }

  use(user: (list: SharedList) => void): void {
    this.#users.add(user);
    if (this.#users.size === 1) {
      this.#stop = new AbortController();
      void this.#open(this.#stop);
    }
  }

  /** Follows anew after a failure that waiting could not mend. */
  retry(): void {
    this.#stop.abort();
    this.#instances?.close();
    this.#instances = undefined;
    this.#stop = new AbortController();
    void this.#open(this.#stop);
  }

  leave(user: (list: SharedList) => void): void {
    if (this.#users.delete(user) && this.#users.size === 0) {
      this.#stop.abort();
      this.#instances?.close();
      this.#instances = undefined;
    }
  }

  async #open(stop: AbortController): Promise<void> {
    this.#failure = undefined;
    try {
      const instances = await follow(this.#store, this.#service, { signal: stop.signal });
      if (stop.signal.aborted) {
        instances.close();
        return;
      }
      this.#instances = instances;
      instances.onChange(() => this.#tell());
    } catch (error) {
      if (stop.signal.aborted) {
        return;
      }
      this.#failure = error instanceof Error ? error : new Error(String(error));
    }
    this.#tell();
  }

  #tell(): void {
    for (const user of [...this.#users]) {
      user(this);
    }
  }
}

/** The lists of one store, by service. */
class Lists {
  readonly #store: AnyStore;
  readonly #byService = new Map<string, SharedList>();

  constructor(store: AnyStore) {
    this.#store = store;
  }

  of(service: string): SharedList {
    const known = this.#byService.getOrInsertComputed(
      service,
      () => new SharedList(this.#store, service),
    );
    return known;
  }
}

/** Stores by scheme and authority. */
const schemes = new Map<string, Map<string, Lists>>();

function splitHostPort(address: string): { readonly host: string; readonly port: number } {
  const parts = experimental.splitHostPort(address);
  return { host: parts?.host ?? address, port: parts?.port ?? 443 };
}

function makeResolver(stores: ReadonlyMap<string, Lists>): ResolverConstructor {
  return class QuorateResolver {
    readonly #list: SharedList | undefined;
    readonly #listener: Listener;
    readonly #name: string;
    #isUsing = false;

    constructor(target: Target, listener: Listener, _options: ChannelOptions) {
      this.#name = experimental.uriToString(target);
      this.#list = stores.get(target.authority ?? "")?.of(target.path.replace(/^\//, ""));
      this.#listener = listener;
    }

    static getDefaultAuthority(target: Target): string {
      // HTTP/2 takes no slash there.
      return target.path.replace(/^\//, "").replaceAll("/", ".");
    }

    updateResolution(): void {
      if (this.#list === undefined) {
        process.nextTick(() => this.#fail(`no store is registered for ${this.#name}`));
      } else if (!this.#isUsing) {
        this.#isUsing = true;
        this.#list.use(this.#onChange);
        process.nextTick(this.#onChange);
      } else if (this.#list.failure !== undefined) {
        this.#list.retry();
      }
    }

    destroy(): void {
      this.#isUsing = false;
      this.#list?.leave(this.#onChange);
    }

    readonly #onChange = (): void => {
      const list = this.#list;
      if (!this.#isUsing || list === undefined) {
        return;
      }
      const { addresses, failure } = list;
      if (addresses !== undefined) {
        // Also an empty list, so that nobody is called who has left it: grpc-js would keep the
        // addresses that it has when it is told of an error.
        const endpoints = [...new Set(addresses)].map((address) => ({
          addresses: [splitHostPort(address)],
        }));
        const config = experimental.statusOrFromValue(serviceConfig);
        const note = addresses.length === 0 ? `${this.#name} has no instances` : "";
        this.#listener(experimental.statusOrFromValue(endpoints), {}, config, note);
      } else if (failure !== undefined) {
        this.#fail(`${this.#name}: ${failure.message}`);
      }
    };

    #fail(details: string): void {
      const error = experimental.statusOrFromError<never>({ code: status.UNAVAILABLE, details });
      this.#listener(error, {}, null, "");
    }
  };
}

const checkOptions = optionCheck<GrpcResolverOptions>("registerGrpcResolver", {
  scheme: true,
  authority: true,
});

/**
 * Lets grpc-js clients of this process dial the services that are registered in `store`. Call it
 * once for each scheme and authority. Another call replaces the store for channels that are created
 * afterwards.
 */
export function registerGrpcResolver(store: AnyStore, options: GrpcResolverOptions = {}): void {
  checkOptions(options);
  const { scheme = "quorate", authority = "" } = options;
  const stores = schemes.get(scheme) ?? new Map<string, Lists>();
  stores.set(authority, new Lists(store));
  if (!schemes.has(scheme)) {
    schemes.set(scheme, stores);
    experimental.registerResolver(scheme, makeResolver(stores));
  }
}
