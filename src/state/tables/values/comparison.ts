// Equality and order of attribute values.

import { compareBytes } from "../../../base/index.ts";
import {
  attributeOf,
  type AttributeValue,
  isScalar,
  isSet,
  type Item,
  membersOf,
  textOf,
  typeOf,
} from "./attribute-value.ts";
import { fromBase64 } from "./binary.ts";
import { compareNumbers } from "./numbers.ts";

/** Values of different types are unequal. The order of a set or a map does not count. */
export function equalValues(a: AttributeValue, b: AttributeValue): boolean {
  if (typeOf(a) !== typeOf(b)) {
    return false;
  }
  if (isScalar(a) && isScalar(b)) {
    return textOf(a) === textOf(b);
  }
  if ("M" in a && "M" in b) {
    return equalItems(a.M, b.M);
  }
  if ("L" in a && "L" in b) {
    return (
      a.L.length === b.L.length &&
      a.L.every((element, at) => equalValues(element, b.L[at] as AttributeValue))
    );
  }
  if (isSet(a) && isSet(b)) {
    const [ours, theirs] = [membersOf(a), membersOf(b)];
    return ours.length === theirs.length && new Set(ours).isSubsetOf(new Set(theirs));
  }
  return "BOOL" in a && "BOOL" in b ? a.BOOL === b.BOOL : true;
}

/** A large map may be compared with each element of a long list, so it is counted only once. */
const largeCounts = new WeakMap<Item, number>();
const largeCountMin = 32;

export function attributeCountOf(item: Item): number {
  const count = largeCounts.get(item) ?? Object.keys(item).length;
  return count < largeCountMin ? count : largeCounts.getOrInsert(item, count);
}

export function equalItems(a: Item, b: Item): boolean {
  return (
    attributeCountOf(a) === attributeCountOf(b) &&
    Object.keys(a).every((name) => {
      const other = attributeOf(b, name);
      return other !== undefined && equalValues(a[name] as AttributeValue, other);
    })
  );
}

/** In UTF-8 the characters of two code units come after all others. */
function rankOfCodeUnit(code: number): number {
  return code >= 0xd800 && code < 0xe000 ? code + 0x1_0000 : code;
}

/** By the bytes of UTF-8, unlike JavaScript's `<`. */
export function compareStrings(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at++) {
    if (a.charCodeAt(at) !== b.charCodeAt(at)) {
      return rankOfCodeUnit(a.charCodeAt(at)) - rankOfCodeUnit(b.charCodeAt(at));
    }
  }
  return a.length - b.length;
}

/** Negative, zero or positive; undefined unless both are strings, numbers or binaries. */
export function compareValues(a: AttributeValue, b: AttributeValue): number | undefined {
  if ("S" in a && "S" in b) {
    return compareStrings(a.S, b.S);
  }
  if ("N" in a && "N" in b) {
    return compareNumbers(a.N, b.N);
  }
  return "B" in a && "B" in b ? compareBinaries(a.B, b.B) : undefined;
}

/** Of the longer one it decodes only one group of base64 more than the shorter one has. */
function compareBinaries(a: string, b: string): number {
  const length = Math.min(a.length, b.length) + 4;
  return compareBytes(fromBase64(a.slice(0, length)), fromBase64(b.slice(0, length)));
}
