// Which peers a member rejects because of their introduction.

import { beforeEach, expect, test, vi } from "vitest";
import {
  release02Level,
  release03Level,
  silentLogger,
  toClusterId,
  toMemberId,
} from "../../../src/base/index.ts";
import type { MemberId } from "../../../src/base/index.ts";
import { Membership } from "../../../src/state/membership/index.ts";
import { DataClock } from "../../../src/node/expiry/data-clock.ts";
import { FeatureAgreement } from "../../../src/node/members/feature-agreement.ts";
import type { ElectionPromise } from "../../../src/node/loop/election-promise.ts";
import { Introductions } from "../../../src/node/peers/introductions.ts";
import type { RaftStatus } from "../../../src/raft/index.ts";
import { Incarnations } from "../../../src/storage/index.ts";
import type { IncarnationRecord } from "../../../src/storage/index.ts";
import { Introduction } from "../../../src/wire/index.ts";

const [newcomer, started, stranger] = [1n, 2n, 3n].map(toMemberId) as [
  MemberId,
  MemberId,
  MemberId,
];

const common = { peerUrls: [], clientUrls: [], isLearner: false };
let membership: Membership;
const removed = new Set<MemberId>();
let levelInUse = 0;
let applied = 0;
let written: IncarnationRecord | undefined;
let match = 0;
let introductions: Introductions;

/** As the member is after a restart: it knows what is written. */
async function restart(): Promise<void> {
  const store = {
    record: written,
    logStart: written?.own.start,
    write: (record: IncarnationRecord) => {
      written = record;
      return Promise.resolve();
    },
    writeLogStart: () => Promise.resolve(),
  };
  const progress = new Map([[started, { match }]]);
  introductions = new Introductions(
    {
      raft: () =>
        ({
          term: 5,
          role: "leader",
          applied,
          lastIndex: applied,
          progress,
        }) as unknown as RaftStatus,
      membership: () => membership,
      isRemoved: (id) => removed.has(id),
      introduced: () => {},
      onFatal: (error) => {
        throw error;
      },
    },
    await Incarnations.begin(store, () => 1n),
    new FeatureAgreement(
      release03Level,
      {
        level: () => levelInUse,
        others: () => [],
        isFounding: () => false,
        linearize: () => Promise.resolve(),
        raise: () => Promise.reject(new Error()),
      },
      silentLogger,
    ),
    new DataClock({ monotonicMs: () => 0, wallMs: () => 0 }, () => false),
    { toldMs: 900 } as ElectionPromise,
    silentLogger,
  );
}

beforeEach(async () => {
  membership = Membership.bootstrap(toClusterId(9n), [
    { ...common, id: newcomer, name: "" },
    { ...common, id: started, name: "b" },
  ]);
  removed.clear();
  applied = 0;
  written = undefined;
  match = 0;
  levelInUse = 0;
  await restart();
});

const usual = {
  directoryId: 10n,
  start: 3,
  nonce: 30n,
  term: 5,
  lastIndex: 100,
  appliedIndex: 90,
  featureLevel: release03Level,
  dataClockMs: 0,
  timeSource: undefined,
  wallClockMs: 0,
  earlierNonces: [10n, 20n],
  promiseMs: 0,
  follows: true,
  origin: 0,
};

const later = { start: 4, nonce: 40n, earlierNonces: [10n, 20n, 30n] };

function judge(id: MemberId, told: Partial<Introduction>): Promise<string | undefined> {
  return introductions.expect(id)(Introduction.encode({ ...usual, ...told }));
}

test("who does not know what the cluster uses is refused until it was upgraded", async () => {
  expect(await judge(started, { featureLevel: release02Level })).toBeUndefined();
  levelInUse = release03Level;
  expect(await judge(started, { featureLevel: release02Level })).toBe("featureLevel");
  expect(introductions.features.isOutdated(started)).toBe(true);
  expect(await judge(started, { featureLevel: release03Level })).toBeUndefined();
  expect(introductions.features.isOutdated(started)).toBe(false);
  // Release 0.1 does not introduce itself.
  expect(introductions.features.heard(started, 0)).toBe(false);
});

test("who was removed is not told to upgrade", async () => {
  levelInUse = release03Level;
  vi.spyOn(membership, "isRemoved").mockReturnValue(true);
  expect(await judge(started, { featureLevel: release02Level })).toBeUndefined();
});

