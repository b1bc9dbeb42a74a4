// Finds the members of a sorted set that lie in a circle or a box. A search reads up to nine cells
// of a grid: the one of its center, and those around it that the shape can reach into. The cells
// are chosen as large as the shape needs.

import { type ScoreRange, scoreRange } from "../../../../state/keyspace/index.ts";
import {
  angleOf,
  arcsine,
  cosine,
  distanceOf,
  latitudeDistanceOf,
  sine,
  toDegrees,
  toRadians,
} from "./distance.ts";
import {
  cellOf,
  cellScores,
  latitudeMax,
  longitudeMax,
  type Position,
  positionOf,
} from "./hash.ts";

/** In meters. */
export type Shape =
  { readonly radius: number } | { readonly width: number; readonly height: number };

const bitsMax = 26;
/** Redis looks at the cells in this order; [columns to the east, rows to the north]. */
const around = [
  [0, 0],
  [0, 1],
  [0, -1],
  [1, 0],
  [-1, 0],
  [1, 1],
  [-1, 1],
  [1, -1],
  [-1, -1],
] as const;

/** How far the shape reaches from its center, in degrees. */
function estimatedCostOf({ latitude }: Position, shape: Shape): Position {
  const [width, height] =
    "radius" in shape ? [shape.radius, shape.radius] : [shape.width / 2, shape.height / 2];
  const extent = toDegrees(angleOf(height));
  // Degrees of longitude are shortest where the shape is nearest to a pole.
  const farthest = Math.abs(latitude) + extent;
  const chord = farthest < 90 ? sine(Math.min(angleOf(width), Math.PI) / 2) : 1;
  const ratio = chord / cosine(toRadians(Math.min(farthest, 90)));
  return {
    latitude: extent,
    longitude: ratio < 1 ? toDegrees(2 * arcsine(ratio)) : 2 * longitudeMax,
  };
}

/** How many bits cells have at first: as Redis estimates it, so that results have its order. */
function bitsFor(radius: number, latitude: number): number {
  const equatorHalf = 20037726.37;
  let bits = -1;
  for (let extent = radius; extent < equatorHalf && bits < 2 * bitsMax; extent *= 2) {
    bits++;
  }
  const poleward = Math.abs(latitude) > 80 ? 2 : Math.abs(latitude) > 66 ? 1 : 0;
  return Math.max(1, Math.min(bitsMax, bits - poleward));
}

interface Span {
  readonly cell: number;
  /** Whether the shape reaches into the cell before and into the one behind. */
  readonly before: boolean;
  readonly behind: boolean;
  /** Whether it reaches no further. */
  readonly isCovered: boolean;
}

function spanOf(value: number, from: number, to: number, max: number, bits: number): Span {
  const cells = 2 ** bits;
  const cell = cellOf(value, max, cells);
  const size = (2 * max) / cells;
  const start = -max + cell * size;
  const [before, behind] = [start - from, to - (start + size)];
  return {
    cell,
    before: before >= 0,
    behind: behind >= 0,
    isCovered: Math.max(before, behind) <= size,
  };
}

/** Ranges of scores, [start, end). */
function cellsOf(center: Position, shape: Shape): (readonly [number, number])[] {
  const { longitude, latitude } = center;
  const extent = estimatedCostOf(center, shape);
  const south = Math.max(-latitudeMax, latitude - extent.latitude);
  const north = Math.min(latitudeMax, latitude + extent.latitude);
  const [west, east] = [longitude - extent.longitude, longitude + extent.longitude];
  const radius =
    "radius" in shape ? shape.radius : Math.sqrt(shape.width ** 2 + shape.height ** 2) / 2;
  let bits = bitsFor(radius, latitude);
  let columns = spanOf(longitude, west, east, longitudeMax, bits);
  let rows = spanOf(latitude, south, north, latitudeMax, bits);
  while (bits > 1 && !(columns.isCovered && rows.isCovered)) {
    bits--;
    columns = spanOf(longitude, west, east, longitudeMax, bits);
    rows = spanOf(latitude, south, north, latitudeMax, bits);
  }
  const cells = 2 ** bits;
  const ranges = new Map<number, readonly [number, number]>();
  for (const [toEast, toNorth] of around) {
    const row = rows.cell + toNorth;
    const isReached =
      (toEast === 0 || (toEast > 0 ? columns.behind : columns.before)) &&
      (toNorth === 0 || (toNorth > 0 ? rows.behind : rows.before));
    if (isReached && row >= 0 && row < cells) {
      // Behind the last column is the first one.
      const range = cellScores((columns.cell + toEast + cells) % cells, row, bits);
      ranges.set(range[0], range);
    }
  }
  return [...ranges.values()];
}

function isInside(center: Position, position: Position, shape: Shape, distance: number): boolean {
  if ("radius" in shape) {
    return distance <= shape.radius;
  }
  const sameLatitude = { longitude: center.longitude, latitude: position.latitude };
  return (
    latitudeDistanceOf(center, position) <= shape.height / 2 &&
    distanceOf(sameLatitude, position) <= shape.width / 2
  );
}

/** Where the members of the shape are in a sorted set, among others. */
export function rangesOf(center: Position, shape: Shape): ScoreRange[] {
  return cellsOf(center, shape).map(([start, end]) =>
    scoreRange({ score: start, isExclusive: false }, { score: end, isExclusive: true }),
  );
}

/** In meters, from the center to the member of this score. Undefined outside of the shape. */
export function distanceWithin(center: Position, shape: Shape, score: number): number | undefined {
  const position = positionOf(score);
  const distance = distanceOf(center, position);
  return isInside(center, position, shape, distance) ? distance : undefined;
}
