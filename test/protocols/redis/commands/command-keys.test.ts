// COMMAND GETKEYS and GETKEYSANDFLAGS: which arguments are keys, and what becomes of them.

import { afterAll, beforeAll, expect, it } from "vitest";
import { FrontEndWorld } from "../support/front-end-world.ts";

let world: FrontEndWorld;

beforeAll(async () => {
  world = await FrontEndWorld.open();
});

afterAll(() => world[Symbol.asyncDispose]());

/** The words of the answer, without the lengths between them. */
async function ask(line: string): Promise<string> {
  const client = world.connect().send(`COMMAND ${line}\r\nPING\r\n`);
  const words: string[] = [];
  for (let word = await client.line(); word !== "+PONG"; word = await client.line()) {
    if (!/^[*$]/.test(word)) {
      words.push(word.replace(/^\+/, ""));
    }
  }
  client.socket.destroy();
  return words.join(" ");
}

it.each([
  ["GETKEYS MSET a 1 b 2", "a b"],
  ["GETKEYS MEMORY USAGE a", "a"],
  ["GETKEYS SORT list BY w* STORE sorted", "list sorted"],
  ["GETKEYS EVAL text 0", ""],
  ["GETKEYS PING", "-ERR The command has no key arguments"],
  ["GETKEYS GET", "-ERR Invalid number of arguments specified for command"],
  ["GETKEYS OBJECT ENCODING", "-ERR Invalid number of arguments specified for command"],
  ["GETKEYS OBJECT ENCODING a b", "-ERR Invalid number of arguments specified for command"],
  ["GETKEYSANDFLAGS MEMORY USAGE", "-ERR Invalid number of arguments specified for command"],
  ["GETKEYSANDFLAGS NEVER a", "-ERR Invalid command specified"],
])("%s: %s", async (line, answer) => {
  expect(await ask(line)).toBe(answer);
});

it.each([
  ["GET a", "a RO access"],
  ["EXISTS a b", "a RO b RO"],
  ["MEMORY USAGE a", "a RO"],
  ["MSETNX a 1 b 2", "a OW insert b OW insert"],
  ["SET get 1", "get OW update"],
  ["SET a get", "a OW update"],
  ["SET a 1 EX 9 GET", "a RW access update"],
  ["BITFIELD a GET u8 0", "a RO access"],
  ["BITFIELD a GET u8 0 incrby u8 0 1", "a RW access update"],
  ["ZUNIONSTORE sum 2 a b", "sum OW update a RO access b RO access"],
  ["SORT list LIMIT 0 9 STORE sorted", "list RO access sorted OW update"],
  ["RENAME a b", "a RW access delete b OW update"],
  ["XGROUP CREATE stream group $", "stream RW insert"],
  ["xgroup destroy stream group", "stream RW delete"],
  ["HGETEX hash FIELDS 1 field", "hash RW access update"],
])("the keys of %s: %s", async (command, answer) => {
  expect(await ask(`GETKEYSANDFLAGS ${command}`)).toBe(answer);
});

it("describes each command and subcommand that it lists", async () => {
  const names = (await ask("LIST")).split(" ");
  expect(names).toEqual(expect.arrayContaining(["get", "client|list", "xgroup|create"]));
  for (const name of names) {
    expect((await ask(`INFO ${name}`)).split(" ")[0]).toBe(name);
  }
  expect(await ask("INFO XGROUP|Create")).toMatch(/^xgroup\|create :-5 .* :2 :2 :1 @/);
  expect(await ask("INFO xgroup|help")).toContain(":0 :0 :0");
  expect(await ask("INFO get|key client| client|never client|list|more |")).toBe("");
});
