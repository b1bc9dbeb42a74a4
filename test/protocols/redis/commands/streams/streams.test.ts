import { expect, it } from "vitest";
import { KeyedReply } from "../../../../../src/protocols/redis/resp/reply.ts";
import { checkLines } from "../../support/command-lines.ts";
import { CommandWorld, type Plain } from "../../support/command-world.ts";

it("adds entries under rising ids", () => {
  const world = new CommandWorld();
  const first = `${world.nowMs}-0`;
  expect(world.run("XADD s * a 1")).toBe(first);
  expect(world.events.map(({ event }) => event)).toEqual(["xadd"]);
  expect(world.run("XADD s * a 2")).toBe(`${world.nowMs}-1`);
  // The clock never takes an id back.
  expect(world.run("XADD s 1800000000000-5 a 3")).toBe("1800000000000-5");
  expect(world.run("XADD s * a 4")).toBe("1800000000000-6");
  checkLines(
    world,
    `XADD t 0-0 a 1 -> "ERR The ID specified in XADD must be greater than 0-0"
     EXISTS t -> 0
     XADD t NOMKSTREAM 1 a 1 -> null
     XADD t 0-* a 1 -> "0-1"
     XADD t 5-* a 1 b 2 -> "5-0"
     XADD t 5-* a 1 -> "5-1"
     XADD t 5-1 a 1 -> "ERR The ID specified in XADD is equal or smaller than the target stream top item"
     XADD t 5-x a 1 -> "ERR Invalid stream ID specified as stream command argument"
     XADD t 6-0 a -> "ERR wrong number of arguments for 'xadd' command"
     XLEN t -> 3
     XRANGE t - + -> [["0-1",["a","1"]],["5-0",["a","1","b","2"]],["5-1",["a","1"]]]
     XRANGE t (0-1 5-0 -> [["5-0",["a","1","b","2"]]]
     XREVRANGE t + - COUNT 1 -> [["5-1",["a","1"]]]
     XRANGE t - + COUNT 0 -> null
     XSETID t 18446744073709551615-18446744073709551615 -> "OK"
     XADD t * a 1 -> "ERR The stream has exhausted the last possible ID, unable to add more items"
     SET text x -> "OK"
     XADD text * a 1 -> "WRONGTYPE Operation against a key holding the wrong kind of value"`,
  );
});

it("knows within a transaction what its commands have added", () => {
  for (const count of [3, 300]) {
    const world = new CommandWorld();
    const add = (key: string, from: number): void => {
      for (let at = from; at < from + count; at++) {
        world.run("XADD", key, `${at}`, "field", "value");
      }
    };
    add("s", 1);
    world.together(() => {
      add("s", 1 + count);
      expect(world.run("XLEN s")).toBe(2 * count);
      expect(world.run(`XDEL s ${2 * count}`)).toBe(1);
      expect(world.run("COPY s copied")).toBe(1);
      expect(world.run(`XTRIM s MAXLEN ${count}`)).toBe(count - 1);
      expect(world.run("RENAME s moved")).toBe("OK");
      add("s", 1);
      expect(world.run("DEL s")).toBe(1);
      expect(world.run("XADD s 1 a b")).toBe("1-0");
    });
    checkLines(
      world,
      `XLEN moved -> ${count}
       XLEN copied -> ${2 * count - 1}
       XLEN s -> 1
       XADD moved ${2 * count} a b -> "ERR The ID specified in XADD is equal or smaller than the target stream top item"
       XADD copied ${2 * count} a b -> "ERR The ID specified in XADD is equal or smaller than the target stream top item"
       XADD s 2 a b -> "2-0"`,
    );
  }
});

