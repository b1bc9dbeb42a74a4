// The text protocol on the port that all protocols share: what clients send, and every answer.

import { afterAll, beforeAll, expect, it } from "vitest";
import { type EmbeddedNode, startNode } from "../../../src/server/start-node.ts";
import { RawClient } from "../redis/support/front-end-world.ts";
import { askInBinary, packet } from "./compare/binary-requests.ts";
import { Peer } from "./compare/peers.ts";

let node: EmbeddedNode;

beforeAll(async () => {
  node = await startNode({ memory: true });
});

afterAll(async () => {
  await node.close();
});

function connect(): RawClient {
  return new RawClient(Number(new URL(node.clientUrl).port));
}

/** Lines that are sent, and lines that are answered; both may be none. */
type Exchange = readonly [sent: string, answered: string];

function lines(text: string): string {
  return text === "" ? "" : `${text.replaceAll("\n", "\r\n")}\r\n`;
}

async function talk(exchanges: readonly Exchange[]): Promise<void> {
  const client = connect();
  for (const [sent, answered] of exchanges) {
    // The end shows that nothing else was answered.
    client.send(`${lines(sent)}mn\r\n`);
    const expected = `${lines(answered)}MN\r\n`;
    expect([sent, await client.reads(expected)]).toEqual([sent, expected]);
  }
  client.socket.destroy();
}

it.each(["9007199254740992", "9223372036854775808", "18446744073709551615"])(
  "takes %s as a cas and as a time",
  async (number) => {
    await talk([
      [`set huge 0 ${number} 1\nx`, "STORED"],
      [`cas huge 0 0 1 ${number}\ny`, "EXISTS"],
      [`ms huge 1 C${number}\ny`, "EX"],
      ["get huge", "VALUE huge 0 1\nx\nEND"],
    ]);
  },
);

it.each([7n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 64n - 2n])(
  "keeps %i as the cas that a client has chosen",
  async (cas) => {
    const [lower, higher] = [cas - 1n, cas + 1n];
    await talk([
      [`ms own 1 E${cas} F3 c\n1`, `HD c${cas}`],
      ["touch own 100\ngets own", `TOUCHED\nVALUE own 3 1 ${cas}\n1\nEND`],
      [`cas own 0 0 1 ${higher}\nx\nms own 1 C${lower}\nx\nmd own C${higher}`, "EXISTS\nEX\nEX"],
      [`ms own 1 I C${higher}\nx`, "EX"],
      [`ma own C${cas} E${higher} c v`, `VA 1 c${higher}\n2`],
      [`ms own 1 MA E${lower}\n0\nmg own c v`, `HD\nVA 2 c${lower}\n20`],
      [`md own I E${higher}\nmg own c`, `HD\nHD c${higher} X W`],
      [`ms own 1 I C${cas} E${lower}\nx\nmg own c`, `HD\nHD c${lower} Z X`],
      [`md own\nma own N0 E${cas} c\nmg own N0 E1 c`, `HD\nHD c${cas}\nHD c${cas}`],
      [`md own\nmg own N0 E${cas} c\nmg own c`, `HD\nHD c${cas} W\nHD c${cas} Z`],
    ]);
    const client = connect();
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64BE(cas);
    const told = bytes.toString("latin1");
    const answer = await client.send(packet(0x80, 0x00, { key: "own" })).reads(" ".repeat(28));
    expect(answer.slice(16, 24)).toBe(told);
    const set = packet(0x80, 0x01, { extras: "\0".repeat(8), key: "own", value: "y", cas: told });
    expect(await askInBinary(client, set)).toBe("0x0 ");
    // The new value has a cas of the store again.
    expect(await askInBinary(client, set)).toBe("0x2 Data exists for key.");
    client.socket.destroy();
  },
);

it("sends a value only if its cas is not the known one", async () => {
  await talk([
    ["ms known 3 E5\nabc", "HD"],
    ["mg known v s C5", "HD s3"],
    ["mg known v C4", "VA 3\nabc"],
    ["mg known v C5 T-1\nmg known v C5", "HD\nEN"],
    ["mg known Cx", "CLIENT_ERROR bad token in command line format"],
  ]);
});

it("makes an item to append to, and tells its size", async () => {
  await talk([
    ["ms log 2 MA s\nab", "NS s2"],
    ["ms log 2 MA N100 T5 F7 s\nab", "HD s2"],
    ["ms log 3 MP N5 F1 s\nxyz", "HD s5"],
    ["mg log v f R50", "VA 5 f7\nxyzab"],
    ["ms log 1 s\n1", "HD s1"],
    ["ms past 1 MA N-1\n1\nmg past", "HD\nEN"],
  ]);
});

