// A reader that occasionally pins a revision and queries it while the store changes.

import { strict as assert } from "node:assert";
import { bytesToHex as hex, compareBytes, emptyBytes } from "../../../../src/base/index.ts";
import type { SeededRng } from "../../../../src/base/index.ts";
import type { ValueStore } from "../../../../src/state/mvcc/contract.ts";
import type {
  PinnedReader,
  ReadSteps,
  RowVisitor,
} from "../../../../src/state/records/contract.ts";
import type { Draw } from "./draw.ts";
import { pairsAt, readLatest } from "./latest-reads.ts";
import type { Model } from "../model.ts";
import type { Tally } from "./tally.ts";

interface Pin {
  readonly reader: PinnedReader;
  readonly revision: number;
  visit: ReadSteps<void> | undefined;
}

export class PinnedReads {
  readonly #model: Model;
  readonly #draw: Draw;
  readonly #chance: SeededRng;
  readonly #tally: Tally;
  #pin: Pin | undefined;

  constructor(model: Model, draw: Draw, chance: SeededRng, tally: Tally) {
    this.#model = model;
    this.#draw = draw;
    this.#chance = chance;
    this.#tally = tally;
  }

  /** `attempt` runs its argument until nothing is missing. */
  step(store: ValueStore, attempt: <T>(work: () => T) => T): void {
    const pin = this.#pin;
    const draw = this.#chance.below(60);
    if (pin === undefined) {
      const { revision } = store;
      this.#pin = draw < 2 ? { reader: store.pin(), revision, visit: undefined } : undefined;
    } else if (draw === 0) {
      this.release();
    } else if (draw < 10) {
      const { reader, revision } = pin;
      const bounds = [this.#draw.key(), this.#draw.key()] as const;
      readLatest(reader, this.#model, bounds, this.#chance, attempt, revision);
      const [pair] = pairsAt(this.#model, revision, bounds[0], emptyBytes);
      assert.equal(
        attempt(() => reader.revisionOf(bounds[0])),
        pair?.revision ?? 0,
      );
    } else {
      pin.visit ??= this.#visit(pin);
      const next = pin.visit.next();
      if (next.done === true) {
        pin.visit = undefined;
      } else {
        attempt(() => next.value?.(pin.reader));
      }
    }
  }

  release(): void {
    this.#pin?.reader.release();
    this.#pin = undefined;
  }

  *#visit({ reader, revision }: Pin): ReadSteps<void> {
    const chance = this.#chance;
    const bounds = [this.#draw.key(), this.#draw.key()].toSorted(compareBytes);
    const [start, end] = bounds as [Uint8Array, Uint8Array];
    const [isReverse, wantsValues] = [chance.below(2) === 0, chance.below(2) === 0];
    const limit = chance.below(2) === 0 ? chance.below(40) : Number.MAX_SAFE_INTEGER;
    const shown: string[] = [];
    const show: RowVisitor = (key, keyStart, keyEnd, value, from, to) =>
      shown.push(`${hex(key.subarray(keyStart, keyEnd))} ${hex(value.subarray(from, to))}`);
    yield* reader.visitInSteps({ start, end, limit, isReverse, wantsValues }, show);
    const pairs = compareBytes(start, end) === 0 ? [] : pairsAt(this.#model, revision, start, end);
    const expected = (isReverse ? pairs.toReversed() : pairs)
      .slice(0, limit)
      .map(({ key, value }) => `${hex(key)} ${wantsValues ? hex(value) : ""}`);
    assert.deepEqual(shown, expected);
    this.#tally.compactedVisits += revision < this.#model.compacted && shown.length > 0 ? 1 : 0;
  }
}
