// The options of a simulation run: drawn from the seed, and printed on failure so that a replay can
// pin or omit some of them.

import { type Rng, SeededRng } from "../../src/base/index.ts";

export const faultKinds = [
  "crash",
  "powerCut",
  "crashAll",
  "effectCrash",
  "stop",
  "pause",
  "partition",
  "isolate",
  "oneWay",
  "bridge",
  "ring",
  "loss",
  "duplication",
  "reordering",
  "delay",
  "drift",
  "wallJump",
  "slowDisk",
  "diskFull",
  "writeError",
  "logRot",
  "stateRot",
  "moveLeader",
  "handover",
  "staleLeader",
  "fallenLeader",
  "leaveBehind",
  "tornOverwrite",
  "membership",
  "readError",
  "diskLost",
  "diskSetBack",
  "lostSupporter",
  "stalledReads",
] as const;

export type FaultKind = (typeof faultKinds)[number];

export interface SimOptions {
  readonly seed: number;
  readonly members: number;
  /** Faults that this run meets. */
  readonly faults: readonly FaultKind[];
  /** Length of the first phase, with faults; simulated seconds. */
  readonly faultSecs: number;
  /** Whether a second phase follows, in which a quorum is healed and must make progress. */
  readonly heals: boolean;
  /** Mean time between two faults, milliseconds. */
  readonly faultEveryMs: number;
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  readonly electionTickAdvance: boolean;
  readonly snapshotCount: number;
  readonly catchUpEntries: number;
  readonly segmentBytes: number;
  readonly memoryBudgetBytes: number;
  /** Small: a log goes to a member in many messages, and may stop in the middle. */
  readonly messageSizeBytesMax: number;
  readonly pageSizeBytesMax: number;
  readonly blockSizeBytesTarget: number;
  readonly groupPagesMax: number;
  readonly redoSizeBytesMax: number;
  /** Keys that a deletion finds or writes before it yields. */
  readonly stepKeysMax: number;
  readonly progressNotifyIntervalMs: number;
  readonly introductionIntervalMs: number;
  readonly clients: number;
  readonly watchers: number;
  readonly keys: number;
  readonly valueBytesMax: number;
  /** Mean time between an answer and the next request of a client, milliseconds. */
  readonly thinkMs: number;
  /** A client gives up on a request after this, and does not know its outcome. */
  readonly patienceMs: number;
  readonly leaseTtlSecondsMax: number;
  readonly compactEveryMs: number;
  /** Some reads of the disk take so much longer, milliseconds at most. */
  readonly readTailMs: number;
  /** Whether members are read from while they put a received state in place. */
  readonly readsDuringInstall: boolean;
  /** How long a state is on its way to a member, while the log goes on, milliseconds. */
  readonly transferMs: number;
  /** Members that begin with the previous release, while others ask for the level of this one. */
  readonly olderMembers: number;
  /** Whether this version founds the cluster, or it stands for one that was upgraded at level 0. */
  readonly isNewCluster: boolean;
  /** Whether there are users, and authentication is turned on and off. */
  readonly auth: boolean;
  /** Whether there are Redis clients, too. */
  readonly redis: boolean;
  /** Whether Redis clients, if there are any, run scripts, too. */
  readonly scripts: boolean;
  /** Whether further ones use streams, store large results, and send random commands. */
  readonly allCommands: boolean;
  /** Whether Redis clients, if there are any, do nothing but use a cache and publish. */
  readonly cache: boolean;
  /** Whether there are DynamoDB clients, too. */
  readonly dynamodb: boolean;
  /** Whether leaders read by a lease, as soon as all members know how. */
  readonly leaseReads: boolean;
  /** None by default, since a run must end without garbage. */
  readonly trashRetentionMs?: number;
}

export function pick<T>(rng: Rng, choices: readonly T[]): T {
  return choices[rng.below(choices.length)] as T;
}

/** Chosen by streams of their own, so that all else is what the seed gave before these. */
const laterKinds: ReadonlyMap<FaultKind, { readonly stream: number; readonly oneIn: number }> =
  new Map([
    ["readError", { stream: 11, oneIn: 4 }],
    // Not possible in every run that has them.
    ["diskLost", { stream: 15, oneIn: 2 }],
    ["diskSetBack", { stream: 16, oneIn: 2 }],
    // Only where leaders read by a lease, which it attacks.
    ["lostSupporter", { stream: 22, oneIn: 2 }],
    ["stalledReads", { stream: 41, oneIn: 3 }],
  ]);

function chooseFaults(seed: number, rng: SeededRng, leaseReads: boolean): FaultKind[] {
  const none = rng.below(12) === 0;
  const percent = pick(rng, [15, 30, 50, 80]);
  const chosen = faultKinds.filter((kind) => {
    if (kind === "lostSupporter" && !leaseReads) {
      return false;
    }
    const later = laterKinds.get(kind);
    return later === undefined
      ? rng.below(100) < percent
      : new SeededRng(seed, later.stream).below(later.oneIn) === 0;
  });
  // It is possible only while no other disk is damaged, so it is chosen more often.
  if (!chosen.includes("stateRot") && new SeededRng(seed, 97).below(3) === 0) {
    chosen.push("stateRot");
  }
  return none ? [] : chosen;
}

