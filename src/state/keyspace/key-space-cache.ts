// Caches the clock and the key prefixes of the databases for reads. They are looked up once for
// each revision of the store, not once for each read.

import type { DataReader } from "./data-store.ts";
import type { OnUse } from "./database.ts";
import { KeySpace } from "./key-space.ts";

export class KeySpaceCache {
  readonly #onUse: OnUse | undefined;
  #known: KeySpace | undefined;
  #revision = 0;

  /** `onUse` is called for the keys that are read here. */
  constructor(onUse?: OnUse) {
    this.#onUse = onUse;
  }

  /** What a read of `reader`, which is at `revision`, need not look up again. */
  at(reader: DataReader, revision: number): KeySpace {
    if (this.#known?.reader !== reader || this.#revision !== revision) {
      this.#known = new KeySpace(reader, undefined, this.#onUse);
      this.#revision = revision;
    }
    return this.#known;
  }
}
