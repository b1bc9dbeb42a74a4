// Counts the events of a random run.

export interface Tally {
  transactions: number;
  pauses: number;
  aborts: number;
  ranges: number;
  missing: number;
  checkpoints: number;
  crashes: number;
  lostBatches: number;
  /** Written by redos in parts. */
  redoBatches: number;
  compactions: number;
  sweeps: number;
  lateRecords: number;
  patches: number;
  /** Values whose number was told without reading them. */
  numbers: number;
  /** Of a pinned revision that was compacted since. */
  compactedVisits: number;
}

export function emptyTally(): Tally {
  return {
    transactions: 0,
    pauses: 0,
    aborts: 0,
    ranges: 0,
    missing: 0,
    checkpoints: 0,
    crashes: 0,
    lostBatches: 0,
    redoBatches: 0,
    compactions: 0,
    sweeps: 0,
    lateRecords: 0,
    patches: 0,
    numbers: 0,
    compactedVisits: 0,
  };
}
