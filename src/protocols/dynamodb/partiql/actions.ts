// Makes of a write statement and its table's schema the action that the log holds. The action names
// the table's id, so it never acts on a later table of that name, whose key may be another.

import {
  type Action,
  type ActionResult,
  attributeOf,
  type AttributeValue,
  type Condition,
  equalValues,
  type Item,
  type KeyAttribute,
  keyAttributesOf,
  storableItem,
  type TableSchema,
} from "../../../state/tables/index.ts";
import { validationError } from "../errors.ts";
import { returnedAttributes } from "../operations/items/write-item.ts";
import { asKeyCondition, keyTypeErrorOf } from "./branches.ts";
import { conjunctsOf } from "./compiler/conditions.ts";
import { unfitExistsText, type Write } from "./compiler/statements.ts";

export const duplicateItemText = "Duplicate primary key exists in table";

/** A WHERE clause that names one item. */
export interface ItemSelection {
  readonly key: Item;
  /** What else it asks of the item. */
  readonly conditions: readonly Condition[];
}

function checkedKey(attribute: KeyAttribute, value: AttributeValue): [string, AttributeValue] {
  const error = keyTypeErrorOf(attribute, value);
  if (error !== undefined) {
    throw error;
  }
  return [attribute.name, value];
}

/** Undefined unless each key attribute has an equality that the whole clause depends on. */
export function selectItem(
  table: TableSchema,
  where: Condition | undefined,
): ItemSelection | undefined {
  const attributes = keyAttributesOf(table);
  const values = new Map<string, AttributeValue>();
  const conditions = conjunctsOf(where).filter((conjunct) => {
    const test = asKeyCondition(conjunct);
    if (test?.operator !== "=" || !attributes.some(({ name }) => name === test.attribute)) {
      return true;
    }
    if (!equalValues(values.getOrInsert(test.attribute, test.value), test.value)) {
      throw validationError(
        `Multiple conditions on same key ${test.attribute}. ` +
          "Only single item Update/Insert/Delete are supported",
      );
    }
    return false;
  });
  if (values.size < attributes.length) {
    return undefined;
  }
  const key = attributes.map((each) => checkedKey(each, values.get(each.name) as AttributeValue));
  return { key: Object.fromEntries(key), conditions };
}

function keyOfInserted(table: TableSchema, item: Item): Item {
  const key = keyAttributesOf(table).map((attribute) => {
    const value = attributeOf(item, attribute.name);
    if (value === undefined) {
      throw validationError(`Key attribute should be present in the item: Key ${attribute.name}`);
    }
    return checkedKey(attribute, value);
  });
  return Object.fromEntries(key);
}

export interface BoundWrite {
  readonly write: Write;
  readonly key: Item;
  readonly action: Action;
}

/** Throws a ValidationException. */
export function bindWrite(
  write: Write,
  table: TableSchema,
  returnsItemOnFailure: boolean,
): BoundWrite {
  const path = [(table.partitionKey[0] as KeyAttribute).name] as const;
  const isAbsent: Condition = { kind: "attribute_not_exists", path };
  const common = {
    table: table.name,
    tableId: table.id,
    // What is undefined takes no room in the log.
    returnsItem: write.returning !== undefined || undefined,
    returnsItemOnFailure: returnsItemOnFailure || undefined,
  };
  if (write.kind === "insert") {
    const key = keyOfInserted(table, write.item);
    const item = storableItem(write.item);
    return { write, key, action: { kind: "put", ...common, item, condition: isAbsent } };
  }
  const selection = selectItem(table, write.where);
  if (write.kind === "exists" && (selection?.conditions.length ?? 0) === 0) {
    throw validationError(unfitExistsText);
  }
  if (selection === undefined) {
    throw validationError(
      "Where clause does not contain a mandatory equality on all key attributes",
    );
  }
  const { key, conditions } = selection;
  if (write.kind === "delete") {
    // Deleting an item that is not there succeeds, whatever was asked of it.
    const condition: Condition | undefined =
      conditions.length === 0
        ? undefined
        : { kind: "or", conditions: [isAbsent, { kind: "and", conditions }] };
    return { write, key, action: { kind: "delete", ...common, key, condition } };
  }
  const condition: Condition = {
    kind: "and",
    conditions: [{ kind: "attribute_exists", path }, ...conditions],
  };
  const action: Action =
    write.kind === "update"
      ? { kind: "update", ...common, key, condition, update: write.update }
      : { kind: "check", ...common, key, condition };
  return { write, key, action };
}

const returnValuesOf = {
  "ALL OLD": "ALL_OLD",
  "ALL NEW": "ALL_NEW",
  "MODIFIED OLD": "UPDATED_OLD",
  "MODIFIED NEW": "UPDATED_NEW",
} as const;

/** What RETURNING gives; undefined if that is nothing. */
export function returnedItem(
  { write, action }: BoundWrite,
  result: ActionResult,
): Item | undefined {
  return write.returning && returnedAttributes(returnValuesOf[write.returning], action, result);
}
