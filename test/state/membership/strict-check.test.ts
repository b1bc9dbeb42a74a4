// --strict-reconfig-check: what a cluster with members down still takes. The expected answers are
// those of etcd 3.7.1.

import { expect, test } from "vitest";
import { toMemberId } from "../../../src/base/index.ts";
import type { MemberId } from "../../../src/base/index.ts";
import {
  additionRefusal,
  promotionRefusal,
  removalRefusal,
} from "../../../src/node/members/strict-check.ts";
import type { Activity, ReconfigurationState } from "../../../src/node/members/strict-check.ts";

/** One letter a voter: Active, Silent, Unknown, or Never started (and so silent). */
function voters(letters: string): ReconfigurationState {
  const activities = { A: "active", S: "silent", U: "unknown", N: "silent" } as const;
  const members = letters.split("").map((letter, i) => ({
    id: toMemberId(BigInt(i + 1)),
    name: letter === "N" ? "" : `m${i + 1}`,
    peerUrls: [],
    clientUrls: [],
    isLearner: false,
  }));
  const activity = (id: MemberId): Activity =>
    activities[letters[Number(id) - 1] as keyof typeof activities];
  return { members, activity };
}

test.each([
  ["A", undefined],
  ["AA", undefined],
  ["AN", "memberNotEnoughStarted"],
  ["AAA", undefined],
  ["AAS", "unhealthy"],
  ["AAAS", undefined],
  ["AASS", "unhealthy"],
  ["AAAAS", undefined],
  ["AAASS", "unhealthy"],
  ["AAN", "memberNotEnoughStarted"],
  ["AAU", "timeout"],
  ["AAAU", undefined],
])("a voter added to %s: %s", (letters, refusal) => {
  expect(additionRefusal(voters(letters), false)).toBe(refusal);
});

test.each([
  ["A", undefined],
  ["AN", "unhealthy"],
  ["AAS", "unhealthy"],
  ["AAAS", undefined],
])("a learner added to %s: %s", (letters, refusal) => {
  expect(additionRefusal(voters(letters), true)).toBe(refusal);
});

test.each([
  ["A", 1, "memberNotEnoughStarted"],
  ["AA", 2, undefined],
  ["AAS", 3, undefined],
  ["AAS", 2, "unhealthy"],
  ["AAU", 2, "timeout"],
  ["AAU", 3, undefined],
  ["AAN", 2, "memberNotEnoughStarted"],
  ["AAAAS", 1, undefined],
  ["AAASS", 1, "unhealthy"],
])("of %s number %i removed: %s", (letters, number, refusal) => {
  expect(removalRefusal(voters(letters), toMemberId(BigInt(number)))).toBe(refusal);
});

test("removing a learner, or nobody, is none of its business", () => {
  expect(removalRefusal(voters("ASS"), toMemberId(9n))).toBeUndefined();
});

test.each([
  ["A", undefined],
  ["AAS", undefined],
  ["AAASS", undefined],
  ["ASS", "unhealthy"],
  ["ANN", "memberNotEnoughStarted"],
])("a learner of %s promoted: %s", (letters, refusal) => {
  expect(promotionRefusal(voters(letters))).toBe(refusal);
});
