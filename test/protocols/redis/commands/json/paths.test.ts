// JSON paths, and the text of documents.

import { describe, expect, it } from "vitest";
import { SeededRng, utf8 } from "../../../../../src/base/index.ts";
import { tooLarge } from "../../../../../src/protocols/redis/commands/limits.ts";
import { chosenSeed } from "../../../../support/seed.ts";
import { CommandWorld } from "../../support/command-world.ts";

const world = new CommandWorld();
const stored = (text: string | Uint8Array) => {
  const reply = world.run("JSON.SET", "text", "$", text);
  return reply === "OK" ? world.run("JSON.GET text") : reply;
};

describe("a document", () => {
  it.each([
    ['{"b":1,"7":2,"a":3,"1":4}', '{"b":1,"7":2,"a":3,"1":4}'],
    ["[1.50,1e3,-0,12345678901234567890123]", "[1.50,1e3,-0,12345678901234567890123]"],
    [' {\r\n\t"a b" : [ ] , "c" : { } } ', '{"a b":[],"c":{}}'],
    ['{"a":1,"b":2,"\\u0061":3}', '{"a":3,"b":2}'],
    ['"\\u00e9\\/\\ud83d\\ude00\\u0001\\\\"', '"é/😀\\u0001\\\\"'],
    ['{"__proto__":{"a":1}}', '{"__proto__":{"a":1}}'],
    ["\ufeff[true]", "[true]"],
  ])("%j is stored as %s", (text, expected) => {
    expect(stored(text)).toBe(expected);
  });

  it.each([
    ["", "EOF while parsing a value at line 1 column 1"],
    ["[1,\n 2,]", "expected value at line 2 column 4"],
    ["{a:1}", "key must be a string at line 1 column 2"],
    ['{"a" 1}', "expected `:` at line 1 column 6"],
    ["[1 2]", "expected `,` or `]` at line 1 column 4"],
    ["01", "trailing characters at line 1 column 2"],
    ["1e999", "number out of range at line 1 column 6"],
    ['"a\\"', "EOF while parsing a string at line 1 column 1"],
    ['"\\ud800"', "invalid character or escape in a string at line 1 column 1"],
    ["[".repeat(100_000), "recursion limit exceeded at line 1 column 129"],
    [Uint8Array.of(0x22, 0xff, 0x22), "Couldn't parse as UTF-8 string"],
  ])("is refused: case %#", (text, error) => {
    expect(stored(text)).toBe(`ERR ${error}`);
  });

  it("is taken exactly if JSON.parse takes it, and its parts are found", () => {
    const rng = new SeededRng(chosenSeed());
    const sound = '{"a\\\\":[1,-2.5e1,"x\\"],{",{"":null}],"b":{"c":[[],true]}}';
    for (let round = 0; round < 3_000; round++) {
      const at = rng.below(sound.length);
      const text =
        sound.slice(0, at) + '"\\[]{},: 1'.charAt(rng.below(11)) + sound.slice(at + rng.below(3));
      const reply = stored(text) as string;
      if (reply.startsWith("ERR")) {
        // Doubles have a range.
        expect(
          () =>
            JSON.parse(text, (_, value) => (Math.abs(value) === Infinity ? JSON.parse("") : value)),
          text,
        ).toThrow(SyntaxError);
        continue;
      }
      const values = JSON.parse(world.run("JSON.GET text $.*") as string);
      expect(JSON.parse(reply), text).toEqual(JSON.parse(text));
      expect(new Set(values), text).toEqual(new Set(Object.values(JSON.parse(text))));
    }
  });
});

describe("a path", () => {
  const shop = {
    limit: 20,
    "opening-hours": { "mon.tue": 8 },
    items: [
      { name: "Kettle", price: 25, tags: ["steel"], isSold: false },
      { name: "cup", price: 4.5, tags: [], note: null },
      { name: "it's", price: "20" },
    ],
  };
  world.run("JSON.SET", "shop", "$", JSON.stringify(shop));
  const found = (path: string) => world.run("JSON.GET", "shop", path) as string;

  it.each<[string, unknown]>([
    ["$.opening-hours['mon.tue']", [8]],
    ['$["limit","none","limit"]', [20, 20]],
    ["$.items.[-1].name", ["it's"]],
    ["$.items[0, 2, 9].price", [25, "20"]],
    ["$.items[1:].price", [4.5, "20"]],
    ["$.items[-9::2].price", [25, "20"]],
    ["$..price", [25, 4.5, "20"]],
    ["$.items[*].tags.*", ["steel"]],
    ["$.limit[0].a", []],
    ["$.items[?(@.price < $.limit)].name", ["cup"]],
    ["$.items[?(@.price >= 25.0 || @.note == null)].name", ["Kettle", "cup"]],
    ["$.items[?(@.price != 25 && !(@.tags))].name", ["it's"]],
    ["$.items[?(@.isSold)].name", ["Kettle"]],
    ["$.items[?@.tags == []].name", ["cup"]],
    ["$.items[?(@.name == 'it\\'s')].price", ["20"]],
    ['$.items[?(@.name > "a")].name', ["cup", "it's"]],
    ['$..[?(@.name =~ "(?i)^k\\w+$")].price', [25]],
    ['$.items[?(@.name =~ "(")]', []],
    ["limit", 20],
    [".items[1].name", "cup"],
    ["['items'][0].tags", ["steel"]],
    ["..price", 25],
  ])("%s", (path, expected) => {
    expect(JSON.parse(found(path))).toEqual(expected);
  });

  it.each([
    "$.",
    "$[name]",
    "$[::0]",
    "$['a]",
    "$[(@.length-1)]",
    "$[?(@.a = 1)]",
    "$[?(process.exit())]",
    `$[?${"(".repeat(100_000)}`,
  ])("is refused: case %#", (path) => {
    expect(found(path)).toMatch(/^ERR Error occurred at position \d+, expected /);
  });

  it("gets an answer or an error, however it is damaged", () => {
    const rng = new SeededRng(chosenSeed());
    const sound = `$..items[0:2:1]['a',"b"][?(!(@.a[1,2]<=-1)||$.*=~'\\d'&&@=={"a":[]})]`;
    for (let round = 0; round < 3_000; round++) {
      const [from, to] = [rng.below(sound.length), rng.below(sound.length)];
      expect(found(sound.slice(0, from) + sound.slice(to))).toMatch(/^ERR |^[[{"\dtfn]/);
    }
  });

  it("takes linear time for a regular expression that would backtrack", () => {
    world.run("JSON.SET", "long", "$", `["${"a".repeat(10_000)}!"]`);
    expect(world.run("JSON.GET", "long", '$[?(@ =~ "^(a+)+$")]')).toBe("[]");
  });

  it.each([
    ["matches that multiply", `$${"[0,0,0,0,0,0,0,0,0,0]".repeat(9)}`],
    ["a large regular expression on a long text", '$..[?(@ =~ "(a?){1000}b")]'],
  ])(
    "is bounded: %s",
    (_, path) => {
      world.run(
        "JSON.SET",
        "deep",
        "$",
        utf8(`${"[".repeat(9)}"${"a".repeat(1e6)}"${"]".repeat(9)}`),
      );
      expect(world.reply("JSON.TYPE", "deep", path)).toBe(tooLarge);
    },
    60_000,
  );
});
