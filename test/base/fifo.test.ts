import { expect, test } from "vitest";
import { Fifo, SeededRng } from "../../src/base/index.ts";

test("a queue gives what an array gives", () => {
  const rng = new SeededRng(1);
  const queue = new Fifo<number>();
  const model: number[] = [];
  for (let item = 0; item < 5_000; item++) {
    const choice = rng.below(6);
    if (choice < 3) {
      expect(queue.shift()).toBe(model.shift());
    } else {
      const method = choice === 3 ? "unshift" : "push";
      queue[method](item);
      model[method](item);
    }
    expect(queue.length).toBe(model.length);
  }
});
