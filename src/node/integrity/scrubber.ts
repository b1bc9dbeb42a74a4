// Reads all data in the engine, slowly and repeatedly, and verifies its checksums. So damage is
// found while other members still have intact copies. Damage is a CorruptionError, which stops the
// node. A row that LevelDB has brought back under an earlier version is none, and is removed
// (docs/decisions/leveldb.md).

import { emptyBytes, successor } from "../../base/index.ts";
import type { Clock, Timer } from "../../base/index.ts";
import type { Engine } from "../../storage/engine/engine.ts";
import { DanglingRowError } from "../../storage/index.ts";

/** A pass is to take about this long, milliseconds. */
const passMs = 12 * 3_600_000;
const stepMs = 1_000;
const rowsMin = 8;
/** More would be felt; a store so large takes longer. */
const rowsMax = 512;
/** Most rows are blocks and pages of about this size, bytes. A large value is one row, too. */
const rowBytes = 6 * 1024;

/** Whether nothing refers to a record of the engine in use. */
type IsOrphan = (key: Uint8Array) => boolean | Promise<boolean>;

export class Scrubber {
  readonly #engine: () => Engine | undefined;
  readonly #clock: Clock;
  readonly #onFatal: (error: unknown) => void;
  readonly #isOrphan: IsOrphan;
  #timer: Timer | undefined;
  #from: Uint8Array = emptyBytes;
  #stopped = false;

  /** `engine` is the one in use; undefined while another is put in its place. */
  constructor(
    engine: () => Engine | undefined,
    clock: Clock,
    onFatal: (error: unknown) => void,
    isOrphan: IsOrphan,
  ) {
    this.#isOrphan = isOrphan;
    this.#engine = engine;
    this.#clock = clock;
    this.#onFatal = onFatal;
  }

  start(): void {
    this.#stepAfter(stepMs);
  }

  #stepAfter(delayMs: number): void {
    this.#timer = this.#clock.after(delayMs, () => {
      void this.#step();
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  /** No iterator outlives a step: it would hold on to files that are to go. */
  async #step(): Promise<void> {
    const engine = this.#engine();
    if (engine === undefined) {
      this.#from = emptyBytes;
      this.start();
      return;
    }
    const rowsAPass = engine.sizeBytes() / rowBytes;
    const goal = Math.ceil((rowsAPass * stepMs) / passMs);
    const limit = Math.min(rowsMax, Math.max(rowsMin, goal));
    let bytes = 0;
    try {
      bytes = await this.#read(engine, limit).catch((error: unknown) =>
        this.#removeOrphan(engine, error),
      );
    } catch (error) {
      if (this.#stopped) {
        return;
      }
      // An engine that is or was replaced meanwhile is closed.
      if (engine === this.#engine()) {
        this.#onFatal(error);
        return;
      }
      this.#from = emptyBytes;
    }
    if (!this.#stopped) {
      this.#stepAfter(stepMs * Math.max(1, bytes / (limit * rowBytes)));
    }
  }

  /** Resolves with the bytes read. */
  async #read(engine: Engine, limit: number): Promise<number> {
    const bytesMax = limit * rowBytes;
    let bytes = 0;
    let count = 0;
    let last = this.#from;
    for await (const rows of engine.scan({ from: this.#from, to: undefined, limit })) {
      count += rows.length;
      last = rows.at(-1)?.[0] ?? last;
      bytes += rows.reduce((sum, [, value]) => sum + value.length, 0);
      if (bytes >= bytesMax) {
        break;
      }
    }
    this.#from = count < limit && bytes < bytesMax ? emptyBytes : successor(last);
    return bytes;
  }

  /** Throws any other error. The next step reads the same rows again. */
  async #removeOrphan(engine: Engine, error: unknown): Promise<0> {
    if (!(error instanceof DanglingRowError && (await this.#isOrphan(error.key)))) {
      throw error;
    }
    await engine.write([{ kind: "delete", key: error.key }], { sync: false });
    return 0;
  }
}
