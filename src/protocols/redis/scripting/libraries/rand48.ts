// The numbers of math.random after math.randomseed. Redis takes them from lrand48 of POSIX, so a
// script that assigns users to groups by a seed assigns them alike here.

const multiplier = 0x5_deec_e66dn;
const increment = 0xbn;
const seedEnd = 0x330en;
const valueMax = 2 ** 31 - 1;

/** From 0 to below 1. The lower 32 bits of the seed count. */
export function rand48(seed: number): () => number {
  let state = (BigInt(seed >>> 0) << 16n) | seedEnd;
  return () => {
    state = BigInt.asUintN(48, state * multiplier + increment);
    return (Number(state >> 17n) % valueMax) / valueMax;
  };
}
