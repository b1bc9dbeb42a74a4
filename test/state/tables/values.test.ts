// Numbers, sizes, order and key encoding of attribute values.

import { createHash } from "node:crypto";
import { Decimal } from "decimal.js";
import { describe, expect, test } from "vitest";
import { compareBytes, SeededRng } from "../../../src/base/index.ts";
import {
  addNumbers,
  compareValues,
  encodeKeyPrefix,
  encodeKeyValue,
  equalValues,
  type Item,
  parseNumber,
  parseNumberAsBigDecimal,
  partitionDigest,
  type ScalarValue,
  sizeOfValue,
  StoredItem,
  subtractNumbers,
  unionOfSets,
  utf8Length,
} from "../../../src/state/tables/index.ts";
import { chosenSeed } from "../../support/seed.ts";

/** Every number is a whole multiple of 10^-scale. */
const scale = 170;

function scaled(number: string): bigint {
  const [whole = "", fraction = ""] = number.split(".");
  return BigInt(whole + fraction.padEnd(scale, "0"));
}

function randomNumber(rng: SeededRng, exponentSpread: number): string {
  const digits = Array.from({ length: rng.below(37) }, () => "0099"[rng.below(6)] ?? rng.below(10));
  const exponent = rng.below(2 * exponentSpread + 1) - exponentSpread;
  const text = `${rng.below(2) === 0 ? "-" : ""}${1 + rng.below(9)}.${digits.join("")}e${exponent}`;
  return rng.below(50) === 0 ? "0" : parseNumber(text);
}

function randomText(rng: SeededRng): string {
  const letters = ["\0", "\x01", "a", "é", "\ue000", "\uffff", "😀"];
  return Array.from({ length: rng.below(5) }, () => letters[rng.below(letters.length)]).join("");
}

describe("numbers", () => {
  test.each([
    ["007.2500", "7.25"],
    ["-0.0", "0"],
    ["+.75", "0.75"],
    ["12.e2", "1200"],
    ["25E-4", "0.0025"],
    ["1e0000000000000000000000003", "1000"],
    ["9e125", `9${"0".repeat(125)}`],
    ["1e-130", `0.${"0".repeat(129)}1`],
    [`${"7".repeat(38)}000`, `${"7".repeat(38)}000`],
  ])("%s is kept in its canonical form", (text, canonical) => {
    expect(parseNumber(text)).toBe(canonical);
  });

  test.each([
    ["10e125", "overflow"],
    ["3e77777777777", "overflow"],
    ["3e777777777777777777", "overflow"],
    ["0e200", "overflow"],
    ["0.1e-130", "underflow"],
    ["3e-777777777777777777", "underflow"],
    ["7".repeat(39), "38 significant digits"],
    [`3e${"7".repeat(30)}`, "cannot be converted"],
    ["0b1", "cannot be converted"],
    ["1\n", "cannot be converted"],
    ["", "cannot be converted"],
  ])("%j is refused: %s", (text, reason) => {
    expect(() => parseNumber(text)).toThrow(reason);
  });

  test("the older parser knows exponents of 32 bits only", () => {
    expect(parseNumberAsBigDecimal("1.50e1")).toBe("15");
    expect(() => parseNumberAsBigDecimal("3e77777777777")).toThrow("cannot be converted");
    expect(() => parseNumberAsBigDecimal("30e2147483646")).toThrow("underflow");
  });

  test("any spelling has the canonical form that decimal.js gives it", () => {
    const rng = new SeededRng(chosenSeed());
    const digits = () => Array.from({ length: rng.below(6) }, () => "0017"[rng.below(4)]).join("");
    for (let round = 0; round < 1000; round++) {
      const text = `${["", "+", "-"][rng.below(3)]}${digits()}.${digits()}0e${rng.below(41) - 20}`;
      expect(parseNumber(text)).toBe(new Decimal(text).toFixed());
    }
  });

  test("a sum is exact or refused", () => {
    const rng = new SeededRng(chosenSeed());
    for (let round = 0; round < 1000; round++) {
      const [a, b] = [randomNumber(rng, 8), randomNumber(rng, 8)];
      const sum = scaled(a) + scaled(b);
      if (String(sum).replace(/^-|0+$/g, "").length > 38) {
        expect(() => addNumbers(a, b)).toThrow("Number overflow");
      } else {
        expect(scaled(parseNumber(addNumbers(a, b)))).toBe(sum);
      }
    }
    expect(addNumbers("0.1", "0.2")).toBe("0.3");
    expect(addNumbers("9007199254740992", "1")).toBe("9007199254740993");
    expect(subtractNumbers("-5", "-5")).toBe("0");
  });
});

