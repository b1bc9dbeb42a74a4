// Checks that each planted bug still matches the source.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { mutants } from "./mutants/list.ts";
import { rootDirectory } from "./root.ts";

test("every planted bug has one place in the sources", () => {
  expect(mutants.length).toBeGreaterThan(50);
  const misplaced: string[] = [];
  for (const { name, also, ...first } of mutants) {
    for (const { file, find, replace } of also === undefined ? [first] : [first, also]) {
      const places = readFileSync(join(rootDirectory, file), "utf8").split(find).length - 1;
      if (places !== 1 || find === replace) {
        misplaced.push(`${name}: ${places} places in ${file}`);
      }
    }
  }
  expect(misplaced).toEqual([]);
});
