// The values of attributes, in the JSON shape of the wire. Numbers and base64 are canonical and
// strings well-formed, so two scalars of one type are equal exactly if their texts are.

import { ownValue } from "../../../base/index.ts";

export type ScalarValue = { readonly S: string } | { readonly N: string } | { readonly B: string };

export type SetValue =
  | { readonly SS: readonly string[] }
  | { readonly NS: readonly string[] }
  | { readonly BS: readonly string[] };

export type AttributeValue =
  | ScalarValue
  | SetValue
  | { readonly BOOL: boolean }
  | { readonly NULL: true }
  | { readonly L: readonly AttributeValue[] }
  | { readonly M: Item };

/**
 * Also a key, or the contents of a map. Names are users' text, `__proto__` and `constructor` too:
 * use `attributeOf` and `setAttribute`. Spreading and `Object.fromEntries` are safe.
 */
export type Item = Readonly<Record<string, AttributeValue>>;

export const attributeTypes = ["S", "N", "B", "SS", "NS", "BS", "BOOL", "NULL", "L", "M"] as const;
export type AttributeType = (typeof attributeTypes)[number];
export type SetType = "SS" | "NS" | "BS";

/** @limit dynamodb: Levels of nesting, the attribute being the first. The write is refused. */
export const nestingLevelsMax = 32;

export function typeOf(value: AttributeValue): AttributeType {
  for (const type in value) {
    return type as AttributeType;
  }
  throw new TypeError("an attribute value without a type");
}

export function attributeOf(item: Item, name: string): AttributeValue | undefined {
  return ownValue(item, name);
}

export function setAttribute(
  item: Record<string, AttributeValue>,
  name: string,
  value: AttributeValue,
): void {
  if (name === "__proto__") {
    Object.defineProperty(item, name, {
      value,
      enumerable: true,
      writable: true,
      configurable: true,
    });
  } else {
    item[name] = value;
  }
}

/** Those of the named attributes that the item has. */
export function pickAttributes(item: Item, names: Iterable<string>): Item {
  const picked: Record<string, AttributeValue> = {};
  for (const name of names) {
    const value = attributeOf(item, name);
    if (value !== undefined) {
      setAttribute(picked, name, value);
    }
  }
  return picked;
}

export function isScalar(value: AttributeValue): value is ScalarValue {
  return "S" in value || "N" in value || "B" in value;
}

export function isSet(value: AttributeValue): value is SetValue {
  return "SS" in value || "NS" in value || "BS" in value;
}

export function textOf(value: ScalarValue): string {
  if ("S" in value) {
    return value.S;
  }
  return "N" in value ? value.N : value.B;
}

export function membersOf(set: SetValue): readonly string[] {
  if ("SS" in set) {
    return set.SS;
  }
  return "NS" in set ? set.NS : set.BS;
}

/** 1 for a value that has no elements. */
export function nestingLevelsOf(value: AttributeValue): number {
  let elements: readonly AttributeValue[] = [];
  if ("L" in value) {
    elements = value.L;
  } else if ("M" in value) {
    elements = Object.values(value.M);
  }
  return 1 + elements.reduce((most, element) => Math.max(most, nestingLevelsOf(element)), 0);
}
