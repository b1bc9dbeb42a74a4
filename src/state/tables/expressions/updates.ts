// Applies the actions of an update to an item.

import { invalidParameter, type TableError, validationError } from "../table-error.ts";
import {
  addNumbers,
  attributeOf,
  type AttributeValue,
  differenceOfSets,
  isSet,
  type Item,
  itemBytesMax,
  nestingLevelsMax,
  nestingLevelsOf,
  setAttribute,
  sizeOfValue,
  subtractNumbers,
  sumOf,
  typeOf,
  unionOfSets,
  utf8Length,
} from "../values/index.ts";
import { childOf, mergePaths, type PathTree, valueAt } from "./paths.ts";
import type { Path, Term, Update, UpdateAction } from "./trees.ts";

/** What an action leaves at its path. */
type Outcome = AttributeValue | undefined;

export function updateTooLarge(): TableError {
  return validationError("Item size to update has exceeded the maximum allowed size");
}

function wrongOperandType(): TableError {
  return validationError("An operand in the update expression has an incorrect data type");
}

function storesValue(action: UpdateAction): boolean {
  return action.kind === "SET" || action.kind === "ADD";
}

/** An update that only takes away leaves a missing item missing, whatever its paths. */
export function createsItem(update: Update): boolean {
  return update.length === 0 || update.some(storesValue);
}

/** Whether it works with stored values, and does not only replace or remove them. */
export function usesStoredValues(update: Update): boolean {
  return update.some((action) =>
    action.kind === "SET" ? action.term.kind !== "value" : action.kind !== "REMOVE",
  );
}

/** The names that SET and ADD write and the values that they are given, each time it is used. */
export function sizeOfUpdate(update: Update): number {
  return sumOf(update.filter(storesValue), (action) => {
    const names = action.path.filter((element) => typeof element === "string");
    const given = "value" in action ? sizeOfValue(action.value) : 0;
    return sumOf(names, utf8Length) + ("term" in action ? sizeOfTerm(action.term) : given);
  });
}

function sizeOfTerm(term: Term): number {
  switch (term.kind) {
    case "path":
      return 0;
    case "value":
      return sizeOfValue(term.value);
    case "if_not_exists":
      return sizeOfTerm(term.otherwise);
    default:
      return sizeOfTerm(term.left) + sizeOfTerm(term.right);
  }
}

/**
 * The item after the update; `item` is left as it is. Throws TableError. Whether the key stays and
 * whether the result is small enough to be stored is for the caller to check.
 */
export function applyUpdate(update: Update, item: Item): Item {
  const evaluation = new Evaluation(item);
  const outcomes = update.map((action) => evaluation.outcomeOf(action));
  return rebuildMap(item, mergePaths(update.map((action) => action.path)), outcomes);
}

/** Reads the item as it was before the update. */
class Evaluation {
  readonly #item: Item;
  #readBytes = 0;

  constructor(item: Item) {
    this.#item = item;
  }

  outcomeOf(action: UpdateAction): Outcome {
    const assigned = action.kind === "SET" ? this.#evaluate(action.term) : undefined;
    const present = this.#target(action.path);
    const outcome = "value" in action ? combine(action, present) : assigned;
    if (outcome && action.path.length - 1 + nestingLevelsOf(outcome) > nestingLevelsMax) {
      throw validationError("Nesting Levels have exceeded supported limits");
    }
    return outcome;
  }

  /** Only the last element of the path may be missing. */
  #target(path: Path): Outcome {
    let value: Outcome = { M: this.#item };
    for (const element of path) {
      if (value === undefined || !((typeof element === "number" ? "L" : "M") in value)) {
        throw validationError(
          "The document path provided in the update expression is invalid for update",
        );
      }
      value = childOf(value, element);
    }
    return value;
  }

  #evaluate(term: Term): AttributeValue {
    switch (term.kind) {
      case "value":
        return term.value;
      case "if_not_exists":
        return this.#read(term.path) ?? this.#evaluate(term.otherwise);
      case "path": {
        const value = this.#read(term.path);
        if (value === undefined) {
          throw validationError(
            "The provided expression refers to an attribute that does not exist in the item",
          );
        }
        return value;
      }
      default:
        return calculate(term.kind, this.#evaluate(term.left), this.#evaluate(term.right));
    }
  }

  /**
   * A short expression can copy a large attribute hundreds of times. All that it reads ends in the
   * result, but for a few bytes a term, so this refuses nothing that could have been stored.
   */
  #read(path: Path): Outcome {
    const value = valueAt(this.#item, path);
    this.#readBytes += value === undefined ? 0 : sizeOfValue(value);
    if (this.#readBytes > 2 * itemBytesMax) {
      throw updateTooLarge();
    }
    return value;
  }
}

function calculate(
  operator: "+" | "-" | "list_append",
  left: AttributeValue,
  right: AttributeValue,
): AttributeValue {
  if (operator === "list_append" && "L" in left && "L" in right) {
    return { L: left.L.concat(right.L) };
  }
  if (operator !== "list_append" && "N" in left && "N" in right) {
    return { N: (operator === "+" ? addNumbers : subtractNumbers)(left.N, right.N) };
  }
  throw wrongOperandType();
}

function combine(action: UpdateAction & { kind: "ADD" | "DELETE" }, present: Outcome): Outcome {
  const { kind, value, isLegacy } = action;
  if (present === undefined) {
    return kind === "ADD" ? value : undefined;
  }
  if (typeOf(present) !== typeOf(value)) {
    throw isLegacy ? invalidParameter("Type mismatch for attribute to update") : wrongOperandType();
  }
  if (isSet(present) && isSet(value)) {
    return (kind === "ADD" ? unionOfSets : differenceOfSets)(present, value);
  }
  if (kind === "DELETE") {
    throw wrongOperandType();
  }
  return calculate(isLegacy && "L" in value ? "list_append" : "+", present, value);
}

// The evaluation has seen to it that each inner node of the tree meets a container of its kind.

function rebuild(value: Outcome, tree: PathTree, outcomes: readonly Outcome[]): Outcome {
  if (tree.children === undefined || value === undefined) {
    return outcomes[tree.first];
  }
  if ("L" in value) {
    return { L: rebuildList(value.L, tree, outcomes) };
  }
  return "M" in value ? { M: rebuildMap(value.M, tree, outcomes) } : value;
}

function rebuildMap(map: Item, tree: PathTree, outcomes: readonly Outcome[]): Item {
  const rebuilt = { ...map };
  for (const [name, child] of tree.children as Map<string, PathTree>) {
    const value = rebuild(attributeOf(map, name), child, outcomes);
    if (value === undefined) {
      delete rebuilt[name];
    } else {
      setAttribute(rebuilt, name, value);
    }
  }
  return rebuilt;
}

/** Indexes are those before the update. What lies past the end is appended in their order. */
function rebuildList(
  list: readonly AttributeValue[],
  tree: PathTree,
  outcomes: readonly Outcome[],
): AttributeValue[] {
  const rebuilt: Outcome[] = [...list];
  const children = [...(tree.children as Map<number, PathTree>)].sort(([a], [b]) => a - b);
  for (const [index, child] of children) {
    rebuilt[Math.min(index, rebuilt.length)] = rebuild(list[index], child, outcomes);
  }
  return rebuilt.filter((element) => element !== undefined);
}
