// Writes a reply as redis-cli does. Strings are quoted so that they can be typed in again.

import type { RedisReply } from "../../data/replies.ts";
import { fromBase64, keyText } from "../bytes.ts";
import { countText, sizeText } from "../format.ts";

const escapes: Readonly<Record<string, string>> = {
  "\\x0a": "\\n",
  "\\x0d": "\\r",
  "\\x09": "\\t",
  '"': '\\"',
  "\\": "\\\\",
};

export function replyText(reply: RedisReply): string {
  switch (reply.kind) {
    case "null":
      return "(nil)";
    case "status":
      return reply.text;
    case "string":
      return stringText(fromBase64(reply.bytes), reply.sizeBytes);
    case "array":
      return arrayText(reply.items, reply.length);
    default:
      return `(${reply.kind}) ${reply.text}`;
  }
}

function stringText(bytes: Uint8Array, sizeBytes: number): string {
  const text = keyText(bytes).replaceAll(/\\x[\da-f]{2}|["\\]/g, (sign) => escapes[sign] ?? sign);
  if (bytes.length < sizeBytes) {
    return `"${text}"… (${sizeText(sizeBytes)})`;
  }
  // Reports such as INFO and CLIENT LIST are lines for people.
  const isReport = /^(?:# |id=)/.test(text) && text.endsWith("\\n");
  return isReport ? text.replaceAll(/(?:\\r)?\\n/g, "\n").trimEnd() : `"${text}"`;
}

function arrayText(items: readonly RedisReply[], length: number): string {
  const width = String(items.length).length;
  const lines = items.map((item, at) => {
    const text = replyText(item).replaceAll("\n", `\n${" ".repeat(width + 2)}`);
    return `${String(at + 1).padStart(width)}) ${text}`;
  });
  const omitted = length > items.length ? [`… and ${countText(length - items.length)} more`] : [];
  return [...lines, ...omitted].join("\n") || "(empty array)";
}
