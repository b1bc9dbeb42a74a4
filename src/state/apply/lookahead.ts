// Decodes the puts and transactions among the next entries of the log early, so that the store can
// search for their keys together. That only saves time: each has the same result without it.

import { DecodeError, type Entry } from "../../base/index.ts";
import type { Store } from "../mvcc/contract.ts";
import { decodeRawCommand, PutRequest, type RawCommand, TxnRequest } from "../../wire/index.ts";
import { commands } from "./commands.ts";
import type { CommandDefinition } from "./definition.ts";

export interface DecodedCommand {
  readonly command: RawCommand;
  readonly definition: CommandDefinition<unknown>;
  readonly request: unknown;
}

interface Upcoming extends DecodedCommand {
  readonly data: Uint8Array;
  /** The first one that it is likely to put. */
  readonly key: Uint8Array | undefined;
}

/** Fewer have hardly anything to share. */
const entriesMin = 4;
/** What is prefetched for them must stay in the processor's cache until their turn. */
const entriesMax = 32;
/** For a larger one a search does not matter, and decoding may take long. */
const entryBytesMax = 16 * 1024;

export class Lookahead {
  readonly #store: Pick<Store, "expectPuts">;
  #upcoming: Upcoming[] = [];
  #next = 0;
  #seenIndex = 0;

  constructor(store: Pick<Store, "expectPuts">) {
    this.#store = store;
  }

  /** The entry at `next` is about to be applied, and then those behind it. */
  see(entries: readonly Entry[], next: number): void {
    if ((entries[next] as Entry).index > this.#seenIndex && entries.length - next >= entriesMin) {
      this.#decodeAll(entries.slice(next, next + entriesMax));
    }
  }

  /** The command in `data`, if it is the next of those that were decoded. */
  take(data: Uint8Array): DecodedCommand | undefined {
    const upcoming = this.#upcoming;
    return this.#next < upcoming.length && upcoming[this.#next]?.data === data
      ? upcoming[this.#next++]
      : undefined;
  }

  #decodeAll(entries: readonly Entry[]): void {
    const keys: Uint8Array[] = [];
    this.#upcoming = [];
    this.#next = 0;
    for (const { index, kind, data } of entries) {
      this.#seenIndex = index;
      const decoded = kind === "command" && data.length <= entryBytesMax ? decode(data) : undefined;
      if (decoded !== undefined) {
        this.#upcoming.push(decoded);
      }
      if (decoded?.key !== undefined) {
        keys.push(decoded.key);
      }
    }
    this.#store.expectPuts(keys);
  }
}

function decode(data: Uint8Array): Upcoming | undefined {
  try {
    const command = decodeRawCommand(data);
    if (command.field === commands.put.field) {
      const request = PutRequest.decode(command.body);
      return { command, definition: commands.put, request, data, key: request.key };
    }
    if (command.field === commands.txn.field) {
      const request = TxnRequest.decode(command.body);
      const first = request.success.at(0)?.request;
      const key = first?.kind === "requestPut" ? first.value.key : undefined;
      return { command, definition: commands.txn, request, data, key };
    }
  } catch (error) {
    // The applier reports it in its turn, after the entries before it.
    if (!(error instanceof DecodeError)) {
      throw error;
    }
  }
  return undefined;
}
