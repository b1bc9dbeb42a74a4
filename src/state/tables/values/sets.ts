// The order of the members of sets, and the union and difference of sets.

import { compareBytes } from "../../../base/index.ts";
import { membersOf, type SetType, type SetValue, typeOf } from "./attribute-value.ts";
import { fromBase64, toBase64 } from "./binary.ts";
import { compareStrings } from "./comparison.ts";
import { compareNumbers } from "./numbers.ts";

/** AWS promises no order, but returns members in the order that they would have as keys. */
export function sortMembers(type: SetType, members: readonly string[]): string[] {
  return type === "BS"
    ? members.map(fromBase64).sort(compareBytes).map(toBase64)
    : members.toSorted(type === "SS" ? compareStrings : compareNumbers);
}

/** The members are canonical and distinct, and there is one at least. */
export function setOf(type: SetType, members: readonly string[]): SetValue {
  return { [type]: sortMembers(type, members) } as unknown as SetValue;
}

/** Both are of one type. */
export function unionOfSets(a: SetValue, b: SetValue): SetValue {
  return setOf(typeOf(a) as SetType, [...new Set([...membersOf(a), ...membersOf(b)])]);
}

/** Both are of one type. Undefined if nothing is left, since no set is empty. */
export function differenceOfSets(a: SetValue, b: SetValue): SetValue | undefined {
  const removed = new Set(membersOf(b));
  const left = membersOf(a).filter((member) => !removed.has(member));
  return left.length === 0 ? undefined : setOf(typeOf(a) as SetType, left);
}
