// Great-circle distances, with deterministic trigonometry.
//
// Every member must store the same for GEOSEARCHSTORE, whatever version of Node it runs. Math.sin
// and its like may differ in the last bit from one version to another, while sums, products and
// square roots never do. So the functions here are made of these.

import type { Position } from "./hash.ts";

/** Of the sphere, in meters. */
const earthRadius = 6372797.560856;
const radiansPerDegree = Math.PI / 180;

/** Coefficients of x, x^3, x^5 and so on, the last one first. */
const sineTerms = seriesOf(11, (n) => -1 / (2 * n * (2 * n + 1)));
const arcsineTerms = seriesOf(28, (n) => ((2 * n - 1) * (2 * n - 1)) / (2 * n * (2 * n + 1)));

function seriesOf(length: number, factor: (n: number) => number): Float64Array {
  const terms = [1];
  for (let n = 1; n < length; n++) {
    terms.unshift((terms[0] as number) * factor(n));
  }
  return Float64Array.from(terms);
}

function sumOf(terms: Float64Array, x: number): number {
  const square = x * x;
  let sum = 0;
  // With `for of`, V8 allocates each term.
  for (let at = 0; at < terms.length; at++) {
    sum = sum * square + (terms[at] as number);
  }
  return sum * x;
}

/** For -pi to pi. */
export function sine(angle: number): number {
  const size = Math.abs(angle);
  const value = sumOf(sineTerms, size > Math.PI / 2 ? Math.PI - size : size);
  return angle < 0 ? -value : value;
}

/** For -pi/2 to pi/2. */
export function cosine(angle: number): number {
  return sine(Math.PI / 2 - Math.abs(angle));
}

/** For 0 to 1; more is taken for 1. */
export function arcsine(value: number): number {
  return value <= 0.5
    ? sumOf(arcsineTerms, value)
    : Math.PI / 2 - 2 * sumOf(arcsineTerms, Math.sqrt(Math.max(0, 1 - value) / 2));
}

export function toRadians(degrees: number): number {
  return degrees * radiansPerDegree;
}

export function toDegrees(radians: number): number {
  return radians / radiansPerDegree;
}

/** The angle between two positions, seen from the center of the earth. */
export function angleOf(meters: number): number {
  return meters / earthRadius;
}

/** In meters along a great circle, by the haversine formula. */
export function distanceOf(a: Position, b: Position): number {
  const latitudeA = toRadians(a.latitude);
  const latitudeB = toRadians(b.latitude);
  const u = sine((latitudeB - latitudeA) / 2);
  const v = sine((toRadians(b.longitude) - toRadians(a.longitude)) / 2);
  const square = u * u + cosine(latitudeA) * cosine(latitudeB) * v * v;
  return 2 * earthRadius * arcsine(Math.sqrt(square));
}

/** Between the parallels of two positions, in meters. */
export function latitudeDistanceOf(a: Position, b: Position): number {
  return earthRadius * Math.abs(toRadians(a.latitude) - toRadians(b.latitude));
}
