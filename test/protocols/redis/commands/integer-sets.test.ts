// Small sets of integers are listed in ascending order, as in Redis.

import { expect, it } from "vitest";
import { CommandWorld } from "../support/command-world.ts";

const extremes = ["-9223372036854775808", "9223372036854775806", "9223372036854775807"] as const;

function ascending(count: number): string[] {
  const [least, ...greatest] = extremes;
  return [least, ...Array.from({ length: count - 3 }, (_, at) => String(7 * at - 21)), ...greatest];
}

it.each([12, 129, 512])("lists %i integers in order, in reads and in the log", (count) => {
  const world = new CommandWorld();
  const members = ascending(count);
  world.run("SADD", "ids", ...members.toReversed());
  world.run("SADD", "more", "text", ...ascending(2_000));
  const lines = [
    "SMEMBERS ids",
    "SINTER more ids",
    "SUNION ids none ids",
    "SDIFF ids none",
    "SRANDMEMBER ids 600",
    "SORT ids BY nosort",
    "EVAL return(redis.call('SMEMBERS','ids')) 0",
  ];
  const expectOrder = (): void => {
    lines.forEach((line) => expect(world.run(line), line).toEqual(members));
    expect(world.run("SSCAN ids 0 COUNT 5")).toEqual(["0", members]);
    expect(world.run("SORT ids BY nosort LIMIT 2 3")).toEqual(members.slice(2, 5));
  };
  expectOrder();
  world.together(expectOrder);
  expect(world.run("SPOP ids 600")).toEqual(members);
});

it.each([
  ["too many", ascending(513)],
  ["text", [...ascending(300), "text"]],
  ["a leading zero", [...ascending(300), "07"]],
  ["more than 64 bits", [...ascending(300), "9223372036854775808"]],
])("lists all members of a set with %s, and scans it in parts", (_, members) => {
  const world = new CommandWorld();
  world.run("SADD", "ids", ...members);
  for (const line of ["SMEMBERS ids", "SUNION ids ids"]) {
    expect((world.run(line) as string[]).toSorted()).toEqual(members.toSorted());
  }
  expect(world.run("SSCAN ids 0 COUNT 5")).toMatchObject([expect.any(String), { length: 5 }]);
});
