// Checks determinism: a seed gives the same run in other processes, beside other threads, after
// other runs, and on a busy machine.

import type { SimOptions } from "./options.ts";
import { playAll } from "./workload/players.ts";

/**
 * Plays the runs of `seeds` again, from the last one on, two at a time; returns a line for each
 * whose hash is another than in `hashes`.
 */
export async function playAgain(
  seeds: readonly number[],
  hashes: ReadonlyMap<number, number>,
  wanted: Partial<SimOptions>,
): Promise<string[]> {
  const apart: string[] = [];
  let played = 0;
  await playAll({
    jobs: 2,
    orders: seeds.toReversed().map((seed) => ({ seed, wanted })),
    withOtherThreads: true,
    onPlayed: ({ report: { options, hash, failure } }) => {
      played++;
      if (hash !== hashes.get(options.seed)) {
        apart.push(`seed ${options.seed} went another way: ${failure ?? "no failure"}`);
      }
      return true;
    },
  });
  if (played !== seeds.length) {
    apart.push(`only ${played} of ${seeds.length} runs were played again`);
  }
  return apart;
}
