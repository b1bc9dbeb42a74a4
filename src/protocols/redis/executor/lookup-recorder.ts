// Records which keys this member's clients use: for hit counts, eviction and `keymiss` events.

import type { KeyUsage } from "../../../node/handle.ts";
import type { KeyUses, MissedKey } from "../commands/execution/key-uses.ts";
import type { Lookups } from "./contract.ts";

export class LookupRecorder implements Lookups {
  hits = 0;
  misses = 0;
  onMissed?: (keys: readonly MissedKey[]) => void;
  readonly #usage: Pick<KeyUsage, "noteRead" | "noteWrite">;

  constructor(usage: Pick<KeyUsage, "noteRead" | "noteWrite">) {
    this.#usage = usage;
  }

  /** For a read or an entry of the log. */
  record(uses: KeyUses | undefined): void {
    if (uses === undefined) {
      return;
    }
    this.hits += uses.hits;
    this.misses += uses.silentMisses;
    if (uses.missed !== undefined) {
      this.#recordMisses(uses.missed);
    }
    for (const hash of uses.read) {
      this.#usage.noteRead(hash);
    }
    for (const hash of uses.written) {
      this.#usage.noteWrite(hash);
    }
  }

  /** For the fast path of GET. */
  recordKey(hash: number, exists: boolean, key: Uint8Array, databaseIndex: number): void {
    this.#usage.noteRead(hash);
    if (exists) {
      this.hits++;
    } else {
      this.#recordMisses([{ key, databaseIndex }]);
    }
  }

  #recordMisses(keys: readonly MissedKey[]): void {
    this.misses += keys.length;
    this.onMissed?.(keys);
  }
}
