// What the parts of one `Quorate` object share: connection, namespace and codec.

import type { CallOptions, Client } from "../transport/index.ts";
import type { Codec } from "./codecs.ts";
import { Entries } from "./entries.ts";
import type { Keyspace } from "./keys.ts";
import type { TimedPuts } from "./timed-puts.ts";

/** One connection, whichever namespaces and codecs it is used through. */
export interface Connection {
  readonly client: Client;
  /** Its calls that write, which also take a time to live. */
  readonly writes: TimedPuts;
  /** Those that are kept alive; they are told when the connection is closed. */
  readonly leases: Set<{ abandon(): void }>;
}

export class Scope<Out, In> {
  readonly connection: Connection;
  readonly entries: Entries<Out, In>;

  constructor(connection: Connection, space: Keyspace, codec: Codec<Out, In>) {
    this.connection = connection;
    this.entries = new Entries(space, codec);
  }

  get client(): Client {
    return this.connection.client;
  }

  get space(): Keyspace {
    return this.entries.space;
  }
}

/** A lease as options take it. */
export type LeaseLike = bigint | { readonly id: bigint };

/** 0n for none. Throws TypeError for what is no lease; a promise of one, say. */
export function leaseIdOf(lease: LeaseLike | undefined): bigint {
  // Plain JavaScript writes `lease: isShort && (await store.lease(...))`.
  if (!lease) {
    return 0n;
  }
  const id: unknown = typeof lease === "bigint" ? lease : lease.id;
  if (typeof id !== "bigint") {
    throw new TypeError("a lease is what `await store.lease(...)` gives, or its id, a bigint");
  }
  return id;
}

/** The part of any options that is about the call. */
export function callOptionsOf(options: CallOptions): CallOptions {
  return { timeoutMs: options.timeoutMs, signal: options.signal };
}
