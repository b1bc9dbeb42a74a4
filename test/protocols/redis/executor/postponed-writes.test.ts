import { expect, it } from "vitest";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { postponed } from "../../../../src/protocols/redis/commands/execution/run-commands.ts";
import { writeToEnd } from "../../../../src/protocols/redis/executor/postponed-writes.ts";

const commands = ["a", "b", "c", "d", "e"];

it("proposes again what had no time in its entry, in order, and reports the rest", async () => {
  const heard: unknown[] = [];
  const replies = await writeToEnd(
    {
      write: (first) =>
        Promise.resolve(commands.slice(first).map((name, at) => (at < 2 ? name : postponed))),
      nextTick: () => Promise.resolve(),
      onRefused: () => tooLarge,
    },
    (at, some) => heard.push([at, ...some]),
  );
  expect(replies).toEqual(commands);
  expect(heard).toEqual([
    [0, "a", "b"],
    [2, "c", "d"],
  ]);
});

it("keeps a refusal if a later command was executed, and reports none before it", async () => {
  const heard: unknown[] = [];
  const replies = await writeToEnd(
    {
      write(_first, onReplies) {
        onReplies?.(0, ["a", tooLarge]);
        onReplies?.(2, ["c"]);
        return Promise.resolve(["a", tooLarge, "c"]);
      },
      nextTick: () => Promise.resolve(),
      onRefused: () => "b",
    },
    (at, some) => heard.push([at, ...some]),
  );
  expect(replies).toEqual(["a", tooLarge, "c"]);
  expect(heard).toEqual([[0, "a"]]);
});
