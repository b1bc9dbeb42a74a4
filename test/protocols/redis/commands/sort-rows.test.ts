import { expect, it } from "vitest";
import { fromUtf8, SeededRng, utf8 } from "../../../../src/base/index.ts";
import { parseOptions } from "../../../../src/protocols/redis/commands/sort/options.ts";
import { SortRows } from "../../../../src/protocols/redis/commands/sort/rows.ts";
import { chosenSeed } from "../../../support/seed.ts";

const seed = chosenSeed();

it.each(["ASC", "DESC", "ALPHA", "BY w* DESC", "BY w* ALPHA", "BY w* ALPHA DESC"])(
  `SORT %s keeps few rows for a LIMIT, and answers the same (SEED=${seed})`,
  (options) => {
    const rng = new SeededRng(seed);
    // Rising for long, so that rows are dropped more than once in one of the directions.
    const pairs = Array.from({ length: 10_000 }, (_, at) => {
      const element = utf8(String(at + rng.below(500)));
      const weight = at % 3_000 === 9 ? undefined : utf8(String(1_000 + Math.floor(at / 7)));
      return [element, options.startsWith("BY") ? weight : element] as const;
    });
    const sort = (limit: string) => {
      const rows = new SortRows(parseOptions(`${options}${limit}`.split(" ").map(utf8), true));
      pairs.forEach(([element, weight]) => rows.add(element, weight));
      const sorted = rows.order().map((row) => fromUtf8(rows.elements.at(row)));
      return { sorted, keptCount: rows.elements.count };
    };
    const first = sort(" LIMIT 2 30");
    expect(first.sorted).toEqual(sort("").sorted.slice(2, 32));
    expect(first.keptCount).toBeLessThan(1_100);
  },
);
