// The feature level of the cluster (base/feature-levels.ts), as part of the replicated state.
//
// Level 0 has no record.

import { CorruptionError, LaterVersionError, newestFeatureLevel } from "../../base/index.ts";
import type { BatchOperation } from "../../storage/engine/engine.ts";
import { FeatureLevelRecord } from "../../wire/index.ts";
import { UnknownCommandError } from "./unknown-command.ts";

/** The record that holds the level. */
export const featureLevelKey: Uint8Array = Uint8Array.of(0x66);

export class FeatureLevel {
  #level = 0;
  #dirty = false;

  get value(): number {
    return this.#level;
  }

  /** The level must be one that this version knows: see `checkLevelIsKnown`. */
  raise(level: number): void {
    if (level > this.#level) {
      this.#level = level;
      this.#dirty = true;
    }
  }

  /**
   * Installs what `featureLevelKey` holds, read at start. Throws CorruptionError,
   * LaterVersionError.
   */
  load(value: Uint8Array): void {
    try {
      this.#level = FeatureLevelRecord.decode(value).level;
    } catch (error) {
      throw new CorruptionError("the record of the feature level does not parse", { cause: error });
    }
    if (this.#level > newestFeatureLevel) {
      throw new LaterVersionError(`feature level ${this.#level}`);
    }
  }

  /** The record, if it changed since the last call. */
  collectDirty(): BatchOperation[] {
    if (!this.#dirty) {
      return [];
    }
    this.#dirty = false;
    const value = FeatureLevelRecord.encode({ level: this.#level });
    return [{ kind: "put", key: featureLevelKey, value }];
  }
}

/**
 * Must be called with the request of each command that raises the level. Throws UnknownCommandError
 * for a level that only later versions know.
 */
export function checkLevelIsKnown(body: Uint8Array): void {
  const { level } = FeatureLevelRecord.decode(body);
  if (level > newestFeatureLevel) {
    throw new UnknownCommandError(`command: unknown feature level ${level}`);
  }
}