test("origins count only where both members know theirs", async () => {
  expect(await judge(started, { origin: 8 })).toBeUndefined();
  membership = Membership.bootstrap(toClusterId(9n), membership.members(), 7);
  expect(await judge(started, { origin: 8 })).toBe("origin");
  expect(introductions.isRefused(started)).toBe(true);
  expect(await judge(started, { origin: 0 })).toBeUndefined();
  expect(await judge(started, { origin: 7 })).toBeUndefined();
});

test("a member stops when most voters have another origin, by their last word", async () => {
  const self = { ...common, id: toMemberId(4n), name: "" };
  membership = Membership.bootstrap(toClusterId(9n), [...membership.members(), self], 7);
  await judge(started, { origin: 8 });
  await judge(stranger, { origin: 8 });
  await judge(started, { origin: 7 });
  await judge(newcomer, { origin: 8 });
  await expect(judge(started, { origin: 8 })).rejects.toThrow("did not begin with the same data");
});

test("who was never met is welcome, with an empty log only if it never had another", async () => {
  expect(await judge(started, {})).toBeUndefined();
  expect(await judge(newcomer, { lastIndex: 1, appliedIndex: 1 })).toBeUndefined();
  expect(await judge(stranger, { lastIndex: 0, appliedIndex: 0 })).toBeUndefined();
});

test("a member that has published itself had entries", async () => {
  expect(await judge(started, { lastIndex: 1, appliedIndex: 1 })).toBe("diskLost");
  expect(introductions.isRefused(started)).toBe(true);
  expect(await judge(started, {})).toBeUndefined();
  expect(introductions.isRefused(started)).toBe(false);
});

test("what a new member said while its log was empty may arrive after its name", async () => {
  const hear = introductions.expect(newcomer);
  membership.setAttributes(newcomer, "a", []);
  const empty = { lastIndex: 0, appliedIndex: 0 };
  expect(await hear(Introduction.encode({ ...usual, ...empty }))).toBeUndefined();
  // A later start on an empty disk is another matter.
  expect(await judge(newcomer, { ...empty, ...later })).toBe("diskLost");
});

test("members that are gone for good are forgotten", async () => {
  await judge(started, {});
  await judge(stranger, {});
  removed.add(started);
  await judge(newcomer, {});
  expect([...(written?.peers.keys() ?? [])]).toEqual([stranger, newcomer]);
});

test("notifies when the log has advanced, whoever was told of it meanwhile", () => {
  applied = 7;
  introductions.own();
  expect(introductions.takeProgress()).toBe(true);
  expect(introductions.takeProgress()).toBe(false);
});

test.each([
  ["the same start again", {}, undefined],
  ["the same start, whose log was cut since", { lastIndex: 80 }, undefined],
  ["a later start", later, undefined],
  ["another directory", { directoryId: 11n, start: 9, nonce: 90n }, "diskLost"],
  ["an earlier start", { start: 2, nonce: 20n }, "diskSetBack"],
  ["a second copy that was started as often", { nonce: 31n }, "diskSetBack"],
  [
    "a second copy that was started more often",
    { start: 5, nonce: 50n, earlierNonces: [10n, 20n, 31n, 40n] },
    "diskSetBack",
  ],
  [
    "a later start that tells of this one",
    { start: 5, nonce: 50n, earlierNonces: [10n, 20n, 30n, 40n] },
    undefined,
  ],
  [
    "a start so late that this one is not told any more",
    { start: 5, nonce: 50n, earlierNonces: [40n] },
    undefined,
  ],
  ["a later start that lacks entries", { ...later, lastIndex: 89 }, "diskSetBack"],
  ["a later start with just these", { ...later, lastIndex: 90 }, undefined],
] as const)("%s is remembered over restarts", async (_name, told, verdict) => {
  expect(await judge(started, {})).toBeUndefined();
  await restart();
  expect(await judge(started, told)).toBe(verdict);
});

test("a leader knows what was acknowledged to it", async () => {
  match = 95;
  await restart();
  expect(await judge(started, { lastIndex: 94 })).toBe("diskSetBack");
  expect(await judge(started, { term: 4 })).toBe("diskSetBack");
  // It has followed another leader since, who may have cut its log.
  expect(await judge(started, { lastIndex: 94, term: 6 })).toBeUndefined();
});

test("a survivor that was forced to go on alone need not know who calls it", async () => {
  membership = membership.reducedTo(newcomer, []);
  expect(await judge(stranger, {})).toBeUndefined();
  membership = Membership.bootstrap(toClusterId(9n), [{ ...common, id: newcomer, name: "" }]);
  await expect(judge(stranger, {})).rejects.toThrow("already been bootstrapped");
});
