// Loads of many readers at once, from an engine that answers when it is told to.

import { expect, test } from "vitest";
import { fromUtf8, utf8 } from "../../../src/base/index.ts";
import { MissingRecords } from "../../../src/state/paging/index.ts";
import { RecordLoader } from "../../../src/node/loading/record-loader.ts";
import type { EngineReader } from "../../../src/storage/engine/engine.ts";

interface Asked {
  readonly names: readonly string[];
  readonly isExact: boolean | undefined;
  answer(): void;
  fail(error: Error): void;
}

const rest = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

function makeWorld() {
  const asked: Asked[] = [];
  const installed: string[] = [];
  const loads = { begun: 0, ended: 0 };
  const reader: Pick<EngineReader, "getMany"> = {
    getMany: (keys, options) =>
      new Promise((resolve, fail) => {
        const names = keys.map(fromUtf8);
        const answer = (): void => resolve(names.map((name) => utf8(`value of ${name}`)));
        asked.push({ names, isExact: options?.isExact, answer, fail });
      }),
  };
  const loader = new RecordLoader(
    {
      beginLoad: () => {
        loads.begun++;
        return {
          install: (records) =>
            records.forEach(({ value }) => installed.push(fromUtf8(value as Uint8Array))),
          end: () => loads.ended++,
        };
      },
    },
    reader,
    { paused: () => undefined, onRead: () => undefined },
  );
  const load = (...names: string[]) => loader.load(new MissingRecords(names.map(utf8)), true);
  /** Two loads that keep further ones waiting. */
  const occupy = () => [load("first"), load("second")] as const;
  return { loader, asked, installed, loads, load, occupy };
}

test("a record that a read names twice is read once", async () => {
  const { asked, installed, load } = makeWorld();
  const loaded = load("a", "b", "a");
  expect(asked.map(({ names }) => names)).toEqual([["a", "b"]]);
  asked[0]?.answer();
  await loaded;
  expect(installed).toEqual(["value of a", "value of b"]);
});

test("loads that come while the engine is busy share a trip, and their records", async () => {
  const { asked, installed, loads, load, occupy } = makeWorld();
  void occupy();
  const later = [load("a"), load("b", "a"), load("a")];
  expect(asked).toHaveLength(2);
  // A block that compaction rewrites from now on must not be taken for the one that was missed.
  expect(loads.begun).toBe(3);
  asked[1]?.answer();
  await rest();
  expect(asked[2]?.names).toEqual(["a", "b"]);
  asked[2]?.answer();
  await Promise.all(later);
  expect(installed).toEqual(["value of second", "value of a", "value of b"]);
  expect(loads).toEqual({ begun: 3, ended: 2 });
});

test("a crowd is served in the order of its coming, in trips of bounded size", async () => {
  const { asked, load } = makeWorld();
  const names = Array.from({ length: 1_000 }, (_, at) => `record ${at}`);
  const all = names.map((name) => load(name));
  for (let at = 0; at < asked.length; at++) {
    expect(asked.length - at).toBeLessThanOrEqual(2);
    expect(asked[at]?.names.length).toBeLessThanOrEqual(128);
    asked[at]?.answer();
    await rest();
  }
  await Promise.all(all);
  expect(asked.flatMap((each) => each.names)).toEqual(names);
});

test("what the log needs, and what came in a wrong version, waits for no reader", () => {
  const { loader, asked, load, occupy } = makeWorld();
  void occupy();
  void load("waiting");
  void loader.load(new MissingRecords([utf8("for the log")]), false);
  void loader.load(new MissingRecords([utf8("again")], true), true);
  expect(asked.slice(2)).toMatchObject([
    { names: ["for the log"], isExact: false },
    { names: ["again"], isExact: true },
  ]);
});

test("a failure reaches all who share the trip, and holds up no other", async () => {
  const { asked, loads, load, occupy } = makeWorld();
  const [first] = occupy();
  const later = Promise.allSettled([load("a"), load("b")]);
  asked[0]?.fail(new Error("unreadable"));
  await expect(first).rejects.toThrow("unreadable");
  asked[2]?.fail(new Error("unreadable"));
  expect((await later).map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  expect(loads.ended).toBe(2);
});

test("an engine is not closed under loads that still wait for it", async () => {
  const { loader, asked, load, occupy } = makeWorld();
  void Promise.all([...occupy(), load("waiting")]);
  let isDrained = false;
  const drained = loader.drain().then(() => {
    isDrained = true;
  });
  asked.slice().forEach((each) => each.answer());
  await rest();
  expect([isDrained, asked[2]?.names]).toEqual([false, ["waiting"]]);
  asked[2]?.answer();
  await drained;
});

test("for a state that was replaced nothing more is read or installed", async () => {
  const { loader, asked, installed, loads, load, occupy } = makeWorld();
  const all = [...occupy(), load("waiting")];
  loader.retire();
  asked.forEach((each) => each.answer());
  await Promise.all(all);
  expect([asked.length, installed, loads]).toEqual([2, [], { begun: 3, ended: 3 }]);
});
