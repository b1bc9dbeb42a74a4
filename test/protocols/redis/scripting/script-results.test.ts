// Types of RESP3 that only scripts answer with, as redis-server writes them.

import { expect, it } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import { latin1 } from "../../../../src/protocols/redis/commands/arguments/arguments.ts";
import { ReplyWriter } from "../../../../src/protocols/redis/resp/reply-writer.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld } from "../support/command-world.ts";

/** With a blank for the end of a line. */
function written(script: string, version: 2 | 3): string {
  const commands = [{ databaseIndex: 0, name: "eval", args: [utf8(script), utf8("0")] }];
  const writer = new ReplyWriter();
  writer.version = version;
  writer.write(apply(new CommandWorld(), { commands }).replies[0] ?? null);
  return latin1(writer.take()).replaceAll("\r\n", " ").trimEnd();
}

it.each([
  ["return {true, false}", "*2 :1 $-1", "*2 :1 _"],
  ["redis.setresp(3) return {true, false}", "*2 :1 :0", "*2 #t #f"],
  ["return {big_number = '-12'}", "$3 -12", "(-12"],
  ["return {big_number = '1\\r2'}", "$3 1 2", "(1 2"],
  ["return {big_number = 12}", "*0", "*0"],
  ["return {verbatim_string = {format = 'md', string = 'a'}}", "$1 a", "=5 md :a"],
  ["return {verbatim_string = {format = 'text', string = 'a'}}", "$1 a", "=5 tex:a"],
  ["return {1, verbatim_string = {string = 'a'}}", "*1 :1", "*1 :1"],
])("%s", (script, second, third) => {
  expect([written(script, 2), written(script, 3)]).toEqual([second, third]);
});
