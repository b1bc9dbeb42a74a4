import { expect, it } from "vitest";
import { RevisionTimes } from "../../../src/state/apply/index.ts";

/** As after a restart. `stored` is the engine. */
function reopened(times: RevisionTimes, stored = new Map<string, Uint8Array>()): RevisionTimes {
  for (const operation of times.collectDirty()) {
    if (operation.kind === "put") {
      stored.set(operation.key.toHex(), operation.value);
    } else {
      stored.delete(operation.key.toHex());
    }
  }
  const again = new RevisionTimes();
  again.load(
    [...stored]
      .sort(([a], [b]) => a.localeCompare(b))
      .map(([key, value]) => [Uint8Array.fromHex(key), value]),
  );
  return again;
}

it("tells the second of each revision, and the revision at the end of each second", () => {
  const noted = new RevisionTimes();
  // The command of second 105 has written nothing.
  for (const [revision, second] of [
    [2, 100],
    [3, 100],
    [4, 103],
    [5, 105],
    [5, 107],
  ] as const) {
    noted.note(revision, second);
  }
  const times = reopened(noted);
  expect([1, 2, 3, 4, 5].map((each) => times.secondOf(each))).toEqual([
    undefined,
    100,
    100,
    103,
    107,
  ]);
  expect([99, 100, 102, 103, 106, 107].map((each) => times.revisionAt(each, 5))).toEqual([
    1, 3, 3, 4, 4, 5,
  ]);
});

it("takes the later moment of a time that a wrong clock has shown before", () => {
  const times = new RevisionTimes();
  [100, 900, 101, 102].forEach((second, at) => times.note(2 + at, second));
  expect([100, 101, 900].map((each) => times.revisionAt(each, 5))).toEqual([2, 4, 5]);
});

it("forgets the oldest marks, in memory and on the disk, and does not guess them", () => {
  const stored = new Map<string, Uint8Array>();
  let times = new RevisionTimes();
  for (let revision = 2; revision < 140_000; revision++) {
    times.note(revision, 1_000 + revision);
    times = revision % 50_000 === 0 ? reopened(times, stored) : times;
  }
  times = reopened(times, stored);
  expect(stored.size).toBe(4_096);
  expect([times.secondOf(5_000), times.revisionAt(6_000, 139_999)]).toEqual([undefined, undefined]);
  expect([times.secondOf(10_000), times.revisionAt(11_000, 139_999)]).toEqual([11_000, 10_000]);
});