it("deletes and trims, and keeps a stream without entries", () => {
  const world = new CommandWorld();
  for (let at = 1; at <= 350; at++) {
    world.run("XADD", "s", `${at}-0`, "field", `value ${at}`);
  }
  checkLines(
    world,
    `XDEL s 5 6-0 7-1 -> 2
     XTRIM s MAXLEN ~ 300 -> 0
     XTRIM s MAXLEN ~ 200 -> 98
     XTRIM s MAXLEN ~ 0 LIMIT 120 -> 100
     XTRIM s MINID 250 -> 49
     XRANGE s - + COUNT 1 -> [["250-0",["field","value 250"]]]
     XADD s MAXLEN 3 * a b -> "1700000000000-0"
     XLEN s -> 3
     XTRIM s MAXLEN 0 -> 3
     XTRIM s MAXLEN 0 MINID 3 -> "ERR syntax error, MAXLEN and MINID options at the same time are not compatible"
     XTRIM s MAXLEN 0 LIMIT 3 -> "ERR syntax error, LIMIT cannot be used without the special ~ option"
     TYPE s -> "stream"
     XADD s 5 a b -> "ERR The ID specified in XADD is equal or smaller than the target stream top item"
     XSETID s 1800000000000-0 ENTRIESADDED 7 MAXDELETEDID 9 -> "OK"
     XADD s * a b -> "1800000000000-1"
     XSETID s 8 -> "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id"
     XSETID s 10 -> "ERR The ID specified in XSETID is smaller than the target stream top item"
     COPY s t -> 1
     XRANGE t - + -> [["1800000000000-1",["a","b"]]]`,
  );
});

it("trims by nodes of the size that is set", () => {
  const world = new CommandWorld();
  world.streamNodeEntries = 4;
  for (let at = 1; at <= 1_010; at++) {
    world.run(`XADD s ${at} a b`);
  }
  checkLines(
    world,
    `XTRIM s MAXLEN ~ 1007 -> 0
     XTRIM s MAXLEN ~ 0 LIMIT 3 -> 0
     XTRIM s MAXLEN ~ 0 LIMIT 7 -> 4
     XTRIM s MINID ~ 12 -> 4
     XTRIM s MAXLEN ~ 0 -> 400
     XADD s MAXLEN ~ 598 2000 a b -> "2000-0"
     XLEN s -> 599`,
  );
});

it("trims large entries by nodes of the bytes that are set", () => {
  const world = new CommandWorld();
  world.streamNodeBytes = 4_096;
  const large = "x".repeat(5_000);
  const medium = "x".repeat(1_000);
  const lengthsOf = (bound: number, value: string): Plain[] =>
    Array.from({ length: bound + 6 }, () => {
      world.run(`XADD ${bound} MAXLEN ~ ${bound} * f ${value}`);
      return world.run(`XLEN ${bound}`);
    }).slice(bound);
  expect(lengthsOf(30, large)).toEqual([30, 30, 30, 30, 30, 30]);
  expect(lengthsOf(20, medium)).toEqual([21, 22, 23, 20, 21, 22]);
  // Less than half as many again.
  expect(lengthsOf(4, medium)).toEqual([5, 4, 5, 4, 5, 4]);
  for (let at = 1; at <= 230; at++) {
    world.run(`XADD t ${at} f ${at <= 10 ? large : at <= 20 ? medium : "x"}`);
  }
  checkLines(
    world,
    `XTRIM t MAXLEN ~ 0 LIMIT 3 -> 3
     XTRIM t MINID ~ 11 -> 7
     XTRIM t MAXLEN ~ 217 -> 0
     XTRIM t MAXLEN ~ 211 -> 8
     XTRIM t MAXLEN 210 -> 2
     XTRIM t MAXLEN ~ 190 -> 0
     XTRIM t MAXLEN ~ 100 -> 80`,
  );
});

