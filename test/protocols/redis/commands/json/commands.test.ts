// The JSON commands: replies under both kinds of paths, and what they leave behind.

import { beforeEach, expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../../../src/base/index.ts";
import { tooLarge } from "../../../../../src/protocols/redis/commands/limits.ts";
import type { VersionedReply } from "../../../../../src/protocols/redis/resp/reply.ts";
import { CommandWorld, type Plain, plain } from "../../support/command-world.ts";
import { apply } from "../../support/apply-entry.ts";

const members = { n: "1.50", i: "7", s: '"é"', b: "true", l: "[1,2.0,3]", o: '{"i":2}' };
const textWith = (changes: Readonly<Record<string, string | undefined>> = {}): string => {
  const present = Object.entries({ ...members, ...changes }).filter(
    ([, text]) => text !== undefined,
  );
  return `{${present.map(([name, text]) => `"${name}":${text}`).join(",")}}`;
};
const noKey = "ERR could not perform this operation on a key that doesn't exist";
let world: CommandWorld;

beforeEach(() => {
  world = new CommandWorld();
  world.run("JSON.SET", "k", "$", textWith());
});

it.each<[string, Plain, Record<string, string | undefined>]>([
  ["SET k $..i 0", "OK", { i: "0", o: '{"i":0}' }],
  ["SET k new [] NX", "OK", { new: "[]" }],
  ["SET k l[-1] 0.10 XX FPHA fp16", "OK", { l: "[1,2.0,0.10]" }],
  ["MSET k $.new {} k $.new.a 1 k $.b null", "OK", { new: '{"a":1}', b: "null" }],
  [
    'MERGE k $ {"s":null,"o":{"j":{"a":null}},"l":[]}',
    "OK",
    { s: undefined, o: '{"i":2,"j":{}}', l: "[]" },
  ],
  ["DEL k $..i", 2, { i: undefined, o: "{}" }],
  ["DEL k $.l[0,2,0]", 2, { l: "[2.0]" }],
  ["CLEAR k $.*", 4, { n: "0", i: "0", l: "[]", o: "{}" }],
  ["TOGGLE k $['b','i']", [0, null], { b: "false" }],
  ["TOGGLE k b", "false", { b: "false" }],
  ["NUMINCRBY k $['n','s','i'] 1", "[2.5,null,8]", { n: "2.5", i: "8" }],
  ["NUMINCRBY k $['i','i'] 1", "[8,9]", { i: "9" }],
  ["NUMINCRBY k i 9007199254740993", "9007199254741000", { i: "9007199254741000" }],
  ["NUMMULTBY k n 2", "3.0", { n: "3.0" }],
  ["NUMMULTBY k n 1e20", "1.5e20", { n: "1.5e20" }],
  ["NUMPOWBY k ..i 2", "4", { i: "49", o: '{"i":4}' }],
  ["NUMPOWBY k o.i -1.0", "0.5", { o: '{"i":0.5}' }],
  ['STRAPPEND k $.* "\\n"', [null, null, 3, null, null, null], { s: '"é\\n"' }],
  ["ARRAPPEND k l {} 5", 5, { l: "[1,2.0,3,{},5]" }],
  ["ARRINSERT k $.l -1 8 9", [5], { l: "[1,2.0,8,9,3]" }],
  ["ARRPOP k l", "3", { l: "[1,2.0]" }],
  ["ARRPOP k $.l -9", ["1"], { l: "[2.0,3]" }],
  ["ARRTRIM k l 1 9", 2, { l: "[2.0,3]" }],
  ["ARRTRIM k l 2 1", 0, { l: "[]" }],
])("JSON.%s changes the document", (line, reply, changes) => {
  expect(world.run(`JSON.${line}`)).toEqual(reply);
  const events = world.events.map(({ eventClass, event, key }) => [
    eventClass,
    event,
    fromUtf8(key),
  ]);
  expect(events).toEqual([["d", `json.${line.split(" ")[0]?.toLowerCase()}`, "k"]]);
  expect(world.run("JSON.GET k")).toBe(textWith(changes));
});

it.each<[string, Plain]>([
  ["GET k i o.i", '{"i":7,"o.i":2}'],
  ["GET k i $.x", '{"i":[7],"$.x":[]}'],
  ["GET k INDENT - NEWLINE / SPACE _ $.o", '[/-{/--"i":_2/-}/]'],
  ["GET k x", "ERR Path does not exist"],
  ["GET none $", null],
  ["MGET k none $.i", ["[7]", null]],
  ["TYPE k $.*", ["number", "integer", "string", "boolean", "array", "object"]],
  ["STRLEN k s", 2],
  ["STRLEN k i", "WRONGTYPE wrong type of path value - expected string"],
  ["ARRLEN k $['l','o']", [3, null]],
  ["ARRLEN none", null],
  ["ARRLEN none $", noKey],
  ["OBJLEN k", 6],
  ["OBJKEYS k $.o", [["i"]]],
  ["ARRINDEX k l 2", -1],
  ["ARRINDEX k l 2.00", 1],
  ["ARRINDEX k $.l 3 0 -1", [-1]],
  ["RESP k $['o','l','b']", [["{", "i", 2], ["[", 1, 2, 3], "true"]],
  ["DEBUG MEMORY k l", 9],
  ["SET k i 1 NX", null],
  ["SET k x 1 XX", null],
  ["SET k $.x.y 1", null],
  ["SET k $..x 1", "ERR wrong static path"],
  ["SET k l[3] 1", "ERR array index out of range"],
  ["SET none $.x 1", "ERR new objects must be created at the root"],
  ["SET k $ 1 NX XX", "ERR syntax error"],
  [`SET k o.i ${"[".repeat(127)}${"]".repeat(127)}`, "ERR recursion limit exceeded"],
  ["MSET k i 1 k $.x.y 1", null],
  ["MSET k i 1 k i {", "ERR key must be a string at line 1 column 2"],
  ["DEL k $.x", 0],
  ["NUMINCRBY k $.l.* 9223372036854775805", "ERR numeric overflow"],
  ["NUMMULTBY k $.* 1e308", "ERR result is not a number"],
  ["NUMPOWBY k i 9223372036854775807", "ERR numeric overflow"],
  ["NUMINCRBY k s 1", "ERR Path does not exist or does not contains a number"],
  ["ARRINSERT k l 4 1", "ERR index out of bounds"],
  ["ARRAPPEND k o 1", "ERR Path does not exist or not an array"],
  ["ARRAPPEND none $ 1", noKey],
  ["DEL k $ $", "ERR wrong number of arguments for 'json.del' command"],
])("JSON.%s changes nothing", (line, reply) => {
  // Within a transaction the next command sees the same objects.
  const [given, text] = world.together(() => [world.run(`JSON.${line}`), world.run("JSON.GET k")]);
  expect([given, text, world.run("EXISTS none")]).toEqual([reply, textWith(), 0]);
});

it("answers numbers and types in arrays in RESP3", () => {
  const inResp3 = (line: string) => plain((world.reply(line) as VersionedReply).resp3);
  expect(["JSON.NUMINCRBY k n 1", "JSON.TYPE k $.n"].map(inResp3)).toEqual([[2.5], [["number"]]]);
  const script = "redis.setresp(3) return redis.call('json.numincrby', 'k', 'i', 1)";
  expect(world.run("EVAL", script, 0)).toEqual([8]);
});

it.each(["JSON.DEL k", "JSON.FORGET k $.*"])("%s deletes the key", (line) => {
  world.run(line);
  expect(world.run("EXISTS k")).toBe(0);
});

it("is a type of its own", () => {
  world.run("SET text 1");
  expect([world.run("TYPE k"), world.run("SCAN 0 TYPE ReJSON-RL")]).toEqual([
    "ReJSON-RL",
    ["0", ["k"]],
  ]);
  for (const line of ["GET k", "HLEN k", "BF.ADD k 1", "JSON.GET text", "JSON.SET text $ 1"]) {
    expect(world.run(line)).toMatch(/^WRONGTYPE/);
  }
  expect(world.run("JSON.MGET text $")).toEqual([null]);
});

it.each([1, 10_000])(
  "keeps its expiry and its changes through other commands: %i bytes",
  (size) => {
    const long = `"${"x".repeat(size)}"`;
    world.run("PEXPIRE k 1000");
    world.run("JSON.SET", "k", "$", textWith({ s: long }));
    world.together(() => {
      for (const line of [
        "JSON.SET k i 1",
        "COPY k copy",
        "JSON.SET k i 2",
        "RENAME k moved",
        "JSON.TOGGLE moved b",
      ]) {
        world.run(line);
      }
      world.run("RESTORE", "restored", 0, world.reply("DUMP moved") as Uint8Array);
    });
    const last = textWith({ s: long, i: "2", b: "false" });
    const texts = () => world.run("JSON.MGET k copy moved restored .");
    expect(texts()).toEqual([null, textWith({ s: long, i: "1" }), last, last]);
    world.pass(1_001);
    expect(texts()).toEqual([null, null, null, last]);
  },
);

it("lets a script change a long array often", () => {
  const script = "for i = 1, 50000 do redis.call('json.arrappend', 'k', 'l', i) end";
  expect([world.run("EVAL", script, 0), world.run("JSON.ARRLEN k l")]).toEqual([null, 50_003]);
});

it("does not let a document grow beyond 64 MiB", () => {
  world.run("JSON.SET", "k", "l", `[${"0,".repeat(69)}0]`);
  const before = world.run("JSON.GET k");
  const args = ["k", "$.l.*", `"${"x".repeat(2 ** 20)}"`].map(utf8);
  const commands = [{ databaseIndex: 0, name: "json.set", args }];
  expect(apply(world, { commands }).replies).toEqual([tooLarge]);
  expect(world.run("JSON.GET k")).toBe(before);
});

it("refuses a reply that repetition or indentation makes huge", () => {
  const long = "x".repeat(2 ** 20);
  world.run("JSON.MSET", "k", "s", `"${long}"`, "k", "l", `[${"0,".repeat(600)}0]`);
  expect(world.reply("JSON.GET", "k", `$[${"'s',".repeat(600)}'s']`)).toBe(tooLarge);
  expect(world.reply("JSON.GET", "k", "INDENT", long, "l")).toBe(tooLarge);
});
