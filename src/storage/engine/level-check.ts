// Checks a LevelDB store for damage.

import { CorruptionError, bytesToHex } from "../../base/index.ts";
import type { Engine } from "./engine.ts";
import { openStored } from "./engine-records.ts";
import { openLevel } from "./level-engine.ts";
import { loadValues, scanStored } from "./level-reader.ts";
import type { Database, StoredRow } from "./level-reader.ts";
import type { ValueLog } from "./value-log.ts";

/** What a check of a store needs beside reading it. */
export interface CheckedEngine {
  readonly engine: Engine;
  /**
   * Reads every row in both ways, in order and by key (a filter in front of each table may deny
   * what is there), and goes on behind damage. Resolves with the number of rows.
   */
  verifyRows(report: RowReport): Promise<number>;
}

export interface RowReport {
  onDamage(error: CorruptionError): void;
  /** Called now and then with the bytes read so far. */
  onProgress(bytes: number): void;
}

/** As `openLevelEngine`, for a check: no file of the value log is changed. */
export async function openLevelForCheck(directory: string): Promise<CheckedEngine> {
  const { database, values, engine } = await openLevel(directory, { isShadow: true });
  return { engine, verifyRows: (report) => verifyRows(database, values, report) };
}

async function verifyRows(
  database: Database,
  values: ValueLog,
  report: RowReport,
): Promise<number> {
  let rows = 0;
  let bytes = 0;
  const range = { from: new Uint8Array(0), to: undefined };
  for await (const chunk of scanStored(database, undefined, range)) {
    const again = await database.getMany(chunk.map(([key]) => key));
    for (const [i, row] of chunk.entries()) {
      try {
        bytes += await verifyRow(values, row, again[i]);
      } catch (error) {
        if (!(error instanceof CorruptionError)) {
          throw error;
        }
        report.onDamage(error);
      }
    }
    rows += chunk.length;
    report.onProgress(bytes);
  }
  return rows;
}

/** Resolves with the bytes read. Throws CorruptionError. */
async function verifyRow(
  values: ValueLog,
  [key, stored]: StoredRow,
  again: Uint8Array | undefined,
): Promise<number> {
  const [value] = await loadValues(values, [key], [openStored(key, stored)]);
  // An earlier version of the row is no damage (readNewest tells why).
  if (again === undefined) {
    throw new CorruptionError(
      `key ${bytesToHex(key)} is there when all rows are read in order, and not when it is ` +
        "asked for",
    );
  }
  return key.length + (value as Uint8Array).length;
}
