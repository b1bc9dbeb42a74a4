// quoratectl history, and revert to a time.

import { expect, test, vi } from "vitest";
import { timeFlag } from "../../../src/ctl/command-line/time-argument.ts";
import { nextSecond, UndoWorld } from "./undo-world.ts";

test("lists changes with their times, and reverts to such a time, or only the deletions", async () => {
  await using world = await UndoWorld.start();
  await world.ctl("put", "/app/a", "one\nline");
  await world.ctl("put", "/app/b", "x".repeat(100));
  const before = await nextSecond();
  await world.ctl("del", "/app/b");
  await world.ctl("put", "/app/a", "two");
  await world.ctl("put", "/other", "v");
  const rows = (await world.ctl("history", "--prefix", "/app/")).trimEnd().split("\n");
  expect(rows.map((row) => row.replace(/, \d{4}-\S+Z/, ""))).toEqual([
    String.raw`2, PUT, /app/a, one\x0aline`,
    `3, PUT, /app/b, ${"x".repeat(60)}…`,
    "4, DELETE, /app/b, ",
    "5, PUT, /app/a, two",
  ]);
  const times = rows.map((row) => row.split(", ")[1] as string);
  expect(times.map((time) => time >= before)).toEqual([false, false, true, true]);
  expect(await world.ctl("history", "/app/a", `--since=${before}`)).toMatch(/^5, [^\n]+two\n$/);
  expect(await world.run("history", "--prefix", "/app/", "--limit=1")).toMatchObject({
    out: `${rows[3]}\n`,
    err: "the last 1 of 4 changes; --limit=0 shows all\n",
  });
  expect(await world.ctl("history", "/nothing")).toBe("");

  const revert = ["revert", "--prefix", "/app/", "--yes", `--to=${times[2]}`];
  expect(await world.ctl(...revert, "--only-deleted")).toMatch(/^\+ \/app\/b\n1 keys/);
  expect(await world.ctl("get", "/app/a", "--print-value-only")).toBe("two\n");
  expect(await world.ctl(...revert)).toMatch(/^~ \/app\/a\n1 keys/);
  const all = await world.ctl("revert", "--prefix", "/app/", "--to=1h ago", "--dry-run");
  expect(all).toBe("- /app/a\n- /app/b\nnothing was written\n");

  await world.ctl("compaction", "5");
  const compacted = await world.run("history", "/app/a");
  expect(compacted.err).toBe("changes before revision 5 are compacted\n");
  expect(compacted.out.match(/^\d+/gm)).toEqual(["5", "8"]);
  expect((await world.run(...revert)).err).toContain("compacted");
  expect((await world.run(...revert, "--rev=5")).err).toContain("either --rev or --to");
});

test.for([
  ["2027-01-09T14:30:05Z", Date.UTC(2027, 0, 9, 14, 30, 5)],
  ["2027-01-09T14:30:05.999Z", Date.UTC(2027, 0, 9, 14, 30, 5)],
  ["2027-01-09 15:30+01:00", Date.UTC(2027, 0, 9, 14, 30)],
  ["2027-01-09 14:30:05", new Date(2027, 0, 9, 14, 30, 5).getTime()],
  ["2027-01-09", new Date(2027, 0, 9).getTime()],
] as const)("reads the time %s", ([to, unixMs]) => {
  expect(timeFlag({ to }, "to")).toBe(unixMs / 1_000);
});

test("reads days, hours and seconds ago", () => {
  using _ = vi.spyOn(Date, "now").mockReturnValue(1_800_000_000_900);
  expect(timeFlag({ to: "1.5d2h5s ago" }, "to")).toBe(1_800_000_000 - 38 * 3_600 - 5);
});

test.for([
  "",
  "yesterday",
  "5m",
  "5 ago",
  "2w ago",
  "5 minutes ago",
  "-5m ago",
  "2027-02-30",
  "25:00",
  "1700000000",
])("refuses the time %j", (to) => expect(() => timeFlag({ to }, "to")).toThrow("is no time"));
