// The distance functions of vector indexes. They add in doubles, which no 32-bit float overflows.

import type { DistanceFunction } from "../catalog/schema.ts";
import { floatBytes } from "../vectors/index.ts";

/** How far the floats from `offset` on are from the search vector; less is nearer. */
export type Measure = (floats: DataView, offset: number) => number;

function euclidean(vector: Float32Array): Measure {
  return (floats, offset) => {
    let sum = 0;
    for (let at = 0; at < vector.length; at++) {
      const difference = floats.getFloat32(offset + floatBytes * at, true) - (vector[at] as number);
      sum += difference * difference;
    }
    return Math.sqrt(sum);
  };
}

function negatedDotProduct(vector: Float32Array): Measure {
  return (floats, offset) => {
    let product = 0;
    for (let at = 0; at < vector.length; at++) {
      product += floats.getFloat32(offset + floatBytes * at, true) * (vector[at] as number);
    }
    return -product;
  };
}

/** A vector of zeros has no direction, and counts as orthogonal to all. */
function cosine(vector: Float32Array): Measure {
  const ownSquares = vector.reduce((sum, float) => sum + float * float, 0);
  return (floats, offset) => {
    let product = 0;
    let squares = 0;
    for (let at = 0; at < vector.length; at++) {
      const float = floats.getFloat32(offset + floatBytes * at, true);
      product += float * (vector[at] as number);
      squares += float * float;
    }
    // One root of both gives exactly 0 for equal vectors.
    const similarity = product === 0 ? 0 : product / Math.sqrt(squares * ownSquares);
    return Math.max(0, Math.min(2, 1 - similarity));
  };
}

export const measures: Readonly<Record<DistanceFunction, (vector: Float32Array) => Measure>> = {
  COSINE: cosine,
  DOT_PRODUCT: negatedDotProduct,
  EUCLIDEAN: euclidean,
};

/** As AWS reports a distance: in 32 bits, unless it is too large for them. */
export function scoreOf(distanceFunction: DistanceFunction, distance: number): number {
  const score = distanceFunction === "DOT_PRODUCT" ? -distance : distance;
  return Number.isFinite(Math.fround(score)) ? Math.fround(score) : score;
}