it("empties an item instead of deleting it", async () => {
  await talk([
    ["md gone x", "NF"],
    ["ms gone 3 E5 F7 T100\nabc\nmd gone x C4", "HD\nEX"],
    ["md gone x\nmg gone v c f t", "HD\nVA 0 c5 f0 t-1\n"],
    ["md gone x I E9 F2\nmg gone s c f", "HD\nHD s0 c9 f2 X W"],
    ["ms gone 1 ME\nx", "NS"],
    ["md gone x T-1\nmg gone", "HD\nEN"],
  ]);
});

it("stores, reads and deletes", async () => {
  await talk([
    ["set a 5 0 3\nabc", "STORED"],
    ["get a none a", "VALUE a 5 3\nabc\nVALUE a 5 3\nabc\nEND"],
    ["add a 0 0 1\nx", "NOT_STORED"],
    ["add b 4294967295 0 0\n", "STORED"],
    ["get b", "VALUE b 4294967295 0\n\nEND"],
    ["replace none 0 0 1\nx", "NOT_STORED"],
    ["append a 9 0 1\nd", "STORED"],
    ["prepend a 9 0 1 noreply\n_", ""],
    ["append none 0 0 1\nx", "NOT_STORED"],
    ["get a", "VALUE a 5 5\n_abcd\nEND"],
    ["replace a 0 0 2\nxy", "STORED"],
    ["delete a 0", "DELETED"],
    ["delete a", "NOT_FOUND"],
    ["delete b noreply\nget a b", "END"],
  ]);
});

it("reads as many keys as a line may name", async () => {
  await talk([[`get${" k".repeat(200_000)}`, "END"]]);
});

it("answers a long line of keys in order, and what follows it", async () => {
  const keys = Array.from({ length: 3_000 }, (_, at) => `long${at}`);
  const stored = keys.filter((_, at) => at % 3 !== 1);
  const values = stored.map((key) => `VALUE ${key} 0 1\nx\n`).join("");
  await talk([
    [stored.map((key) => `set ${key} 0 0 1 noreply\nx`).join("\n"), ""],
    [`get none\nget ${keys.join(" ")}\ndelete long2999`, `END\n${values}END\nDELETED`],
  ]);
});

it("deletes the value that one too large was to replace", async () => {
  const large = "x".repeat(1_048_576);
  const tooLarge = "SERVER_ERROR object too large for cache";
  const [gone, kept] = ["END", "VALUE old 0 1\n1\nEND"];
  const cases = [
    ["set old 0 0 1048576", `${tooLarge}\n${gone}`],
    ["set old 0 0 1048576 noreply", gone],
    ["ms old 1048576 T5", `${tooLarge}\n${gone}`],
    ...["add", "replace", "append"].map((name) => [
      `${name} old 0 0 1048576`,
      `${tooLarge}\n${kept}`,
    ]),
    ...["cas old 0 0 1048576 1", "ms old 1048576 ME", "ms old 1048576 C1"].map((line) => [
      line,
      `${tooLarge}\n${kept}`,
    ]),
  ];
  await talk(
    cases.map(([line, answer]) => [
      `set old 0 0 1 noreply\n1\n${line}\n${large}\nget old`,
      answer as string,
    ]),
  );
});

it("does the same for a set of the binary protocol", async () => {
  const peer = await Peer.connect(Number(new URL(node.clientUrl).port));
  const [noop, end] = [packet(0x80, 0x0a, {}), packet(0x81, 0x0a, {})];
  const isKept = async (opcode: number): Promise<boolean> => {
    await talk([["set old 0 0 4\nkept", "STORED"]]);
    const parts = { extras: "\0".repeat(8), key: "old", value: "x".repeat(1_048_576) };
    const requests = [packet(0x80, opcode, parts), packet(0x80, 0x00, { key: "old" }), noop];
    const answers = await peer.ask(requests.join(""), end);
    expect(answers).toContain("Too large.");
    return answers.includes("kept");
  };
  const [set, quietSet, add] = [await isKept(0x01), await isKept(0x11), await isKept(0x02)];
  expect({ set, quietSet, add }).toEqual({ set: false, quietSet: false, add: true });
  peer.close();
});

it("counts", async () => {
  await talk([
    ["set n 7 0 2\n10", "STORED"],
    ["incr n 5", "15"],
    ["decr n 6", "9"],
    ["decr n 100", "0"],
    ["incr n 18446744073709551615", "18446744073709551615"],
    ["incr n 2", "1"],
    ["get n", "VALUE n 7 1\n1\nEND"],
    ["incr n -1", "CLIENT_ERROR invalid numeric delta argument"],
    ["incr none 1", "NOT_FOUND"],
    ["set t 0 0 2\nab", "STORED"],
    ["incr t 1", "CLIENT_ERROR cannot increment or decrement non-numeric value"],
    ["set t 0 0 5\n 007 ", "STORED"],
    ["incr t 1 noreply\nincr t 1", "9"],
  ]);
});

