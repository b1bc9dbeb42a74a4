// Geohashes: encodes a position as the score of a sorted set. Longitude and latitude have 26 bits
// each, the column and row in a grid over the earth. Their bits are interleaved, so that all
// positions of a larger cell are one range of scores.

export interface Position {
  readonly longitude: number;
  readonly latitude: number;
}

export const longitudeMax = 180;
/** Of the Mercator projection; what lies beyond has no position. */
export const latitudeMax = 85.05112878;

/** Bits for each direction. */
const bitsMax = 26;
/** Half of them: numbers are taken apart into two, since bit operations have 32 bits. */
const half = 2 ** 13;
const halfScore = 2 ** 26;
const cellsMax = 2 ** bitsMax;

/** Puts a 0 before each of 16 bits. */
function spread(bits: number): number {
  let spaced = bits;
  spaced = (spaced | (spaced << 8)) & 0x00ff_00ff;
  spaced = (spaced | (spaced << 4)) & 0x0f0f_0f0f;
  spaced = (spaced | (spaced << 2)) & 0x3333_3333;
  return (spaced | (spaced << 1)) & 0x5555_5555;
}

/** Takes every second one of 32 bits. */
function squeeze(bits: number): number {
  let dense = bits & 0x5555_5555;
  dense = (dense | (dense >>> 1)) & 0x3333_3333;
  dense = (dense | (dense >>> 2)) & 0x0f0f_0f0f;
  dense = (dense | (dense >>> 4)) & 0x00ff_00ff;
  return (dense | (dense >>> 8)) & 0x0000_ffff;
}

function interleave(column: number, row: number): number {
  const mix = (x: number, y: number) => (spread(x) << 1) | spread(y);
  return (
    mix(Math.floor(column / half), Math.floor(row / half)) * halfScore +
    mix(column % half, row % half)
  );
}

/** Which of `cells` parts of [-max, max] holds `value`. */
export function cellOf(value: number, max: number, cells: number): number {
  return Math.min(cells - 1, Math.floor(((value + max) / (max + max)) * cells));
}

export function scoreOf({ longitude, latitude }: Position): number {
  return interleave(
    cellOf(longitude, longitudeMax, cellsMax),
    cellOf(latitude, latitudeMax, cellsMax),
  );
}

function middleOf(cell: number, max: number): number {
  const start = -max + (cell / cellsMax) * (max + max);
  const end = -max + ((cell + 1) / cellsMax) * (max + max);
  return Math.max(-max, Math.min(max, (start + end) / 2));
}

/** The middle of the cell. Any score stands for a position. */
export function positionOf(score: number): Position {
  const bits = Math.floor(Math.max(0, Math.min(2 ** 54 - 1, score)));
  const high = Math.floor(bits / halfScore);
  const low = bits % halfScore;
  return {
    longitude: middleOf(squeeze(high >>> 1) * half + squeeze(low >>> 1), longitudeMax),
    latitude: middleOf(squeeze(high) * half + squeeze(low), latitudeMax),
  };
}

/**
 * The scores [start, end) of a cell where the earth has 2^bits columns and as many rows.
 */
export function cellScores(column: number, row: number, bits: number): readonly [number, number] {
  const size = 4 ** (bitsMax - bits);
  const start = interleave(column, row) * size;
  return [start, start + size];
}

const alphabet = "0123456789bcdefghjkmnpqrstuvwxyz";

/**
 * The usual text of 11 characters. It has latitudes up to 90 degrees, and more bits than a score.
 */
export function geohashText({ longitude, latitude }: Position): string {
  let bits = interleave(cellOf(longitude, 180, cellsMax), cellOf(latitude, 90, cellsMax));
  // 52 bits are 10 characters and 2 bits, which Redis leaves out.
  bits = Math.floor(bits / 4);
  let text = "0";
  for (let at = 0; at < 10; at++) {
    text = (alphabet[bits % 32] as string) + text;
    bits = Math.floor(bits / 32);
  }
  return text;
}
