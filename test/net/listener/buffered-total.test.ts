// Freeing buffer memory closes as few clients as possible, and spares those that keep up.

import { expect, test } from "vitest";
import { BufferedShare, BufferedTotal, ReadingPace } from "../../../src/net/listener/index.ts";

test("the largest of those that do not keep pace go, and no more than it takes", () => {
  const total = new BufferedTotal(1_000);
  const dropped: string[] = [];
  const join = (name: string, bytes: number, paceMs: number): void => {
    const share = new BufferedShare(total);
    share.add(bytes);
    const drop = (): void => {
      dropped.push(name);
      share.set(0);
    };
    total.join({ share, paceMs, drop });
  };
  join("reads", 900, 9_000);
  join("small", 200, 0);
  join("large", 500, 1_000);
  join("middle", 300, 0);
  total.shed(10_000, 5_000);
  expect(dropped).toEqual(["large", "middle", "small"]);
  join("late", 150, 0);
  total.shed(10_000, 5_000);
  expect(dropped).toHaveLength(4);
  join("fits", 100, 0);
  total.shed(20_000, 5_000);
  expect(dropped).toHaveLength(4);
});

test("a dribble is no pace", () => {
  const pace = new ReadingPace(0);
  for (let at = 1; at <= 10; at++) {
    pace.look(at * 1_000, 1_000_000, at * 100);
  }
  expect(pace.sinceMs).toBe(0);
  pace.look(11_000, 1_000_000, 20_000);
  expect(pace.sinceMs).toBe(11_000);
  pace.look(12_000, 0, 20_000);
  expect(pace.sinceMs).toBe(12_000);
});