it("compares the cas, which a touch does not change", async () => {
  const client = connect();
  client.send("set c 0 0 1\r\n1\r\ngets c\r\n");
  const read = await client.reads("STORED\r\nVALUE c 0 1 9\r\n1\r\nEND\r\n");
  client.socket.destroy();
  const cas = Number(/c 0 1 (\d+)/.exec(read)?.[1]);
  await talk([
    ["touch c 100", "TOUCHED"],
    ["gats 50 c", `VALUE c 0 1 ${cas}\n1\nEND`],
    [`cas c 0 0 1 ${cas}\n2`, "STORED"],
    [`cas c 0 0 1 ${cas}\n3`, "EXISTS"],
    ["cas c 0 0 1 0\n3", "EXISTS"],
    ["cas none 0 0 1 1\n3", "NOT_FOUND"],
    ["get c", "VALUE c 0 1\n2\nEND"],
  ]);
});

const bad = "CLIENT_ERROR bad command line format";

it.each([
  [`set ${"k".repeat(251)} 0 0 11`, bad],
  [`set ${"k".repeat(251)} 0 0 11 noreply`, ""],
  [`ms ${"k".repeat(251)} 11 T0`, bad],
  ["add k x 0 11", bad],
  ["append k 0 1.5 11", bad],
  ["cas k 0 0 11 None", bad],
  ["cas k 0 0 11", bad],
  ["set k -1 0 11", bad],
])("drops the value of a line that it refuses (%#)", async (sent, answered) => {
  await talk([
    ["set kept 0 0 1\n1", "STORED"],
    [`${sent}\ndelete kept`, answered],
    ["get kept", "VALUE kept 0 1\n1\nEND"],
  ]);
});

it.each([
  "set k 0 0 -1",
  "set k 0 0 4294967296 noreply",
  "set  0 0 13",
  "set two words 0 0 13",
  "set user 42 0 0 13",
  "set kept 42 0 2592000 13",
  "set three more words 0 0 13",
  "cas two words 0 0 13 7",
  "ms two words 13",
])("closes the connection if the length of a value is in doubt: %s", async (sent) => {
  await talk([["set kept 0 0 1\n1", "STORED"]]);
  const client = connect();
  client.send(lines(`${sent}\n  delete kept`));
  const expected = `${lines(bad)}<closed>`;
  expect(await client.reads(expected)).toBe(expected);
  await talk([["get kept", "VALUE kept 0 1\n1\nEND"]]);
});

it("ignores one word too many if the value fits", async () => {
  await talk([["set k 0 0 1 0\n1", "STORED"]]);
});

it("tells what is wrong in the protocol's words", async () => {
  const long = "k".repeat(251);
  await talk([
    ["nonsense", "ERROR"],
    ["get", "ERROR"],
    ["set a 0", "ERROR"],
    [`get ${long}`, bad],
    ["set a 0 0 1\nxyz", "CLIENT_ERROR bad data chunk\nERROR"],
    ["touch a x", "CLIENT_ERROR invalid exptime argument"],
    ["gat x a", "CLIENT_ERROR invalid exptime argument"],
    ["flush_all x", "CLIENT_ERROR invalid exptime argument"],
    ["delete a 5", `${bad}.  Usage: delete <key> [noreply]`],
    [`set a 0 0 1048576\n${"x".repeat(1_048_576)}`, "SERVER_ERROR object too large for cache"],
    ["set a 0 0 1\n1\nget a", "STORED\nVALUE a 0 1\n1\nEND"],
    ["verbosity 1\nversion", "OK\nVERSION 1.6.18"],
  ]);
});

it("tells monitoring what it looks for", async () => {
  await talk([
    ["stats reset", "RESET"],
    ["set s 0 0 1\n1", "STORED"],
    ["get s none", "VALUE s 0 1\n1\nEND"],
    ["stats sizes", "STAT sizes_status disabled\nEND"],
    ["stats nonsense", "ERROR"],
  ]);
  const fields = async (kind: string): Promise<Map<string, string>> => {
    const client = connect().send(`${kind}\r\n`);
    const found = new Map<string, string>();
    for (let line = await client.line(); line !== "END"; line = await client.line()) {
      const [word, name = "", value = ""] = line.split(" ");
      expect(word).toBe("STAT");
      found.set(name, value);
    }
    client.socket.destroy();
    return found;
  };
  const general = await fields("stats");
  const counted = ["cmd_get", "get_hits", "get_misses", "cmd_set", "evictions"];
  expect(counted.map((name) => general.get(name))).toEqual(["2", "1", "1", "1", "0"]);
  expect(Number(general.get("limit_maxbytes"))).toBeGreaterThan(0);
  expect((await fields("stats settings")).get("evictions")).toBe("off");
});

