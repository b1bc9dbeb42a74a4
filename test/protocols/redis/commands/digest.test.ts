import { expect, it } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import { xxh3 } from "../../../../src/protocols/redis/commands/strings/xxh3.ts";
import { CommandWorld } from "../support/command-world.ts";

const bytes = Uint8Array.from({ length: 5000 }, (_, at) => at * at * 31 + at * 7 + (at >> 8));

function hexOf(hash: bigint): string {
  return hash.toString(16).padStart(16, "0");
}

// Computed by the xxHash project's own library.
it.each([
  [0, "2d06800538d394c2"],
  [1, "c44bdff4074eecdb"],
  [3, "1729c78f56ec7369"],
  [4, "e5097d6d2a406dde"],
  [8, "89b9b1111ecd5976"],
  [9, "442f901347eac6d7"],
  [16, "3e094ab84274d7e2"],
  [17, "f023ce206c53cb88"],
  [128, "74cc793e51cbbf70"],
  [129, "896bc9b5ee9a02de"],
  [240, "168ac2eea3381b59"],
  [241, "5f15f12e172b51fa"],
  [1024, "6049adedbb22283e"],
  [1025, "63c9fc3d4dc27985"],
  [5000, "127c3547a05642aa"],
])("hashes %i bytes as XXH3 does", (length, digest) => {
  expect(hexOf(xxh3(bytes.subarray(0, length)))).toBe(digest);
});

it("hashes every length below 1200 as XXH3 does", () => {
  const all = Array.from({ length: 1200 }, (_, length) => hexOf(xxh3(bytes.subarray(0, length))));
  expect(hexOf(xxh3(utf8(all.join(""))))).toBe("8dd912e07a23f51a");
});

it("tells the digest of a string", () => {
  const world = new CommandWorld();
  world.run("SET", "a", "Hello world");
  world.run("SET b 7");
  world.run("RPUSH list 1");
  expect(world.run("DIGEST a")).toBe("b6acb9d84a38ff74");
  expect(world.run("DIGEST b")).toBe("06eed105b82285fa");
  expect(world.run("DIGEST none")).toBe(null);
  expect(world.run("DIGEST list")).toMatch(/^WRONGTYPE/);
});

it("sets a string if its value or digest is the expected one, or is not", () => {
  const world = new CommandWorld();
  const cases = [
    // Of a string that is "7", and of a key that does not exist.
    ["IFEQ 7", "OK", null],
    ["IFEQ 8", null, null],
    ["IFNE 7", null, "OK"],
    ["IFNE 8", "OK", "OK"],
    ["IFDEQ 06EED105b82285fa", "OK", null],
    ["IFDEQ 06eed105b82285fb", null, null],
    ["IFDNE 06eed105b82285fa", null, "OK"],
    ["IFDNE 06eed105b82285fb", "OK", "OK"],
    ["IFDEQ 6eed105b82285fa", "ERR must be exactly 16 hexadecimal characters", null],
    ["IFEQ 8 IFNE 8", "ERR syntax error", "ERR syntax error"],
    ["IFEQ", "ERR syntax error", "ERR syntax error"],
    ["IFEQ 8 IFEQ 7", "OK", null],
  ] as const;
  for (const [condition, onSeven, onNone] of cases) {
    world.run("SET a 7");
    world.run("DEL b");
    expect([condition, world.run(`SET a new ${condition}`)]).toEqual([condition, onSeven]);
    expect([condition, world.run("GET a")]).toEqual([condition, onSeven === "OK" ? "new" : "7"]);
    expect([condition, world.run(`SET b new ${condition}`)]).toEqual([condition, onNone]);
    expect([condition, world.run("GET b")]).toEqual([condition, onNone === "OK" ? "new" : null]);
  }
  world.run("SET a 7");
  expect(world.run("SET a 8 IFNE 7 GET")).toBe("7");
  expect(world.run("SET a 8 IFDEQ 06eed105b82285fa GET EX 60")).toBe("7");
  expect([world.run("GET a"), world.run("TTL a")]).toEqual(["8", 60]);
  world.run("RPUSH list 1");
  expect(world.run("SET list 1 IFDNE 1")).toMatch(/^WRONGTYPE/);
});

it("deletes a string if its digest is the expected one, or is not", () => {
  const world = new CommandWorld();
  world.run("SET a 7");
  expect(world.run("DELEX a IFDEQ 06eed105b82285fb")).toBe(0);
  expect(world.run("DELEX a IFDNE 06eed105b82285fa")).toBe(0);
  expect(world.run("DELEX a IFDEQ 6eed")).toBe("ERR must be exactly 16 hexadecimal characters");
  expect(world.run("DELEX a IFDEQ 06eed105b82285fa")).toBe(1);
  expect(world.run("DELEX a IFDNE 06eed105b82285fb")).toBe(0);
});
