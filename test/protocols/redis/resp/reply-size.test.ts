// The limits on replies that wait for their client go by an estimate of their size.

import { expect, it } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import { ReplyWriter } from "../../../../src/protocols/redis/resp/reply-writer.ts";
import { sizeOfReply } from "../../../../src/protocols/redis/resp/reply-size.ts";
import {
  BigNumberReply,
  ErrorReply,
  MapReply,
  type Reply,
  VerbatimReply,
} from "../../../../src/protocols/redis/resp/reply.ts";

const text = "1".repeat(10_000);

it.each<[string, Reply]>([
  ["a string", utf8(text)],
  ["a status", text],
  ["an error", new ErrorReply(text)],
  ["a verbatim string", new VerbatimReply(text)],
  ["a big number", new BigNumberReply(text)],
  ["a text within others", [1, new MapReply([null, new VerbatimReply(text)])]],
])("estimates %s by what is sent", (_, reply) => {
  const writer = new ReplyWriter();
  writer.write(reply);
  expect(sizeOfReply(reply) / writer.take().length).toBeCloseTo(1, 1);
});
