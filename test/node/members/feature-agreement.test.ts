// When a member may use what earlier versions do not know, and what becomes of those who ask.

import { expect, test } from "vitest";
import { silentLogger, toMemberId, toRevision } from "../../../src/base/index.ts";
import { FeatureAgreement } from "../../../src/node/members/feature-agreement.ts";

const other = toMemberId(2n);
const newest = 3;

/** An agreement whose level rises a turn after it was asked for; `raised` lists what was. */
function makeAgreement(logger = silentLogger): { agreement: FeatureAgreement; raised: number[] } {
  const raised: number[] = [];
  const node = {
    level: () => raised.at(-1) ?? 0,
    others: () => [other],
    isFounding: () => false,
    linearize: () => Promise.resolve(),
    async raise(level: number) {
      await new Promise((resolve) => setImmediate(resolve));
      raised.push(level);
      return { kind: "done", revision: toRevision(1) } as const;
    },
  };
  return { agreement: new FeatureAgreement(newest, false, node, logger), raised };
}

const work = (): Promise<string> => Promise.resolve("done");

test("who was refused during an upgrade may ask again after it", async () => {
  const { agreement, raised } = makeAgreement();
  agreement.heard(other, 0);
  await expect(agreement.use(1, work)).rejects.toMatchObject({ code: "clusterUpgrading" });
  agreement.heard(other, newest);
  expect(await agreement.use(1, work)).toBe("done");
  expect(raised).toEqual([1]);
});

test("no field of its log lines takes the place of their own level", async () => {
  const logged: object[] = [];
  const log = (fields: object): void => void logged.push(fields);
  const { agreement } = makeAgreement({ ...silentLogger, info: log, warn: log });
  agreement.heard(other, newest);
  await agreement.use(1, work);
  agreement.heard(other, 0);
  expect(logged).toEqual([
    { "level-in-use": 1 },
    { peer: "2", "level-known": 0, "level-in-use": 1 },
  ]);
});

test("those who need different levels at the same time get theirs", async () => {
  const { agreement, raised } = makeAgreement();
  agreement.heard(other, newest);
  const levelsAtWork = [1, 1, 2].map((level) =>
    agreement.use(level, () => Promise.resolve(agreement.inForce)),
  );
  expect(await Promise.all(levelsAtWork)).toEqual([1, 1, 2]);
  expect(raised).toEqual([1, 2]);
});

test("a level that is only wanted holds nobody up, and is used once all know it", async () => {
  const { agreement, raised } = makeAgreement();
  agreement.heard(other, 1);
  expect(await agreement.use(1, work, 2)).toBe("done");
  expect(raised).toEqual([1]);
  agreement.heard(other, 2);
  expect(await agreement.use(1, () => Promise.resolve(agreement.inForce), 2)).toBe(2);
});

test("members of several versions use the highest level that all of them know", async () => {
  const { agreement, raised } = makeAgreement();
  agreement.heard(other, 2);
  await agreement.use(1, work, newest);
  expect(raised).toEqual([2]);
});
