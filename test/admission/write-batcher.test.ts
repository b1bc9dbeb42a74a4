// Which commands are batched into one log entry.

import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { type Caller, nobody } from "../../src/base/index.ts";
import { WriteBatcher, type Separation } from "../../src/admission/index.ts";

interface Command {
  readonly name: string;
  readonly bytes: number;
}

const commandOf = (name: string, bytes = 10): Command => ({ name, bytes });
const other: Caller = { user: "other", authRevision: 1 };

/** Answers each command with its name, and keeps the names of each entry. */
function gather(
  entries: string[],
  makeSeparation?: Separation<Command>,
): WriteBatcher<Command, string> {
  const execute = (_caller: Caller, commands: readonly Command[]): Promise<string[]> => {
    const names = commands.map(({ name }) => name);
    entries.push(names.join(""));
    return Promise.resolve(names);
  };
  const bytesOf = ({ bytes }: Command): number => bytes;
  const gathering = { execute, bytesOf, makeSeparation, isInOrder: () => true };
  return new WriteBatcher(gathering, setImmediate, 200);
}

it("joins what arrives together, within what a request may have", async () => {
  const entries: string[] = [];
  const writes = gather(entries);
  const replies = await Promise.all([
    writes.add(nobody, [commandOf("a"), commandOf("b")]),
    writes.add(nobody, [commandOf("x")]),
    writes.add(nobody, [commandOf("c", 70), commandOf("d", 40), commandOf("e", 500)]),
    writes.add(other, [commandOf("f")]),
    writes.add(nobody, [commandOf("g")]),
  ]);
  expect(replies).toEqual([["a", "b"], ["x"], ["c", "d", "e"], ["f"], ["g"]]);
  expect(entries).toEqual(["abx", "c", "d", "e", "f", "g"]);
});

it("has one entry for each user, unless a command must come behind the others", async () => {
  const entries: string[] = [];
  const writes = gather(entries);
  const add = (name: string, at: number) => writes.add(at % 2 ? other : nobody, [commandOf(name)]);
  await Promise.all(["a", "B", "c", "D"].map(add));
  const first = ["e", "F"].map(add);
  writes.closeOthers(nobody);
  await Promise.all([...first, ...["g", "H"].map(add)]);
  expect(entries).toEqual(["ac", "BD", "F", "eg", "H"]);
});

it("keeps apart what a protocol says", async () => {
  const entries: string[] = [];
  const writes = gather(
    entries,
    () =>
      ({ name }, before) =>
        before.some((each) => each.name === name),
  );
  await Promise.all([
    writes.add(nobody, [commandOf("a"), commandOf("b")]),
    writes.add(nobody, [commandOf("c"), commandOf("b"), commandOf("a")]),
    writes.add(nobody, [commandOf("b")]),
  ]);
  expect(entries).toEqual(["abc", "ba", "b"]);
});

it("answers whoever has all replies, and tells of the first ones", async () => {
  let onSome: (replies: readonly string[]) => void = () => undefined;
  let end: (replies: string[]) => void = () => undefined;
  const execute = (
    _caller: Caller,
    _commands: readonly Command[],
    tell: typeof onSome,
  ): Promise<string[]> => {
    onSome = tell;
    return new Promise((resolve) => {
      end = resolve;
    });
  };
  const close: (() => void)[] = [];
  const gathering = { execute, bytesOf: () => 1, isInOrder: () => true };
  const writes = new WriteBatcher<Command, string>(gathering, (done) => close.push(done), 200);
  const heard: unknown[] = [];
  const add = (names: string): Promise<void> =>
    writes
      .add(
        nobody,
        names.split("").map((name) => commandOf(name)),
        (at, some) => heard.push([at, some]),
      )
      .then(
        (replies) => void heard.push(replies.join("")),
        (error: unknown) => void heard.push(error),
      );
  const all = [add("ab"), add("cde"), add("f")];
  close.forEach((done) => done());
  onSome(["a"]);
  onSome(["a", "b", "c", "d"]);
  await all[0];
  expect(heard).toEqual([[0, ["a"]], [0, ["c", "d"]], "ab"]);
  end(["a", "b", "c", "d", "e", "f"]);
  await Promise.all(all);
  expect(heard.slice(3)).toEqual(["cde", "f"]);
});

it("tells of replies in their order also where they come from several entries", async () => {
  const writes = gather([]);
  const heard: unknown[] = [];
  const commands = [commandOf("a", 70), commandOf("b", 70), commandOf("c", 500)];
  await writes.add(nobody, commands, (at, replies) => heard.push([at, replies]));
  expect(heard).toEqual([
    [0, ["a"]],
    [1, ["b"]],
    [2, ["c"]],
  ]);
});

it("tells of no replies before those to earlier commands are there", async () => {
  const ends: ((replies: string[]) => void)[] = [];
  const execute = (): Promise<string[]> => new Promise((resolve) => ends.push(resolve));
  const writes = new WriteBatcher<Command, string>(
    { execute, bytesOf: ({ bytes }) => bytes, isInOrder: () => true },
    (done) => queueMicrotask(done),
    200,
  );
  const heard: unknown[] = [];
  const commands = [commandOf("a", 70), commandOf("b", 70), commandOf("c", 70)];
  const replies = writes.add(nobody, commands, (at, some) => heard.push([at, some]));
  await nextTurn();
  // The first entry got lost on its way to the leader, and is proposed again.
  for (const at of [1, 0, 2]) {
    ends[at]?.(["abc"[at] as string]);
    await nextTurn();
  }
  expect(await replies).toEqual(["a", "b", "c"]);
  expect(heard).toEqual([[0, ["a"]]]);
});

it("sends entries of a pipeline to a leader elsewhere one after the other", async () => {
  const entries: string[] = [];
  const ends: (() => void)[] = [];
  const execute = (_caller: Caller, commands: readonly Command[]): Promise<string[]> => {
    const names = commands.map(({ name }) => name);
    entries.push(names.join(""));
    return new Promise((resolve) => ends.push(() => resolve(names)));
  };
  const gathering = { execute, bytesOf: ({ bytes }: Command) => bytes, isInOrder: () => false };
  const writes = new WriteBatcher(gathering, (done) => queueMicrotask(done), 200);
  const replies = writes.add(nobody, [commandOf("a", 70), commandOf("b", 70), commandOf("c", 20)]);
  await nextTurn();
  expect(entries).toEqual(["a"]);
  // Others do not wait.
  const other = writes.add(nobody, [commandOf("d")]);
  await nextTurn();
  expect(entries).toEqual(["a", "d"]);
  ends.splice(0).forEach((end) => end());
  await nextTurn();
  expect(entries).toEqual(["a", "d", "bc"]);
  ends.splice(0).forEach((end) => end());
  expect([await replies, await other]).toEqual([["a", "b", "c"], ["d"]]);
});

it("keeps the commands of a client together where it can", async () => {
  const entries: string[] = [];
  const writes = new WriteBatcher<Command, string>(
    {
      execute: (_caller, commands) => {
        entries.push(`${commands.length}`);
        return Promise.resolve(commands.map(({ name }) => name));
      },
      bytesOf: () => 1,
      isInOrder: () => true,
    },
    setImmediate,
    10_000,
  );
  const pipeline = Array.from({ length: 100 }, () => commandOf("a"));
  await Promise.all([1, 2, 3].map(() => writes.add(nobody, pipeline)));
  expect(entries).toEqual(["200", "100"]);
});
