// What the key attributes of a table and of its indexes demand of keys, items and updates.

import {
  type KeyAttribute,
  keyAttributesOf,
  type KeySchema,
  type TableSchema,
} from "../catalog/schema.ts";
import type { Update } from "../expressions/index.ts";
import { invalidParameter, TableError, validationError } from "../table-error.ts";
import {
  attributeOf,
  type AttributeValue,
  type Item,
  sizeOfValue,
  sumOf,
  typeOf,
} from "../values/index.ts";

/** @limit dynamodb: Size of a partition key, of a table or an index. The request is refused. */
const partitionKeyBytesMax = 2048;
/** @limit dynamodb: Size of a sort key, of a table or an index. The request is refused. */
const sortKeyBytesMax = 1024;

type IndexKeys = KeySchema & { readonly name: string };

const notValid = "One or more parameter values are not valid.";
const wereInvalid = "One or more parameter values were invalid:";

/** Refuses a transaction outright, where other errors of its actions cancel it. */
export class InvalidKeyValue extends TableError {
  constructor(message: string) {
    super("ValidationException", message);
  }
}

export function keyMismatch(): TableError {
  return validationError("The provided key element does not match the schema");
}

function isEmpty(value: AttributeValue): boolean {
  return ("S" in value && value.S === "") || ("B" in value && value.B === "");
}

function emptyText(value: AttributeValue): string {
  const type = "S" in value ? "string" : "binary";
  return `The AttributeValue for a key attribute cannot contain an empty ${type} value.`;
}

function sizeOfKey(attributes: readonly KeyAttribute[], item: Item): number {
  return sumOf(attributes, ({ name }) => {
    const value = attributeOf(item, name);
    return value === undefined ? 0 : sizeOfValue(value);
  });
}

function hasTypes(attributes: readonly KeyAttribute[], item: Item): boolean {
  return attributes.every(({ name, type }) => {
    const value = attributeOf(item, name);
    return value !== undefined && type in value;
  });
}

/** Whether it has all key attributes, each of its type. */
export function hasKey({ partitionKey, sortKey }: KeySchema, item: Item): boolean {
  return hasTypes(partitionKey, item) && hasTypes(sortKey, item);
}

function checkKeyPart(
  attributes: readonly KeyAttribute[],
  item: Item,
  bytesMax: number,
  tooLargeText: string,
): void {
  for (const { name } of attributes) {
    const value = item[name] as AttributeValue;
    const sizeBytes = sizeOfValue(value);
    if (sizeBytes === 0) {
      throw new InvalidKeyValue(`${notValid} ${emptyText(value)} Key: ${name}`);
    }
    if (sizeBytes > bytesMax) {
      throw new InvalidKeyValue(`${wereInvalid} ${tooLargeText}`);
    }
  }
}

/** `item` has the key attributes, of the right types. */
export function checkKeyValues({ partitionKey, sortKey }: KeySchema, item: Item): void {
  // AWS's text lacks the blank.
  const hashText = "Size of hashkey has exceeded the maximum size limit of2048 bytes";
  const rangeText = "Aggregated size of all range keys has exceeded the size limit of 1024 bytes";
  checkKeyPart(partitionKey, item, partitionKeyBytesMax, hashText);
  checkKeyPart(sortKey, item, sortKeyBytesMax, rangeText);
}

/** Of the key of a request, which has nothing but the table's key attributes. */
export function checkKey(table: TableSchema, key: Item): void {
  const count = table.partitionKey.length + table.sortKey.length;
  if (Object.keys(key).length !== count || !hasKey(table, key)) {
    throw keyMismatch();
  }
  checkKeyValues(table, key);
}

function keyErrorOf({ name, type }: KeyAttribute, item: Item): TableError | undefined {
  const value = attributeOf(item, name);
  if (value === undefined) {
    return invalidParameter(`Missing the key ${name} in the item`);
  }
  return type in value
    ? undefined
    : invalidParameter(`Type mismatch for key ${name} expected: ${type} actual: ${typeOf(value)}`);
}

