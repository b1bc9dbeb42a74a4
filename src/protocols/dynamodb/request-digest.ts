// The digest by which a request is recognised when its idempotency token comes again.

import { hash } from "node:crypto";
import { compareStrings, StoredItem } from "../../state/tables/index.ts";

/** Longer parts are replaced by their digests, so one that is used often is written out once. */
const partLengthMax = 1024;

function sha256(text: string): string {
  return hash("sha256", text, "base64");
}

function textOf(node: unknown, partOf: (member: unknown) => string): string {
  if (typeof node !== "object" || node === null) {
    return JSON.stringify(node ?? null);
  }
  if (Array.isArray(node)) {
    return `[${node.map(partOf).join()}]`;
  }
  const members = Object.entries(node instanceof StoredItem ? node.item : node)
    .filter(([, member]) => member !== undefined)
    .sort(([a], [b]) => compareStrings(a, b))
    .map(([name, member]) => `${JSON.stringify(name)}:${partOf(member)}`);
  return `{${members.join()}}`;
}

/** `meaning` is JSON, such as actions. The order of the members of its objects does not count. */
export function requestDigest(meaning: unknown): string {
  const digests = new Map<unknown, string>();
  const partOf = (node: unknown): string => {
    const text = digests.get(node) ?? textOf(node, partOf);
    return text.length > partLengthMax ? digests.getOrInsert(node, `#${sha256(text)}`) : text;
  };
  return sha256(partOf(meaning));
}