/** A follower whose reads hang needs a snapshot only if the leader soon drops its log. */
const shortLog: Partial<SimOptions> = { snapshotCount: 10, catchUpEntries: 0, segmentBytes: 4096 };

export function chooseOptions(seed: number, overrides: Partial<SimOptions> = {}): SimOptions {
  const rng = new SeededRng(seed, 1);
  const heartbeatIntervalMs = pick(rng, [50, 100, 100, 200]);
  const tiny = rng.below(3) > 0;
  const leaseReads = overrides.leaseReads ?? new SeededRng(seed, 21).below(2) === 0;
  const usesStore = new SeededRng(seed, 20).below(3) === 0;
  const cache = overrides.cache ?? (!usesStore && new SeededRng(seed, 25).below(10) === 0);
  const chosen: SimOptions = {
    seed,
    members: pick(rng, [1, 3, 3, 3, 5]),
    faults: chooseFaults(seed, rng, leaseReads),
    faultSecs: pick(rng, [15, 30, 60]),
    heals: true,
    faultEveryMs: pick(rng, [300, 1000, 3000]),
    heartbeatIntervalMs,
    electionTimeoutMs: heartbeatIntervalMs * pick(rng, [5, 10]),
    electionTickAdvance: rng.below(2) === 0,
    snapshotCount: pick(rng, [10, 30, 200, 10_000]),
    catchUpEntries: pick(rng, [0, 3, 10, 100]),
    segmentBytes: pick(rng, [4096, 16_384, 65_536]),
    // The table of known pairs takes 10 kB of a store's share. So the smallest leaves no records in
    // memory, and only the largest leaves some of them most of the time.
    memoryBudgetBytes: tiny ? pick(rng, [2_000, 64_000, 32_000]) : 4 * 1024 * 1024,
    pageSizeBytesMax: tiny ? pick(rng, [256, 512, 2048]) : 8192,
    blockSizeBytesTarget: tiny ? pick(rng, [256, 1024]) : 8192,
    groupPagesMax: tiny ? pick(rng, [4, 16]) : 128,
    redoSizeBytesMax: tiny ? pick(rng, [1_000, 20_000]) : 1024 * 1024,
    progressNotifyIntervalMs: pick(rng, [500, 2_000, 60_000]),
    clients: pick(rng, [2, 4, 8]),
    watchers: pick(rng, [0, 2, 4]),
    keys: pick(rng, [3, 10, 30]),
    valueBytesMax: pick(rng, [16, 16, 200, 2_000]),
    thinkMs: pick(rng, [50, 200, 600]),
    patienceMs: pick(rng, [500, 3_000, 10_000]),
    leaseTtlSecondsMax: pick(rng, [3, 8, 20]),
    compactEveryMs: pick(rng, [500, 3_000, 1_000_000]),
    messageSizeBytesMax: pick(rng, [1, 200, 1024 * 1024]),
    readTailMs: pick(rng, [0, 0, 10, 50]),
    // Likewise.
    auth: new SeededRng(seed, 8).below(4) === 0,
    readsDuringInstall: new SeededRng(seed, 13).below(2) === 0,
    transferMs: pick(new SeededRng(seed, 40), [0, 0, 300, 1_500]),
    // Older ones may stay to the end, and then there is no cache.
    olderMembers: cache ? 0 : pick(new SeededRng(seed, 18), [0, 0, 0, 1, 2]),
    stepKeysMax: pick(new SeededRng(seed, 14), [1, 2, 256]),
    introductionIntervalMs: pick(new SeededRng(seed, 17), [1_000, 3_000, 60_000]),
    isNewCluster: new SeededRng(seed, 61).below(2) === 0,
    redis: usesStore || cache,
    scripts: new SeededRng(seed, 23).below(2) === 0,
    allCommands: new SeededRng(seed, 24).below(3) === 0,
    cache,
    dynamodb: new SeededRng(seed, 70).below(12) === 0,
    leaseReads,
  };
  const hasShortLog =
    (overrides.faults ?? chosen.faults).includes("stalledReads") &&
    new SeededRng(seed, 42).below(2) === 0;
  return { ...chosen, ...(hasShortLog && shortLog), ...overrides };
}

/** The healed quorum answers everything within this, simulated milliseconds. */
export const answerWithinMs = 30_000;

/** What shrinking may lower, and to what. */
export const phaseOptions: readonly {
  readonly name: "faultSecs" | "clients" | "watchers" | "members" | "valueBytesMax" | "keys";
  readonly values: readonly number[];
}[] = [
  { name: "faultSecs", values: [1, 2, 4, 8, 16, 32] },
  { name: "watchers", values: [0, 1, 2] },
  { name: "clients", values: [1, 2, 4] },
  { name: "members", values: [1, 3] },
  { name: "valueBytesMax", values: [16] },
  { name: "keys", values: [3, 10] },
];
