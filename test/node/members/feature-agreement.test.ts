// When a member may use features unknown to earlier versions, and what happens to requests for
// them.

import { expect, test } from "vitest";
import {
  release02Level,
  release03Level,
  silentLogger,
  toMemberId,
  toRevision,
} from "../../../src/base/index.ts";
import { FeatureAgreement } from "../../../src/node/members/feature-agreement.ts";

const other = toMemberId(2n);
const [previous, newest] = [release02Level, release03Level];

/** An agreement whose level rises a turn after it was asked for; `raised` lists what was. */
function makeAgreement(
  logger = silentLogger,
  first = 0,
): { agreement: FeatureAgreement; raised: number[] } {
  const raised: number[] = [];
  const node = {
    level: () => raised.at(-1) ?? first,
    others: () => [other],
    isFounding: () => false,
    linearize: () => Promise.resolve(),
    async raise(level: number) {
      await new Promise((resolve) => setImmediate(resolve));
      raised.push(level);
      return { kind: "done", revision: toRevision(1) } as const;
    },
  };
  return { agreement: new FeatureAgreement(newest, node, logger), raised };
}

const work = (): Promise<string> => Promise.resolve("done");

test("who was refused during an upgrade may ask again after it", async () => {
  const { agreement, raised } = makeAgreement();
  agreement.heard(other, previous);
  await expect(agreement.use(newest, work)).rejects.toMatchObject({ code: "clusterUpgrading" });
  agreement.heard(other, newest);
  expect(await agreement.use(newest, work)).toBe("done");
  expect(raised).toEqual([newest]);
});

test("no field of its log lines takes the place of their own level", async () => {
  const logged: object[] = [];
  const log = (fields: object): void => void logged.push(fields);
  const { agreement } = makeAgreement({ ...silentLogger, info: log, warn: log });
  agreement.heard(other, newest);
  await agreement.use(newest, work);
  agreement.heard(other, previous);
  expect(logged).toEqual([
    { "level-in-use": newest },
    { peer: "2", "level-known": previous, "level-in-use": newest },
  ]);
});

test("a member that was not heard counts as one of the previous release", async () => {
  const { agreement, raised } = makeAgreement();
  expect(await agreement.use(previous, work)).toBe("done");
  agreement.heard(other, newest);
  expect(await agreement.use(previous, () => Promise.resolve(agreement.level))).toBe(newest);
  expect(raised).toEqual([previous, newest]);
});

test("a member of release 0.1 is refused at any level, and holds nobody back", async () => {
  const { agreement } = makeAgreement();
  expect(agreement.heard(other, 0)).toBe(false);
  expect(await agreement.use(previous, work)).toBe("done");
});

test.each([
  [0, []],
  [1, [previous]],
  [17, [previous]],
  [previous, []],
])("before it serves at level %i, a member raises that to %j", async (level, expected) => {
  const { agreement, raised } = makeAgreement(silentLogger, level);
  agreement.heard(other, newest);
  await agreement.beforeServing();
  expect(raised).toEqual(expected);
});
