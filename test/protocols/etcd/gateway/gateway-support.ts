import { JsonReply } from "../../../../src/protocols/etcd/gateway/json-reply.ts";
import type { ReplyMemory } from "../../../../src/protocols/etcd/gateway/unary-replies.ts";
import type { ReplyBytes } from "../../../../src/net/http2/index.ts";
import { realClock } from "../../../../src/node/index.ts";
import { BufferedTotal, LargeReplies } from "../../../../src/net/listener/index.ts";

export function replyMemory(bytesMax?: number): ReplyMemory {
  const buffered = new BufferedTotal(bytesMax);
  return { buffered, largeReplies: new LargeReplies(buffered, realClock) };
}

export function jsonPieces(type: string, bytes: ReplyBytes): string[] {
  const reply = new JsonReply(type, bytes);
  const pieces: string[] = [];
  for (let piece = reply.takePiece(); piece !== ""; piece = reply.takePiece()) {
    pieces.push(piece);
  }
  return pieces;
}

export function messageToJson(type: string, bytes: ReplyBytes): unknown {
  return JSON.parse(jsonPieces(type, bytes).join(""));
}
