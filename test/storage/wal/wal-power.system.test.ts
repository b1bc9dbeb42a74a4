// A write whose sync failed, or whose process was killed, may be in the page cache alone. Whoever
// opens the log then reads it like the rest, and may promise it to others.

import { expect } from "vitest";
import { SeededRng } from "../../../src/base/index.ts";
import { testPowerCut } from "../power-cuts.ts";
import { recover } from "./wal-fixtures.ts";

testPowerCut.for([1, 2, 3])(
  "what was read of a log stays in it when the power goes, seed %i",
  async (seed, { disk }) => {
    expect(await disk.run("wal/wal-opener.ts", "make")).toContain("EIO");
    await disk.shim.clear();
    expect(await disk.run("wal/wal-opener.ts")).toBe("found 6\n");
    await disk.losePower(new SeededRng(seed));
    const { entries } = await recover(disk.path, 64 * 1024);
    expect(entries.length).toBe(6);
  },
);
