// The sizes of values and items as AWS counts them, for limits and for consumed capacity.

import type { AttributeValue, Item } from "./attribute-value.ts";
import { binaryLength } from "./binary.ts";
import { toScientific } from "./numbers.ts";

/** @limit dynamodb: Size of an item, with the names of its attributes. The write is refused. */
export const itemBytesMax = 409_600;

/** Of a list or map, beside one byte for each element. */
const documentOverheadBytes = 3;

const beyondAscii = /[^\0-\x7f]/;

/** Of well-formed text. */
export function utf8Length(text: string): number {
  let length = text.length;
  if (length > 16 && !beyondAscii.test(text)) {
    return length;
  }
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code > 0x7f) {
      // Each half of a surrogate pair stands for two of its four bytes.
      length += code < 0x800 || (code >= 0xd800 && code < 0xe000) ? 1 : 2;
    }
  }
  return length;
}

/** A byte for the exponent, one for each pair of digits counted from the point, one for a minus. */
function sizeOfNumber(number: string): number {
  if (number === "0") {
    return 1;
  }
  const { isNegative, digits, exponent } = toScientific(number);
  const pairs = (exponent >> 1) - ((exponent - digits.length + 1) >> 1) + 1;
  return 1 + pairs + Number(isNegative);
}

export function sumOf<T>(elements: readonly T[], sizeOf: (element: T) => number): number {
  return elements.reduce((sum, element) => sum + sizeOf(element), 0);
}

export function sizeOfValue(value: AttributeValue): number {
  if ("S" in value) {
    return utf8Length(value.S);
  }
  if ("N" in value) {
    return sizeOfNumber(value.N);
  }
  if ("B" in value) {
    return binaryLength(value.B);
  }
  if ("M" in value) {
    return documentOverheadBytes + Object.keys(value.M).length + sizeOfItem(value.M);
  }
  if ("L" in value) {
    return documentOverheadBytes + value.L.length + sumOf(value.L, sizeOfValue);
  }
  if ("SS" in value) {
    return sumOf(value.SS, utf8Length);
  }
  if ("NS" in value) {
    return sumOf(value.NS, sizeOfNumber);
  }
  return "BS" in value ? sumOf(value.BS, binaryLength) : 1;
}

export function sizeOfItem(item: Item): number {
  let sizeBytes = 0;
  for (const name in item) {
    sizeBytes += utf8Length(name) + sizeOfValue(item[name] as AttributeValue);
  }
  return sizeBytes;
}
