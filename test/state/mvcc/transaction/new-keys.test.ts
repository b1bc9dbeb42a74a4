// Transactions that expect new keys, compared with a store that gets the same writes without the
// hint: all replies, during and after, and all events must match.

import { expect, it } from "vitest";
import {
  bytesToHex as hex,
  noLease,
  SeededRng,
  successor,
  utf8,
} from "../../../../src/base/index.ts";
import type { ValueReader, ValueTransaction } from "../../../../src/state/mvcc/contract.ts";
import { dataRecords } from "../../../../src/state/mvcc/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { ColdStore } from "../support/cold-store.ts";

const seed = chosenSeed();

class TakenBack extends Error {}

type Step = (txn: ValueTransaction) => unknown;

/** Collections stand between other keys, and each name is used in many of them. */
const prefixOf = (id: number): string => `e${String(id).padStart(4, "0")}`;

function nameOf(rng: SeededRng): string {
  const number = rng.below(1_000);
  return [String(number), `same beginning ${number}`, `${number}`.padEnd(rng.below(90), "-")][
    rng.below(3)
  ] as string;
}

function readerStep(rng: SeededRng, id: number, names: readonly string[]): Step {
  const prefix = utf8(prefixOf(id));
  const end = utf8(prefixOf(id + 1));
  const key = utf8(prefixOf(id) + (names[rng.below(names.length)] ?? "none"));
  const rank = rng.below(names.length + 1);
  const isReverse = rng.below(2) === 0;
  const rows = (start: Uint8Array) => (txn: ValueReader) =>
    txn.rows(start, end, 5, isReverse).map((row) => [hex(row.key), hex(row.value)]);
  return [
    (txn: ValueTransaction) => txn.meta(key)?.version,
    (txn: ValueTransaction) => txn.value(key),
    (txn: ValueTransaction) => txn.presence(key),
    (txn: ValueTransaction) => txn.isUnchangedSince(key, 1),
    (txn: ValueTransaction) => txn.count(prefix, end),
    (txn: ValueTransaction) => txn.count(utf8("a"), utf8("z")),
    (txn: ValueTransaction) => txn.keyAt(prefix, end, rank),
    (txn: ValueTransaction) => txn.keys(key, successor(key), 5, isReverse),
    (txn: ValueTransaction) => txn.rows(utf8("d"), utf8("e"), 5, isReverse).length,
    rows(prefix),
    rows(key),
  ][rng.below(11)] as Step;
}

/** What one transaction does. Mostly it only writes. */
function drawSteps(rng: SeededRng, id: number): Step[] {
  const steps: Step[] = [];
  const names: string[] = [];
  const count = rng.below(3) === 0 ? rng.below(1_000) : rng.below(60);
  const readShare = rng.below(3) === 0 ? 50 : 0;
  for (let at = 0; at < count; at++) {
    const name = nameOf(rng);
    const key = utf8(prefixOf(id) + name);
    const value = [utf8(`${at}`), Uint8Array.of(0, at), new Uint8Array(0)][rng.below(3)];
    const isKnown = names.includes(name);
    if (!isKnown || rng.below(40) === 0) {
      steps.push((txn) => txn.put(key, value as Uint8Array, noLease)?.version);
      names.push(name);
    } else if (rng.below(200) === 0) {
      steps.push((txn) => txn.delete(key, false).deleted);
    } else {
      steps.push((txn) => txn.presence(key));
    }
    if (rng.below(1_000) < readShare) {
      steps.push(readerStep(rng, id, names));
    }
  }
  return steps;
}

/** All that the store has. */
function textOf(cold: ColdStore): string {
  const rows = cold.attempt(() => cold.store.rows(utf8("a"), utf8("z"), 1_000_000, false));
  return rows.map(({ key, value }) => `${hex(key)}=${hex(value)}`).join();
}

it(`writes what it would write anyway (SEED=${seed})`, () => {
  const rng = new SeededRng(seed);
  const config = { memoryBudgetBytes: 2_000_000, groupPagesMax: 8, records: dataRecords };
  const [told, untold] = [new ColdStore(config), new ColdStore(config)];
  const both = [told, untold] as const;
  let id = 0;
  for (let turn = 0; turn < 100; turn++) {
    const collections = Array.from({ length: 1 + rng.below(3) }, () => {
      const steps = drawSteps(rng, ++id);
      return { id, steps };
    });
    const isTakenBack = rng.below(4) === 0;
    const answers = both.map((cold) => {
      let heard: unknown[] = [];
      const body = (txn: ValueTransaction): void => {
        heard = [];
        txn.put(utf8(`d${turn % 50}`), utf8("before"), noLease);
        for (const { id: each, steps } of collections) {
          if (cold === told) {
            txn.expectNewKeys(utf8(prefixOf(each)));
          }
          heard.push(...steps.map((step) => step(txn)));
          txn.put(utf8(`f${turn % 50}`), utf8("behind"), noLease);
        }
        if (isTakenBack) {
          throw new TakenBack();
        }
      };
      try {
        const { commit } = cold.attempt(() => cold.store.transact(body));
        heard.push(commit?.events.map(({ kind, sub, message }) => [kind, sub, hex(message)]));
      } catch (error) {
        expect(error).toBeInstanceOf(TakenBack);
      }
      if (turn % 10 === 0) {
        cold.checkpoint();
      }
      if (turn % 40 === 39) {
        cold.reopen();
      }
      const { liveBytes, keyCount } = cold.store;
      return JSON.stringify([heard, liveBytes, keyCount, turn % 20 === 0 ? textOf(cold) : ""]);
    });
    expect(answers[0] === answers[1], `turn ${turn}`).toBe(true);
  }
  expect(id).toBeGreaterThan(100);
}, 60_000);
