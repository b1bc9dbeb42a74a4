// Lists of numbers.

/**
 * At least 0. Unlike `Math.max(...values)` it takes any number of them without a stack overflow.
 */
export function greatestOf(values: readonly number[]): number {
  return values.reduce((greatest, value) => Math.max(greatest, value), 0);
}
