// While members are upgraded one by one, two versions execute the same log. So at a given feature
// level a command must go on counting, answering and writing what it did, however it is rewritten.
//
// A line of versions.txt has a command, and for each level that has changed its outcome: the steps,
// the records, and a checksum of its reply and writes. `vitest -u` fills in new commands and new
// levels. If it changes anything else, the change needs a level. Scripts tell the steps of Lua by
// `os.clock`.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { beforeAll, describe, expect, it } from "vitest";
import { release02Level, release03Level, SeededRng } from "../../../../src/base/index.ts";
import type { Revision } from "../../../../src/base/index.ts";
import { loggedCommands } from "../../../../src/protocols/redis/commands/index.ts";
import type { CommandLine } from "../compare/connection.ts";
import { keyNames, values } from "../compare/families.ts";
import { Replica } from "./replica.ts";
import { laterValues, drawLine, fillingsOf, templates } from "./workload.ts";

const levels = [release02Level, release03Level];
const file = join(import.meta.dirname, "versions.txt");
const pinned = readFileSync(file, "utf8")
  .trimEnd()
  .split("\n")
  .map((line) => line.split(" | ")[0] as string);

const isPinned = (name: string) =>
  pinned.some((text) => text.split(" ")[0]?.toLowerCase() === name);
const simpleWords = { ...values, ...laterValues, count: () => "1", member: () => "m1" };
const texts = [
  ...pinned,
  ...templates
    .filter(({ name }) => !isPinned(name))
    .map((template) => drawLine(template, new SeededRng(1), simpleWords).join(" ")),
];

const library =
  "#!lua name=l\nredis.register_function{function_name='get', flags={'no-writes'}, " +
  "callback=function(keys) return redis.call('get', keys[1]) end}";
const preparations = [
  ...fillingsOf(keyNames),
  ["ZUNIONSTORE", "same", "1", "u3"],
  ["FUNCTION", "LOAD", library],
  ["SCRIPT", "LOAD", "return(1)"],
];

/** Leaves the replica as its last checkpoint has it. */
function outcomeOf(replica: Replica, line: CommandLine): string {
  if (line[0] === "DRAFTSTORE" || line[0] === "DRAFTDROP") {
    replica.apply("DRAFTADD new 0 0.0.0 a 0 list a b".split(" "));
  }
  const { store } = replica.disk;
  const revision = (store.revision + 1) as Revision;
  const { steps, records, reply } = replica.apply(line);
  const [commit] = store.history?.events(revision, revision, Number.MAX_SAFE_INTEGER) ?? [];
  const checksum = (commit?.events ?? []).reduce(
    (sum, { message }) => crc32(message, sum),
    crc32(reply),
  );
  if (commit !== undefined) {
    replica.disk.reopen();
  }
  return `${steps} ${records} ${checksum.toString(16)}`;
}

it("has a line for every command", () => {
  const names = texts.map((text) => text.split(" ")[0]?.toLowerCase());
  expect(new Set(names)).toEqual(new Set(loggedCommands.keys()));
});

describe("at the feature level of each release", () => {
  const replica = new Replica({}, release02Level);
  const lines: string[] = [];
  const partLength = 50;

  beforeAll(() => {
    replica.isLoadingAtOnce = true;
    replica.level = release02Level;
    preparations.forEach((line) => replica.apply(line));
    replica.disk.checkpoint();
  });

  function lineOf(text: string): string {
    let line = text;
    for (const level of levels) {
      replica.level = level;
      const outcome = `: ${outcomeOf(replica, text.split(" "))}`;
      line += line.endsWith(outcome) ? "" : ` | ${replica.level}${outcome}`;
    }
    return `${line}\n`;
  }

  const starts = texts.map((_, at) => at).filter((at) => at % partLength === 0);

  it.each(starts)("executes the commands from line %i on without a fault", (start) => {
    expect(() => lines.push(...texts.slice(start, start + partLength).map(lineOf))).not.toThrow();
  });

  it("has the outcomes that the release had", async () => {
    await expect(lines.join("")).toMatchFileSnapshot(file);
  });
});
