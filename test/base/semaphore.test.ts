import { expect, test } from "vitest";
import { SeededRng, Semaphore } from "../../src/base/index.ts";
import { chosenSeed } from "../support/seed.ts";

test("the first three in line hold it, whoever leaves and however often", () => {
  const rng = new SeededRng(chosenSeed());
  const semaphore = new Semaphore(3);
  const line: { id: number; leave: () => void }[] = [];
  const holders = new Set<number>();
  for (let id = 0; id < 5_000; id++) {
    const [leaving] = line.splice(rng.below(12), 1);
    if (leaving === undefined) {
      line.push({ id, leave: semaphore.acquire(() => holders.add(id)) });
    } else {
      holders.delete(leaving.id);
      leaving.leave();
      leaving.leave();
    }
    expect([...holders]).toEqual(line.slice(0, 3).map((each) => each.id));
    expect(semaphore.hasWaiting).toBe(line.length > 3);
  }
});
