import { latin1 } from "../../../../src/protocols/redis/commands/arguments/arguments.ts";
import { ReplyWriter } from "../../../../src/protocols/redis/resp/reply-writer.ts";
import type { Reply } from "../../../../src/protocols/redis/resp/reply.ts";

/** As it is sent in RESP3, a character for each byte. */
export function textOf(reply: Reply): string {
  const writer = new ReplyWriter();
  writer.version = 3;
  writer.write(reply);
  return latin1(writer.take());
}
