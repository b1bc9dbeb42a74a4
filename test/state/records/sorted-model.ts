// The plainest ordered map, and random reads whose results a data store must share with it.

import assert from "node:assert/strict";
import { expect } from "vitest";
import { bytesToHex, compareBytes, type Rng } from "../../../src/base/index.ts";
import type { DataReader, RowVisitor } from "../../../src/state/records/contract.ts";

export interface ModelRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly revision: number;
}

/** Never changed, so that a pin or a checkpoint keeps one as it is. */
export type Model = readonly ModelRecord[];

export function without(model: Model, key: Uint8Array): Model {
  return model.filter((record) => compareBytes(record.key, key) !== 0);
}

export function withRecord(model: Model, record: ModelRecord): Model {
  const rest = without(model, record.key);
  const at = rest.findIndex(({ key }) => compareBytes(key, record.key) > 0);
  return rest.toSpliced(at < 0 ? rest.length : at, 0, record);
}

/** Of few bytes, so that keys meet and share prefixes; some are longer than a page. */
export function randomKey(rng: Rng): Uint8Array {
  const prefix = rng.below(20) === 0 ? Array.from({ length: 300 }, () => 2) : [];
  return Uint8Array.from([
    ...prefix,
    ...Array.from({ length: 1 + rng.below(4) }, () => rng.below(5)),
  ]);
}

export function randomValue(rng: Rng): Uint8Array {
  const length = [0, 1, 9, 20, 64, 65, 700][rng.below(7)] as number;
  const value = new Uint8Array(length).fill(rng.below(3));
  value.fill([0, 0x10, 7][rng.below(3)] as number, 0, 1);
  return value;
}

const show = (key: Uint8Array, value: Uint8Array): string =>
  `${bytesToHex(key)}=${bytesToHex(value)}`;

export function rowsShownTo(shown: string[]): RowVisitor {
  return (key, keyStart, keyEnd, value, valueStart, valueEnd) => {
    shown.push(show(key.subarray(keyStart, keyEnd), value.subarray(valueStart, valueEnd)));
  };
}

export function textOf(records: readonly Pick<ModelRecord, "key" | "value">[]): string[] {
  return records.map(({ key, value }) => show(key, value));
}

/** Makes each kind of read once. It draws its numbers first, so the result can be repeated. */
export function randomReads(rng: Rng): (reader: DataReader, model: Model) => void {
  const key = randomKey(rng);
  const [start, end] = [randomKey(rng), rng.below(3) === 0 ? Uint8Array.of(9) : randomKey(rng)];
  const [limit, rank, isReverse] = [1 + rng.below(200), rng.below(100), rng.below(2) === 0];
  const [value, matchesMax, bytesMax] = [randomValue(rng), 1 + rng.below(3), rng.below(3_000)];
  return (reader, model) => {
    const record = model.find((each) => compareBytes(each.key, key) === 0);
    assert.deepEqual(reader.value(key), record?.value);
    expect(reader.revisionOf(key)).toBe(record?.revision ?? 0);
    expect(reader.presence(key) === "zero").toBe(record?.value[0] === 0);
    const inside = model.filter(
      (each) => compareBytes(each.key, start) >= 0 && compareBytes(each.key, end) < 0,
    );
    expect(reader.count(start, end)).toBe(inside.length);
    expect(reader.keyAt(start, end, rank)).toEqual(inside[rank]?.key);
    const listed = (isReverse ? inside.toReversed() : inside).slice(0, limit);
    expect(textOf(reader.rows(start, end, limit, isReverse))).toEqual(textOf(listed));
    const keys = upTo(listed, bytesMax / 20, (each) => each.key.length).map((each) =>
      bytesToHex(each.key),
    );
    expect(reader.keys(start, end, limit, isReverse, bytesMax / 20).map(bytesToHex)).toEqual(keys);
    const shown: string[] = [];
    reader.visit?.(start, end, limit, isReverse, true, rowsShownTo(shown));
    expect(shown).toEqual(textOf(listed));

    const searched = upTo(listed, bytesMax, (each) => each.value.length);
    const ranks = [...searched.keys()]
      .filter((at) => compareBytes(searched[at]?.value as Uint8Array, value) === 0)
      .slice(0, matchesMax);
    const rowCount = ranks.length === matchesMax ? (ranks.at(-1) as number) + 1 : searched.length;
    const query = { start, end, limit, isReverse, value, matchesMax, bytesMax };
    expect(reader.search({ ...query, wantsKeys: true, stepRows: undefined })).toEqual({
      ranks,
      keys: ranks.map((at) => searched[at]?.key),
      rowCount,
      valueBytes: searched.slice(0, rowCount).reduce((sum, each) => sum + each.value.length, 0),
      pausedAt: undefined,
    });
  };
}

/** The first records, up to the one with which they have more than `bytesMax`. */
function upTo(records: Model, bytesMax: number, bytesOf: (record: ModelRecord) => number): Model {
  let bytes = 0;
  const at = records.findIndex((record) => (bytes += bytesOf(record)) > bytesMax);
  return at < 0 ? records : records.slice(0, at + 1);
}