describe("keys", () => {
  const rng = new SeededRng(chosenSeed());
  const bytesOf = (value: ScalarValue): Buffer =>
    "S" in value ? Buffer.from(value.S) : Buffer.from("B" in value ? value.B : "", "base64");
  const orderOf = (a: ScalarValue, b: ScalarValue): number =>
    "N" in a && "N" in b
      ? Number(scaled(a.N) > scaled(b.N)) - Number(scaled(a.N) < scaled(b.N))
      : Buffer.compare(bytesOf(a), bytesOf(b));
  const makers: Record<string, () => ScalarValue> = {
    "numbers far apart": () => ({ N: randomNumber(rng, 125) }),
    "numbers close together": () => ({ N: randomNumber(rng, 0) }),
    strings: () => ({ S: randomText(rng) }),
    binaries: () => ({
      B: Uint8Array.from({ length: rng.below(4) }, () => [0, 1, 255][rng.below(3)] ?? 0).toBase64(),
    }),
  };

  test.each(Object.entries(makers))("%s sort by value, whatever follows them", (_name, make) => {
    for (let round = 0; round < 1000; round++) {
      const [a, b] = [make(), make()];
      const expected = orderOf(a, b);
      const [first, second] = [encodeKeyValue(a), encodeKeyValue(b)];
      expect(Math.sign(compareValues(a, b) ?? Number.NaN)).toBe(expected);
      expect(Math.sign(compareBytes(first, second))).toBe(expected);
      if (expected < 0) {
        expect(compareBytes(Uint8Array.of(...first, 0xff, 0xff), second)).toBeLessThan(0);
      }
    }
  });

  test("the encoding of a prefix begins exactly those of the strings that have it", () => {
    for (let round = 0; round < 1000; round++) {
      const [text, prefix] = [randomText(rng), randomText(rng)];
      const start = encodeKeyPrefix({ S: prefix });
      const head = encodeKeyValue({ S: text }).subarray(0, start.length);
      expect(compareBytes(head, start) === 0).toBe(text.startsWith(prefix));
    }
  });

  test("partitions are ordered by AWS's MD5", () => {
    const md5 = (...parts: (string | Uint8Array)[]): string =>
      parts
        .reduce((hash, part) => hash.update(part), createHash("md5").update("Outliers"))
        .digest("hex")
        .slice(0, 16);
    for (const text of ["né", "x".repeat(48), "y".repeat(2048)]) {
      expect(partitionDigest([{ S: text }]).toHex()).toBe(md5(text));
    }
    expect(partitionDigest([{ N: "123" }]).toHex()).toBe(md5(Uint8Array.of(0xc2, 2, 24)));
    expect(partitionDigest([{ S: "a" }, { S: "bc" }]).toHex()).toBe(md5("\0\0\0\x01a\0\0\0\x02bc"));
  });
});

describe("values", () => {
  test.each([
    [{ N: "0" }, 1],
    [{ N: "7700" }, 2],
    [{ N: "-7.7" }, 4],
    [{ N: "2.71828" }, 5],
    [{ S: "aé€😀" }, 10],
    [{ BS: ["AA==", "AAA=", "AAAA"] }, 6],
    [{ L: [{ NULL: true }, { M: { ab: { BOOL: false } } }] }, 13],
  ] as const)("%j takes %i bytes", (value, sizeBytes) => {
    expect(sizeOfValue(value)).toBe(sizeBytes);
  });

  test("long text is measured in UTF-8 too", () => {
    expect(utf8Length(`${"a".repeat(100)}😀é`)).toBe(106);
  });

  test("sets and maps are equal in any order, and lists are not", () => {
    const [a, b] = [{ S: "a" }, { S: "b" }];
    expect(
      equalValues({ M: { a, s: { SS: ["x", "y"] } } }, { M: { s: { SS: ["y", "x"] }, a } }),
    ).toBe(true);
    expect(equalValues({ L: [a, b] }, { L: [b, a] })).toBe(false);
    expect(equalValues({ S: "1" }, { N: "1" })).toBe(false);
    expect(unionOfSets({ NS: ["2", "10"] }, { NS: ["-1", "2"] })).toEqual({
      NS: ["-1", "2", "10"],
    });
  });

  test("a stored item comes back as it was, whatever its attributes are named", () => {
    const json = '{"7":{"S":"\ufeffé"},"__proto__":{"N":"1"},"toJSON":{"NULL":true}}';
    const stored = StoredItem.fromRecord(StoredItem.of(JSON.parse(json) as Item).record);
    expect(JSON.stringify(stored)).toBe(json);
    expect(stored.sizeBytes).toBe(24);
  });
});
