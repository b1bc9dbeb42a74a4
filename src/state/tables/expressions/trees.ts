// The syntax trees of expressions: plain JSON with placeholders resolved, as the log holds them.
import type { AttributeType, AttributeValue } from "../values/index.ts";

/** A document path: an attribute's name, then keys of maps (strings) and indexes of lists. */
export type Path = readonly [string, ...(string | number)[]];

/** An operand that reads the item. */
export interface PathOperand {
  readonly kind: "path";
  readonly path: Path;
}

/** An operand that came with the request. */
export interface ValueOperand {
  readonly kind: "value";
  readonly value: AttributeValue;
}

/** What a condition compares. */
export type Operand =
  PathOperand | ValueOperand | { readonly kind: "size"; readonly operand: Operand };

/** The comparators of conditions. */
export type Comparator = "=" | "<>" | "<" | "<=" | ">" | ">=";

/** A condition or a filter. An empty `and` is true, an empty `or` false. */
export type Condition =
  | { readonly kind: "and" | "or"; readonly conditions: readonly Condition[] }
  | { readonly kind: "not"; readonly condition: Condition }
  | { readonly kind: Comparator; readonly left: Operand; readonly right: Operand }
  | {
      readonly kind: "between";
      readonly operand: Operand;
      readonly lower: Operand;
      readonly upper: Operand;
    }
  | { readonly kind: "in"; readonly operand: Operand; readonly list: readonly Operand[] }
  | { readonly kind: "attribute_exists" | "attribute_not_exists"; readonly path: Path }
  | { readonly kind: "attribute_type"; readonly operand: Operand; readonly type: AttributeType }
  | { readonly kind: "begins_with" | "contains"; readonly left: Operand; readonly right: Operand };

/** What a query asks of one key attribute. For `between`, `value` is the lower bound. */
export type KeyCondition =
  | {
      readonly attribute: string;
      readonly operator: Exclude<Comparator, "<>"> | "begins_with";
      readonly value: AttributeValue;
    }
  | {
      readonly attribute: string;
      readonly operator: "between";
      readonly value: AttributeValue;
      readonly upper: AttributeValue;
    };

/** What SET assigns. */
export type Term =
  | PathOperand
  | ValueOperand
  | { readonly kind: "if_not_exists"; readonly path: Path; readonly otherwise: Term }
  | { readonly kind: "+" | "-" | "list_append"; readonly left: Term; readonly right: Term };

/** One action of an update. */
export type UpdateAction =
  | { readonly kind: "SET"; readonly path: Path; readonly term: Term }
  | { readonly kind: "REMOVE"; readonly path: Path }
  | {
      readonly kind: "ADD" | "DELETE";
      readonly path: Path;
      readonly value: AttributeValue;
      /** From AttributeUpdates, whose ADD also takes a list and whose errors have other words. */
      readonly isLegacy?: true;
    };

/** Actions whose paths neither overlap nor conflict. Each reads the item as it was before. */
export type Update = readonly UpdateAction[];

/** The paths that a read returns. */
export type Projection = readonly Path[];
