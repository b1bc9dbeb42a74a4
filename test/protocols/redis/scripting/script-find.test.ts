// string.find without a pattern looks for the first bytes of a text, and then compares the rest.

import { expect, it } from "vitest";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";

function find(text: string, wanted: string): unknown {
  const commands = [commandOf(`EVAL return{ARGV[1]:find(ARGV[2])} 0 ${text} ${wanted}`)];
  return plain(apply(new CommandWorld(), { commands }).replies[0] ?? null);
}

it("finds nothing where the text ends within what is wanted", () => {
  expect(find("user:1234", "user:12345")).toEqual([]);
  expect(find("user:1234,user:12345", "user:12345")).toEqual([11, 20]);
});
