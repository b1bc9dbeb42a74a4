// Runs Redis commands as the user of the page.

import type { RedisReplies, RedisReply } from "../../data/replies.ts";
import { textToBase64 } from "../bytes.ts";
import { type Gateway, GatewayError } from "../gateway.ts";

/** A text, or any bytes. */
export type Word = string | { readonly base64: string };

const permissionDenied = 7;
const unavailable = 14;

/**
 * Resolves with the reply to the last command. Fails with GatewayError for an error reply to any.
 * `more` are further fields of the request.
 */
export async function runCommands(
  gateway: Gateway,
  database: number,
  commands: readonly (readonly Word[])[],
  more: object = {},
): Promise<RedisReply> {
  const encoded = commands.map((words) =>
    words.map((word) => (typeof word === "string" ? textToBase64(word) : word.base64)),
  );
  const request = { database, commands: encoded, ...more };
  const { replies } = await gateway.ask<RedisReplies>("redis-commands", request);
  for (const reply of replies) {
    if (reply.kind === "error") {
      throw new GatewayError(codeOf(reply.text), reply.text.replace(/^(?:ERR|DENIED) /, ""));
    }
  }
  return replies.at(-1) ?? { kind: "null" };
}

function codeOf(error: string): number {
  if (/^NOPERM |^ERR ACL failure/.test(error)) {
    return permissionDenied;
  }
  return /^CLUSTERDOWN |timed out|outcome is unknown/.test(error) ? unavailable : 0;
}

/** Undefined for a reply that is no integer. */
export function integerOf(reply: RedisReply): number | undefined {
  return reply.kind === "integer" ? Number(reply.text) : undefined;
}
