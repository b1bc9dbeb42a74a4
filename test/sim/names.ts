// Simulates the durability of a member's directory entries. A new name is seen at once; the power
// may take it, and those made after it, until the directory was synced.

import type { Rng } from "../../src/base/index.ts";
import type { NamingCalls } from "../../src/storage/durable-files.ts";
import type { Device, EffectKind } from "./devices/device.ts";

export class Names {
  /** What takes each unsynced name away again, in the order in which they were made. */
  #unsynced: (() => void)[] = [];

  /** Calls that give the name by `make`, which returns what takes it away again. */
  calls(device: Device, kind: EffectKind, make: () => () => void): NamingCalls {
    const rename = (): void => {
      this.#unsynced.push(make());
    };
    return {
      rename: () =>
        device.write(kind, {
          whole: rename,
          torn: (rng) => (rng.below(2) === 0 ? rename() : undefined),
        }),
      syncDirectory: () => Promise.resolve(this.sync()),
    };
  }

  sync(): void {
    this.#unsynced = [];
  }

  powerCut(rng: Rng): void {
    if (this.#unsynced.length > 0) {
      const lost = this.#unsynced.splice(rng.below(this.#unsynced.length + 1));
      for (const takeAway of lost.reverse()) {
        takeAway();
      }
      this.sync();
    }
  }
}
