// The replicated clock. It is monotonic, and all stored times are by it. Clients see Unix time,
// which is the clock plus an offset. So a correction of the date changes no time to live
// (docs/decisions/data-clock.md).

import { readU64, writeU64 } from "../../../base/index.ts";
import type { DataReader, DataWriter } from "../data-store.ts";
import { clockKey } from "../records.ts";

export interface ClockOffset {
  /** Unix time minus the clock. */
  readonly clockOffsetMs: number;
}

export interface StateClock extends ClockOffset {
  readonly clockMs: number;
}

export function readClock(reader: DataReader): StateClock {
  const record = reader.value(clockKey);
  const clockMs = record === undefined ? 0 : readU64(record, 0);
  return { clockMs, clockOffsetMs: record?.length === 16 ? readU64(record, 8) - clockMs : 0 };
}

/** The clock never goes back. The offset stays unless one is given. */
export function moveClock(
  reader: DataReader,
  writer: DataWriter,
  toMs: number,
  offsetMs?: number,
): void {
  const old = readClock(reader);
  const clockMs = Math.max(old.clockMs, toMs);
  const clockOffsetMs = offsetMs ?? old.clockOffsetMs;
  if (clockMs === old.clockMs && clockOffsetMs === old.clockOffsetMs) {
    return;
  }
  const record = new Uint8Array(clockOffsetMs === 0 ? 8 : 16);
  writeU64(record, 0, clockMs);
  if (clockOffsetMs !== 0) {
    writeU64(record, 8, clockMs + clockOffsetMs);
  }
  writer.put(clockKey, record);
}

/**
 * What the clock would be at `wallMs` if it had gone on while all members were down. A negative
 * offset is left out: the wall clocks that caused it may have been set right meanwhile, and keys
 * would expire early by as much.
 */
export function resumedClockMs({ clockMs, clockOffsetMs }: StateClock, wallMs: number): number {
  return Math.max(clockMs, wallMs - Math.max(0, clockOffsetMs));
}

export function toUnixMs({ clockOffsetMs }: ClockOffset, clockMs: number): number {
  return shifted(clockMs, clockOffsetMs);
}

export function fromUnixMs({ clockOffsetMs }: ClockOffset, unixMs: number): number {
  return shifted(unixMs, -clockOffsetMs);
}

/** 0 stands for no time at all, so it stays, and nothing else becomes it. */
function shifted(timeMs: number, byMs: number): number {
  return timeMs <= 0 || byMs === 0
    ? timeMs
    : Math.min(Math.max(1, timeMs + byMs), Number.MAX_SAFE_INTEGER);
}
