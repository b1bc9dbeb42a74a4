// The bytes of a log's segment in memory. A power cut may leave any subset of the 512-byte sectors
// of the write under way. What a killed process or a failed write leaves of it is read like the
// rest, and is gone with the power unless it was written again.

import { compareBytes } from "../../../src/base/index.ts";
import type { Rng } from "../../../src/base/index.ts";
import type { Device, EffectKind } from "./device.ts";

export const sectorBytes = 512;

export interface Segment {
  readonly sequence: number;
  /** What a reader sees. */
  bytes: Uint8Array;
  /** What is on the disk, from when that may be less until it is the same again. */
  durable?: Uint8Array | undefined;
}

export interface Write {
  readonly segment: Segment;
  readonly bytes: Uint8Array;
  readonly offset: number;
}

export function writeBytes(
  device: Device,
  kind: EffectKind,
  write: Write,
  whenWhole: () => void,
): Promise<void> {
  const { segment, bytes, offset } = write;
  return device.write(kind, {
    whole: () => {
      const end = offset + bytes.length;
      segment.bytes = overlay(segment.bytes, write, offset, end);
      segment.durable &&= overlay(segment.durable, write, offset, end);
      whenWhole();
    },
    torn: (rng, power) => {
      if (!power) {
        segment.durable ??= segment.bytes.slice();
      }
      tear(write, rng);
    },
  });
}

/** `target` with bytes from..to of `write` in it; a longer one where they go beyond its end. */
function overlay(
  target: Uint8Array,
  { bytes, offset }: Write,
  from: number,
  to: number,
): Uint8Array {
  let taken = target;
  if (to > target.length) {
    taken = new Uint8Array(Math.ceil(to / sectorBytes) * sectorBytes);
    taken.set(target);
  }
  taken.set(bytes.subarray(from - offset, to - offset), from);
  return taken;
}

/** Nothing, everything, a prefix to any byte, or any sectors of it. */
function tear(write: Write, rng: Rng): void {
  const { segment, bytes, offset } = write;
  const mode = rng.below(4);
  const end = offset + bytes.length;
  const cut = offset + rng.below(bytes.length + 1);
  if (mode < 3) {
    const to = mode === 0 ? offset : mode === 1 ? end : cut;
    segment.bytes = overlay(segment.bytes, write, offset, to);
    return;
  }
  for (let from = offset; from < end;) {
    const to = Math.min(end, (Math.floor(from / sectorBytes) + 1) * sectorBytes);
    if (rng.below(2) === 1) {
      segment.bytes = overlay(segment.bytes, write, from, to);
    }
    from = to;
  }
}

/**
 * The power goes: sectors that were in the page cache alone may have got to the disk or not. True
 * when any are lost.
 */
export function dropCache(segments: readonly Segment[], rng: Rng): boolean {
  let isLess = false;
  for (const segment of segments) {
    const { bytes, durable } = segment;
    segment.durable = undefined;
    const losesAll = rng.below(2) === 0;
    for (let from = 0; durable !== undefined && from < bytes.length; from += sectorBytes) {
      const sector = bytes.subarray(from, from + sectorBytes);
      const below = new Uint8Array(sector.length);
      below.set(durable.subarray(from, from + sectorBytes));
      if (compareBytes(sector, below) !== 0 && (losesAll || rng.below(2) === 0)) {
        sector.set(below);
        isLess = true;
      }
    }
  }
  return isLess;
}