it("tells how long ago a key was used, of the last 10,000 keys", async () => {
  await talk([["mg used h\nset used 0 0 1\n1\nmg used h", "EN\nSTORED\nHD h0"]]);
  const client = connect();
  await expect.poll(() => client.send("mg used h l u\r\n").line()).toMatch(/^HD h1 l[1-9]/);
  client.socket.destroy();
  const others = Array.from({ length: 10_000 }, (_, at) => `ms other${at} 1 q\n1\n`);
  await talk([[`${others.join("")}mg used h l`, "HD h0 l0"]]);
});

it("lists all keys for administration tools", async () => {
  const client = connect();
  const many = Array.from({ length: 200 }, (_, at) => `many${at}`);
  client.send("flush_all\r\nset a%b/\xe9 0 0 3\r\nabc\r\nset b 0 1000 1\r\nx\r\n");
  await client.reads("OK\r\nSTORED\r\nSTORED\r\n");
  const list = async (request: string): Promise<string[]> => {
    client.send(`${request}\r\n`);
    const found: string[] = [];
    for (let line = await client.line(); line !== "END"; line = await client.line()) {
      found.push(line);
    }
    return found.sort();
  };
  client.send("lru_crawler metadump all\r\n");
  // Its lines end without a carriage return, but for the last one.
  expect((await client.line()).split("\n").sort()).toEqual([
    "END",
    expect.stringMatching(/^key=a%25b%2F%E9 exp=-1 la=\d+ cas=\d+ fetch=no cls=1 size=\d+$/),
    expect.stringMatching(/^key=b exp=\d{10,} la=\d+ cas=\d+ fetch=no cls=1 size=66$/),
  ]);
  expect(await list("stats cachedump 2 0")).toEqual([]);
  client.send(many.map((key) => `set ${key} 0 0 1 noreply\r\n1\r\n`).join(""));
  const items = await list("stats cachedump 1 0");
  expect(items.length).toBe(202);
  expect(items).toContain("ITEM many7 [1 b; 0 s]");
  expect((await list("stats cachedump 1 40")).length).toBe(40);
  expect(await list("stats slabs")).toContain("STAT 1:used_chunks 202");
  expect(await list("stats items")).toContain("STAT items:1:number 202");
  client.socket.destroy();
});

it("ends connections that end, or that send no commands", async () => {
  for (const [sent, answered] of [
    ["version\r\nquit\r\nversion\r\n", "VERSION 1.6.18\r\n<closed>"],
    [`x${"y".repeat(3_000)}`, "<closed>"],
    [`get ${"k".repeat(1_048_576)}`, "CLIENT_ERROR line is too long\r\n<closed>"],
    ["patch / HTTP/1.1\r\nflush_all\r\n", "<closed>"],
  ] as const) {
    expect(await connect().send(sent).reads(answered)).toBe(answered);
  }
});

it("takes requests in pieces of any size, and large ones at once", async () => {
  const value = "v".repeat(300_000);
  const client = connect();
  const rest = ["300", `000\r\n${value.slice(9)}`, value.slice(0, 9), "\r", "\n"];
  for (const piece of ["se", "t big 1 0 ", ...rest]) {
    client.send(piece);
    await new Promise(setImmediate);
  }
  expect(await client.reads("STORED\r\n")).toBe("STORED\r\n");
  const keys = Array.from({ length: 3_000 }, (_, at) => `key${at}`);
  client.send(`get ${keys.join(" ")} big\r\n`);
  const expected = `VALUE big 1 300000\r\n${value}\r\nEND\r\n`;
  expect((await client.reads(expected)) === expected).toBe(true);
  client.socket.destroy();
});

it("does and answers what was sent when the client has closed its side", async () => {
  const client = connect();
  const count = 1_000;
  client.send(`set closing 0 0 1\r\n0\r\n${"incr closing 1\r\n".repeat(count)}`);
  client.socket.end();
  const answers = Array.from({ length: count }, (_, at) => `${at + 1}\r\n`).join("");
  const expected = `STORED\r\n${answers}<closed>`;
  expect(await client.reads(expected)).toBe(expected);
});
