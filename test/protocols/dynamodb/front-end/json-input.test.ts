// Bodies are parsed as JSON.parse would, however they are cut, and bad ones within bounds.

import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import { type Rng, SeededRng } from "../../../../src/base/index.ts";
import type { DynamoDbError } from "../../../../src/protocols/dynamodb/errors.ts";
import { parseInput } from "../../../../src/protocols/dynamodb/front-end/json-input.ts";

const names = ["a", "b", "7", "3", "__proto__", "constructor", 'q\\"],{:', "é\\ud83d\\ude00"];
/** Longer than a piece, so that the next comma is a cut. */
const long = " ".repeat(130 * 1024);

/** With repeated names, and cuts at random places. */
function randomText(rng: Rng, depth: number, isObject = rng.below(2) === 0): string {
  if (depth === 0) {
    return [`"${names[rng.below(names.length)]}"`, "-1.5e3", "null", "[]"][rng.below(4)] as string;
  }
  const elements = Array.from({ length: 1 + rng.below(4) }, () => {
    const name = isObject ? `"${names[rng.below(names.length)]}" :` : "";
    return name + randomText(rng, rng.below(depth)) + (rng.below(4) === 0 ? long : "");
  });
  return isObject ? `{${elements.join(",")}}` : `[${elements.join(",")}]`;
}

async function outcomeOf(body: string | Uint8Array): Promise<string> {
  try {
    return JSON.stringify(await parseInput(typeof body === "string" ? Buffer.from(body) : body));
  } catch (error) {
    return (error as DynamoDbError).type ?? String(error);
  }
}

function expectedOf(text: string): string {
  try {
    return JSON.stringify(JSON.parse(text));
  } catch {
    return "SerializationException";
  }
}

it("agrees with JSON.parse on random bodies, and on those with one mark changed", async () => {
  const rng = new SeededRng(1);
  for (let round = 0; round < 40; round++) {
    const text = randomText(rng, 6, true);
    expect(await outcomeOf(text), `round ${round}`).toBe(expectedOf(text));
    const marks = [...text.matchAll(/[[\]{},:]/g)];
    const { index } = marks[1 + rng.below(marks.length - 1)] as RegExpExecArray;
    const changed = text.slice(0, index) + "[]{},: "[rng.below(7)] + text.slice(index + 1);
    expect(await outcomeOf(changed), `round ${round}`).toBe(expectedOf(changed));
  }
});

it.each([
  ["nothing", ""],
  ["a list", "[]"],
  ["null", "null"],
  ["a string", '"a"'],
  ["half an object", '{"a":"b'],
  ["two objects", "{},{}"],
  ["opening brackets", "[".repeat(4_096)],
  ["a leading comma at a cut", `{"a":[${long},1]}`],
  ["a trailing comma at a cut", `{"a":[1${long},]}`],
  ["a high surrogate alone", '{"a":"\\uD800x"}'],
  ["a low surrogate alone", '{"\\udc00":1}'],
  ["two high surrogates", '{"a":"\\ud800\\ud800\\udc00"}'],
  ["invalid UTF-8", Buffer.from('{"a":"\xed\xa0\x80"}', "latin1")],
])("refuses %s", async (_, body) => {
  expect(await outcomeOf(body)).toBe("SerializationException");
});

it("takes what only looks like a surrogate", async () => {
  expect(await parseInput(Buffer.from('{"a":"\\\\ud800\\ud7ff"}'))).toEqual({ a: "\\ud800\ud7ff" });
});

it.each([
  ["nesting", () => `{"a":${"[".repeat(1_000_000)}`],
  ["elements", () => `{"a":[${"0,".repeat(500_000)}0]}`],
  ["values", () => `{"a":[${`[${"0,".repeat(1_000)}0],`.repeat(2_001)}0]}`],
])("bounds %s", async (_, bodyOf) => {
  expect(await outcomeOf(bodyOf())).toBe("ValidationException");
});

it("lets the event loop turn while it parses a large body", async () => {
  let isParsed = false;
  let ticks = 0;
  const parsing = outcomeOf(`{"a":[${'{"N":"1"},'.repeat(200_000)}0]}`).finally(() => {
    isParsed = true;
  });
  for (; !isParsed; ticks++) {
    await setImmediate();
  }
  expect((await parsing).length).toBe(2_000_009);
  expect(ticks).toBeGreaterThan(10);
});
