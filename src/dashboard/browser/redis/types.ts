// Redis' types, by the names that TYPE answers.

export const jsonType = "ReJSON-RL";
export const bloomType = "MBbloom--";

/** What people call each, and one of its elements. */
const words = new Map<string, readonly [name: string, element?: string]>([
  ["string", ["string"]],
  ["hash", ["hash", "field"]],
  ["list", ["list", "element"]],
  ["set", ["set", "member"]],
  ["zset", ["sorted set", "member"]],
  ["stream", ["stream", "entry"]],
  [jsonType, ["JSON"]],
  [bloomType, ["Bloom filter", "item"]],
]);

export const allTypes: readonly string[] = [...words.keys()];

export function typeName(type: string): string {
  return words.get(type)?.[0] ?? type;
}

export function elementName(type: string): string {
  return words.get(type)?.[1] ?? "value";
}