it("hands each entry of a group to one consumer, until it is acknowledged", () => {
  const world = new CommandWorld();
  checkLines(
    world,
    `XGROUP CREATE s g $ -> "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically."
     XGROUP CREATE s g $ MKSTREAM -> "OK"
     XGROUP CREATE s g 0 -> "BUSYGROUP Consumer Group name already exists"
     XREADGROUP GROUP g alice STREAMS s > -> null
     XADD s 1 a 1 -> "1-0"
     XADD s 2 a 2 -> "2-0"
     XADD s 3 a 3 -> "3-0"
     XREADGROUP GROUP g alice COUNT 2 STREAMS s > -> ["s",[["1-0",["a","1"]],["2-0",["a","2"]]]]
     XREADGROUP GROUP g bob STREAMS s > -> ["s",[["3-0",["a","3"]]]]
     XREADGROUP GROUP g bob STREAMS s > -> null
     XPENDING s g -> [3,"1-0","3-0",[["alice","2"],["bob","1"]]]
     XREADGROUP GROUP g alice STREAMS s 1 -> ["s",[["2-0",["a","2"]]]]
     XREADGROUP GROUP g alice STREAMS s 2 -> ["s",[]]
     XACK s g 1 2 9 -> 2
     XPENDING s g -> [1,"3-0","3-0",[["bob","1"]]]
     XPENDING s none -> "NOGROUP No such key 's' or consumer group 'none'"
     XREADGROUP GROUP none bob STREAMS s > -> "NOGROUP No such key 's' or consumer group 'none' in XREADGROUP with GROUP option"
     XGROUP SETID s g 0 -> "OK"
     XREADGROUP GROUP g alice NOACK COUNT 1 STREAMS s > -> ["s",[["1-0",["a","1"]]]]
     XREADGROUP GROUP g alice STREAMS s > -> ["s",[["2-0",["a","2"]],["3-0",["a","3"]]]]
     XPENDING s g -> [2,"2-0","3-0",[["alice","2"]]]
     XGROUP DELCONSUMER s g alice -> 2
     XPENDING s g -> [0,null,null,null]
     XGROUP CREATECONSUMER s g bob -> 0
     XINFO CONSUMERS s g -> [["name","bob","pending",0,"idle",0,"inactive",0]]
     XGROUP DESTROY s g -> 1
     XGROUP DESTROY s g -> 0
     XGROUP NOPE s -> "ERR unknown subcommand 'NOPE'. Try XGROUP HELP."
     XGROUP DESTROY s -> "ERR wrong number of arguments for 'xgroup|destroy' command"`,
  );
  expect(world.run("XINFO STREAM s")).toEqual([
    ...["length", 3, "radix-tree-keys", 1, "radix-tree-nodes", 2, "last-generated-id", "3-0"],
    ...["max-deleted-entry-id", "0-0", "entries-added", 3, "recorded-first-entry-id", "1-0"],
    ...["groups", 0, "first-entry", ["1-0", ["a", "1"]], "last-entry", ["3-0", ["a", "3"]]],
  ]);
});

it("gives what one consumer left to another", () => {
  const world = new CommandWorld();
  world.run("XGROUP CREATE s g 0 MKSTREAM");
  // Past the size of one record.
  for (let at = 1; at <= 300; at++) {
    world.run("XADD", "s", at, "n", at);
  }
  world.run("XREADGROUP GROUP g alice COUNT 200 STREAMS s >");
  world.pass(5000);
  world.run("XREADGROUP GROUP g bob STREAMS s >");
  const ids = (reply: Plain) => (reply as Plain[][]).map(([id]) => id);
  expect(ids(world.run("XPENDING s g IDLE 5000 - + 1000"))).toHaveLength(200);
  expect(ids(world.run("XPENDING s g IDLE 5001 - + 1000"))).toEqual([]);
  expect(ids(world.run("XPENDING s g IDLE 5000 199 + 2"))).toEqual(["199-0", "200-0"]);
  expect(ids(world.run("XPENDING s g IDLE 5000 - + 2 bob"))).toEqual([]);
  expect(world.run("XPENDING s g 200 201 10")).toEqual([
    ["200-0", "alice", 5000, 1],
    ["201-0", "bob", 0, 1],
  ]);
  world.run("XDEL s 2");
  checkLines(
    world,
    `XCLAIM s g carol 5000 1 2 201 -> [["1-0",["n","1"]]]
     XCLAIM s g carol 0 1 JUSTID -> ["1-0"]
     XCLAIM s g carol 0 1 IDLE 700 RETRYCOUNT 9 JUSTID -> ["1-0"]
     XPENDING s g - + 2 -> [["1-0","carol",700,9],["3-0","alice",5000,1]]
     XCLAIM s g carol 0 1 WHAT -> "ERR Unrecognized XCLAIM option 'WHAT'"
     XACK s g 1 -> 1
     XCLAIM s g carol 0 1 -> []
     XCLAIM s g carol 0 1 FORCE JUSTID -> ["1-0"]
     XDEL s 4 -> 1
     XAUTOCLAIM s g dave 5000 - COUNT 3 JUSTID -> ["6-0",["3-0","5-0"],["4-0"]]
     XAUTOCLAIM s g dave 5000 199 -> ["0-0",[["199-0",["n","199"]],["200-0",["n","200"]]],[]]
     XAUTOCLAIM s g dave 9000 - COUNT 1 -> ["13-0",[],[]]`,
  );
  expect(world.run("XPENDING s g")).toEqual([
    298,
    "1-0",
    "300-0",
    [
      ["alice", "193"],
      ["bob", "100"],
      ["carol", "1"],
      ["dave", "4"],
    ],
  ]);
});

