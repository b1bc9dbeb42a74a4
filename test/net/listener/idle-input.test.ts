// Pools keep thousands of connections open, and what these keep is outside of every budget.

import { expect, it } from "vitest";
import { Input } from "../../../src/protocols/memcached/protocol/input.ts";
import { RequestParser } from "../../../src/protocols/redis/resp/request-parser.ts";
import { countReachable } from "../../support/reachable.ts";

const value = "v".repeat(60_000);

function feed(reader: Input | RequestParser, text: string): WeakRef<object> {
  const chunk = Buffer.alloc(text.length, text);
  reader.feed(chunk);
  return new WeakRef(chunk.buffer);
}

it.each<[string, (input: Input) => unknown]>([
  ["a value", (input) => input.take(value.length + 2)],
  ["a line", (input) => input.line()],
  ["what was skipped", (input) => input.skip(value.length + 2)],
])("a Memcached connection does not keep %s", async (_, read) => {
  const input = new Input();
  const chunk = feed(input, `${value}\r\n`);
  read(input);
  expect(await countReachable([chunk])).toBe(0);
  feed(input, "next\r\n");
  expect(String(input.line())).toBe("next");
});

it("a Redis connection does not keep its last request", async () => {
  const parser = new RequestParser();
  const argumentCount = () => parser.next()?.args.length;
  const chunk = feed(parser, `*2\r\n$4\r\nECHO\r\n$${value.length}\r\n${value}\r\n`);
  expect([argumentCount(), argumentCount()]).toEqual([1, undefined]);
  expect(await countReachable([chunk])).toBe(0);
  feed(parser, "PING\r\n");
  expect(argumentCount()).toBe(0);
});