/** Of the item of a put. */
export function checkItemKeys(table: TableSchema, item: Item): void {
  if (!hasKey(table, item)) {
    throw keyAttributesOf(table)
      .map((attribute) => keyErrorOf(attribute, item))
      .find((error) => error !== undefined) as TableError;
  }
  checkKeyValues(table, item);
  checkIndexKeys(table, item, "put");
}

/** AWS words an index key by where it comes from: an item, a value of SET, an update's result. */
type Source = "put" | "assignment" | "result";

export function indexTypeMismatch(
  index: { readonly name: string },
  { name, type }: KeyAttribute,
  value: AttributeValue,
): TableError {
  return invalidParameter(
    `Type mismatch for Index Key ${name} Expected: ${type} Actual: ${typeOf(value)} ` +
      `IndexName: ${index.name}`,
  );
}

function indexValueErrorOf(
  index: IndexKeys,
  { name, type }: KeyAttribute,
  value: AttributeValue,
  source: Source,
): TableError | undefined {
  if (!(type in value)) {
    return source === "result"
      ? validationError(
          "The update expression attempted to update the secondary index key to unsupported type",
        )
      : indexTypeMismatch(index, { name, type }, value);
  }
  if (!isEmpty(value)) {
    return undefined;
  }
  return new InvalidKeyValue(
    source === "put"
      ? `${notValid} A value specified for a secondary index key is not supported. ` +
          `${emptyText(value)} IndexName: ${index.name}, IndexKey: ${name}`
      : `${notValid} The update expression attempted to update a secondary index key to a value ` +
          `that is not supported. ${emptyText(value)}`,
  );
}

function indexPartErrorOf(
  index: IndexKeys,
  part: "partitionKey" | "sortKey",
  item: Item,
  source: Source,
): TableError | undefined {
  for (const attribute of index[part]) {
    const value = attributeOf(item, attribute.name);
    const error = value && indexValueErrorOf(index, attribute, value, source);
    if (error !== undefined) {
      return error;
    }
  }
  const sizeBytes = sizeOfKey(index[part], item);
  const bytesMax = part === "partitionKey" ? partitionKeyBytesMax : sortKeyBytesMax;
  if (sizeBytes <= bytesMax) {
    return undefined;
  }
  const names = index[part].map(({ name }) => name).join(", ");
  return new InvalidKeyValue(
    `${wereInvalid} Size limit exceeded for Index Key ${names} Actual Size: ${sizeBytes} bytes ` +
      `Max Size: ${bytesMax} bytes IndexName: ${index.name}`,
  );
}

export function indexErrorOf(index: IndexKeys, item: Item, source: Source): TableError | undefined {
  return (
    indexPartErrorOf(index, "partitionKey", item, source) ??
    indexPartErrorOf(index, "sortKey", item, source)
  );
}

/** An index that is being built refuses nothing. Of several, the first by name is reported. */
export function checkIndexKeys({ indexes }: TableSchema, item: Item, source: Source): void {
  let first: { readonly name: string; readonly error: TableError } | undefined;
  for (const index of indexes) {
    const error = index.state === "active" ? indexErrorOf(index, item, source) : undefined;
    if (error !== undefined && (first === undefined || index.name < first.name)) {
      first = { name: index.name, error };
    }
  }
  if (first !== undefined) {
    throw first.error;
  }
}

/** Items from before an index was active may have keys that it cannot hold. */
export function belongsInIndex(index: IndexKeys, item: Item): boolean {
  return hasKey(index, item) && indexErrorOf(index, item, "result") === undefined;
}

/** What can be told without the item. */
export function checkUpdatedKeys(table: TableSchema, update: Update): void {
  const keys = keyAttributesOf(table);
  const assigned: [string, AttributeValue][] = [];
  for (const action of update) {
    const [name] = action.path;
    if (keys.some((key) => key.name === name)) {
      throw invalidParameter(`Cannot update attribute ${name}. This attribute is part of the key`);
    }
    if (action.kind === "SET" && action.path.length === 1 && action.term.kind === "value") {
      assigned.push([name, action.term.value]);
    }
  }
  if (table.indexes.length > 0) {
    checkIndexKeys(table, Object.fromEntries(assigned), "assignment");
  }
}
