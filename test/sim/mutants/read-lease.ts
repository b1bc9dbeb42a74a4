// Mutants of the leader's lease on reading.

import type { Mutant } from "./mutant.ts";

/** Each needs faults that seldom come together in ordinary runs. */
const flagsFor = (faults: string): readonly string[] => ["--lease-reads", "--faults", faults];
/** Two clocks at their limits, and a leader that loses the member on which it relies. */
const flagsForClocks = flagsFor("lostSupporter,drift");

export const readLeaseMutants: readonly Mutant[] = [
  {
    name: "lease-tick-too-long",
    bug: "a member tells a promise that is one tick longer than the one that it keeps",
    file: "src/node/loop/election-promise.ts",
    find: "(electionTicksOf(config) - 1) * tickMsMin(config)",
    replace: "electionTicksOf(config) * tickMsMin(config)",
    flags: flagsForClocks,
  },
  {
    name: "lease-without-drift",
    bug: "a lease counts on clocks that run evenly",
    file: "src/raft/read-lease.ts",
    find: "forMs: (promiseMs * slowestFifths) / fastestFifths",
    replace: "forMs: promiseMs",
    flags: flagsForClocks,
  },
  {
    name: "lease-survives-handover",
    bug: "a leader reads by its lease after it has told another member to take over",
    file: "src/raft/read-lease.ts",
    find: "    this.#hasAbdicated = true;\n",
    replace: "",
    flags: flagsFor("handover"),
  },
  {
    name: "lease-asleep",
    bug: "a lease goes by the monotonic clock alone, which stands still while the machine sleeps",
    file: "src/raft/read-lease.ts",
    find: "Math.max(elapsedMs, wallElapsedMs) < promise.forMs && wallElapsedMs > elapsedMs - wallSlackMs",
    replace: "elapsedMs < promise.forMs",
    flags: flagsFor("staleLeader"),
  },
  {
    name: "restart-votes-at-once",
    bug: "a member that restarts gives its vote although a leader may count on it",
    file: "src/node/loop/make-raft.ts",
    find: "restartPromiseTicks(config, incarnations)",
    replace: "0 * restartPromiseTicks(config, incarnations)",
    flags: flagsForClocks,
  },
];
