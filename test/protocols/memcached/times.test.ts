// No time that a client names may stop a member of an earlier version, which reads 53 bits.

import { expect, test } from "vitest";
import { Input } from "../../../src/protocols/memcached/protocol/input.ts";
import type { Request } from "../../../src/protocols/memcached/protocol/request.ts";
import { TextParser } from "../../../src/protocols/memcached/protocol/text-parser.ts";
import type { Session } from "../../../src/protocols/memcached/session/session.ts";
import { BufferedTotal } from "../../../src/net/listener/index.ts";

test.each([
  "set a 0 TIME 1\r\nx",
  "touch a TIME",
  "gat TIME a",
  "flush_all TIME",
  "ms a 1 TTIME\r\nx",
  "mg a TTIME",
  "mg a NTIME",
  "ma a NTIME",
  "md a I TTIME",
])("%j gets the latest time that can be stored", (form) => {
  const input = new Input();
  input.feed(Buffer.from(Buffer.from(`${form.replace("TIME", "9223372036854775807")}\r\n`)));
  const session = {
    client: { isLoggedIn: true },
    services: { admission: { memory: { buffered: new BufferedTotal() } } },
  } as Session;
  const [command] = (new TextParser(input).next(session) as Request).commands;
  expect(Math.max(command!.expirySeconds, command!.createdExpirySeconds)).toBe(9_007_199_254_740);
});
