// Golden scripts of the watch hub: test/scripts/watch/*.txt.

import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { runScript } from "./script.ts";

const folder = fileURLToPath(new URL("../../scripts/watch/", import.meta.url));
const names = readdirSync(folder).filter((name) => name.endsWith(".txt"));

describe("watch scripts", () => {
  it("are there", () => {
    expect(names.length).toBeGreaterThanOrEqual(5);
  });

  it.each(names)("%s", async (name) => {
    const path = `${folder}${name}`;
    await expect(runScript(readFileSync(path, "utf8"))).toMatchFileSnapshot(path);
  });
});
