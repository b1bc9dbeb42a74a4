// Replaces and deletes elements of Redis collections, if they still are as the user has seen them.

import type { RedisElement } from "../../data/replies.ts";
import { Refusal } from "../questions.ts";
import { memberExists } from "./additions.ts";
import type { Word } from "./commands.ts";
import type { RemoteKey, Step } from "./remote-key.ts";

/** For an element whose index changes between a read and the write behind it. */
const listAttemptsMax = 5;

/** `value` is in base64, and `score` only for a sorted set. False if the element has changed. */
export function replaceElement(
  key: RemoteKey,
  type: string,
  seen: RedisElement,
  { value, score }: { readonly value: string; readonly score: string },
): Promise<boolean> {
  const [id, next] = [{ base64: seen.id }, { base64: value }];
  if (type === "list") {
    return changeInList(key, seen, (index) => [{ words: ["LSET", index, next] }]);
  }
  if (type === "hash") {
    const words = ["HSETEX", "KEEPTTL", "FIELDS", "1", id, next];
    return key.change(type, [checkOf(type, seen), { words }]);
  }
  const isSet = type === "set";
  const add = { words: isSet ? ["SADD", next] : ["ZADD", score, next] };
  if (value === seen.id) {
    return key.change(type, [checkOf(type, seen), add]);
  }
  const isFree = isSet
    ? { words: ["SISMEMBER", next], expected: "=0", refusal: memberExists }
    : { words: ["ZSCORE", next], expected: "nil", refusal: memberExists };
  // In this order the key is never empty, which would end it and its expiry.
  return key.change(type, [checkOf(type, seen), isFree, add, removalOf(type, id)]);
}

/** False if the element has changed, or is gone. */
export function deleteElement(key: RemoteKey, type: string, seen: RedisElement): Promise<boolean> {
  const id = { base64: seen.id };
  if (type === "list") {
    // No command removes by index, so the element first becomes one that no other equals.
    const mark = `deleted ${crypto.getRandomValues(new Uint32Array(4)).join(" ")}`;
    return changeInList(key, seen, (index) => [
      { words: ["LSET", index, mark] },
      { words: ["LREM", "1", mark] },
    ]);
  }
  // An entry of a stream never changes.
  const checks = type === "stream" ? [] : [checkOf(type, seen)];
  return key.change(type, [...checks, removalOf(type, id)]);
}

function checkOf(type: string, { id, digest = "", score = "" }: RedisElement): Step {
  switch (type) {
    case "hash":
      return { words: ["HGET", { base64: id }], expected: digest };
    case "zset":
      return { words: ["ZSCORE", { base64: id }], expected: `=${score}` };
    default:
      return { words: ["SISMEMBER", { base64: id }], expected: "=1" };
  }
}

function removalOf(type: string, id: Word): Step {
  const name = { hash: "HDEL", zset: "ZREM", stream: "XDEL" }[type] ?? "SREM";
  return { words: [name, id] };
}

/** Commands know only indexes, which move as a list is consumed. */
async function changeInList(
  key: RemoteKey,
  { id, digest = "" }: RedisElement,
  stepsAt: (index: string) => Step[],
): Promise<boolean> {
  for (let attempt = 0; attempt < listAttemptsMax; attempt++) {
    const now = await key.element("list", id);
    if (now?.digest !== digest) {
      return false;
    }
    const index = String(now.index);
    const check = { words: ["LINDEX", index], expected: digest };
    if (await key.change("list", [check, ...stepsAt(index)])) {
      return true;
    }
  }
  throw new Refusal("This list moves too fast to change one of its elements. Nothing was changed.");
}