it("reads several streams", () => {
  const world = new CommandWorld();
  world.run("XADD a 1 f 1");
  world.run("XADD b 2 f 2");
  const reply = world.reply("XREAD COUNT 1 STREAMS a none b 0 0 1");
  expect(reply).toBeInstanceOf(KeyedReply);
  checkLines(
    world,
    `XREAD COUNT 1 STREAMS a none b 0 0 1 -> ["a",[["1-0",["f","1"]]],"b",[["2-0",["f","2"]]]]
     XREAD STREAMS a + -> ["a",[["1-0",["f","1"]]]]
     XREAD BLOCK 10 STREAMS a b $ $ -> null
     XGROUP CREATE a g 0 -> "OK"
     XREADGROUP GROUP g alice STREAMS a a > > -> ["a",[["1-0",["f","1"]]]]
     XREAD STREAMS a b 0 -> "ERR Unbalanced 'xread' list of streams: for each stream key an ID or '$' must be specified."
     XREAD BLOCK -1 STREAMS a 0 -> "ERR timeout is negative"
     XREAD GROUP g c STREAMS a 0 -> "ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead."`,
  );
});

it("tells how far a group is behind", () => {
  const world = new CommandWorld();
  const progress = () => ((world.run("XINFO GROUPS s") as Plain[][])[0] as Plain[]).slice(-3);
  checkLines(
    world,
    `XGROUP CREATE s g 0 MKSTREAM -> "OK"
     XADD s 1 a 1 -> "1-0"
     XADD s 2 a 1 -> "2-0"
     XADD s 3 a 1 -> "3-0"
     XADD s 4 a 1 -> "4-0"`,
  );
  expect(progress()).toEqual([null, "lag", 4]);
  world.run("XREADGROUP GROUP g c COUNT 1 STREAMS s >");
  expect(progress()).toEqual([1, "lag", 3]);
  // What was deleted between the group and the end of the stream cannot be counted.
  world.run("XDEL s 3");
  expect(progress()).toEqual([1, "lag", null]);
  world.run("XREADGROUP GROUP g c STREAMS s >");
  expect(progress()).toEqual([4, "lag", 0]);
});

it("restores a stream with its groups, and refuses one that is damaged", () => {
  const world = new CommandWorld();
  for (let at = 1; at <= 150; at++) {
    world.run("XADD", "s", `${at}-*`, "field", "x".repeat(at * 40), at, "");
  }
  world.run("XGROUP CREATE s g 0");
  world.run("XGROUP CREATE s idle 18446744073709551615-18446744073709551615");
  world.run("XREADGROUP GROUP g alice COUNT 3 STREAMS s >");
  world.run("XREADGROUP GROUP g bob COUNT 1 STREAMS s >");
  world.run("XDEL s 2 149");
  const dumped = world.reply("DUMP s") as Uint8Array;
  expect(world.run("RESTORE", "t", 0, dumped)).toBe("OK");
  expect(world.run("XINFO STREAM t FULL COUNT 0")).toEqual(
    world.run("XINFO STREAM s FULL COUNT 0"),
  );
  const damaged = dumped.slice();
  damaged[50] = 0;
  expect(world.run("RESTORE", "u", 0, damaged)).toMatch(/^ERR DUMP payload/);
});

it("names keys, groups and options in errors as they were written", () => {
  const world = new CommandWorld();
  world.run("XGROUP CREATE schlüssel g 0 MKSTREAM");
  const noGroup = "NOGROUP No such consumer group 'größe' for key name 'schlüssel'";
  expect(world.run("XINFO CONSUMERS schlüssel größe")).toBe(noGroup);
  expect(world.run("XGROUP SETID schlüssel größe 0")).toBe(noGroup);
  const noKey = "NOGROUP No such key 'schlüssel' or consumer group 'größe'";
  expect(world.run("XPENDING schlüssel größe")).toBe(noKey);
  expect(world.run("XREADGROUP GROUP größe c STREAMS schlüssel >")).toBe(
    `${noKey} in XREADGROUP with GROUP option`,
  );
  expect(world.run("XCLAIM schlüssel g c 0 1-1 ü")).toBe("ERR Unrecognized XCLAIM option 'ü'");
  expect(world.run("EXPIRE a 1 ü")).toBe("ERR Unsupported option ü");
  for (const command of ["FUNCTION", "OBJECT", "SCRIPT", "XGROUP"]) {
    expect(world.run(`${command} ü`)).toBe(`ERR unknown subcommand 'ü'. Try ${command} HELP.`);
  }
});
