// Items and table descriptions as DynamoDB's API has them, and their texts on the page.

/** One member, named after the type: `{ S: "text" }`. */
export type AttributeValue = Readonly<Record<string, unknown>>;
export type Item = Readonly<Record<string, AttributeValue>>;

export interface Keyed {
  readonly KeySchema: readonly { readonly AttributeName: string; readonly KeyType: string }[];
}

export interface Index extends Keyed {
  readonly IndexName: string;
}

export interface Table extends Keyed {
  readonly TableName: string;
  readonly TableId: string;
  readonly TableStatus: string;
  readonly ItemCount: number;
  readonly TableSizeBytes: number;
  readonly AttributeDefinitions: readonly {
    readonly AttributeName: string;
    readonly AttributeType: string;
  }[];
  readonly LocalSecondaryIndexes?: readonly Index[];
  readonly GlobalSecondaryIndexes?: readonly Index[];
}

export function indexesOf(table: Table): readonly Index[] {
  return [...(table.LocalSecondaryIndexes ?? []), ...(table.GlobalSecondaryIndexes ?? [])];
}

export function keyNamesOf({ KeySchema }: Keyed): string[] {
  return KeySchema.map(({ AttributeName }) => AttributeName);
}

/** "S", "N" or "B". */
export function keyTypeOf(table: Table, name: string): string {
  const definition = table.AttributeDefinitions.find(({ AttributeName }) => AttributeName === name);
  return definition?.AttributeType ?? "S";
}

/** Names are users' text, and may be those of `Object.prototype`. */
export function attributeOf(item: Item, name: string): AttributeValue | undefined {
  return Object.hasOwn(item, name) ? item[name] : undefined;
}

export function keyOf(table: Table, item: Item): Item {
  return Object.fromEntries(keyNamesOf(table).map((name) => [name, attributeOf(item, name) ?? {}]));
}

export function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/** Without its type. Strings are quoted only inside of lists, maps and sets. */
export function valueText(value: AttributeValue, isNested = false): string {
  const [type = "", content] = Object.entries(value)[0] ?? [];
  switch (type) {
    case "S":
      return isNested ? JSON.stringify(content) : String(content);
    case "NULL":
      return "null";
    case "L":
      return `[${(content as AttributeValue[]).map((each) => valueText(each, true)).join(", ")}]`;
    case "M": {
      const members = Object.entries(content as Item);
      return `{${members.map(([name, each]) => `${name}: ${valueText(each, true)}`).join(", ")}}`;
    }
    case "SS":
    case "NS":
    case "BS": {
      const members = (content as string[]).map((each) => ({ [type.charAt(0)]: each }));
      return `<<${members.map((each) => valueText(each, true)).join(", ")}>>`;
    }
    default:
      return String(content);
  }
}

/** DynamoDB JSON, which keeps types and all digits. Each attribute has a line, the key first. */
export function itemText(table: Table, item: Item): string {
  const lines = [...new Set([...keyNamesOf(table), ...Object.keys(item)])].map(
    (name) => `  ${visibleJson(name)}: ${visibleJson(attributeOf(item, name))}`,
  );
  return `{\n${lines.join(",\n")}\n}`;
}

function visibleJson(value: unknown): string {
  const escaped = (unit: string): string =>
    `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(value).replaceAll(/[\p{Cc}\p{Cf}]/gu, (sign) =>
    sign.split("").map(escaped).join(""),
  );
}

/** Throws with a message for the user. The member checks the values. */
export function parseItem(text: string): Item {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new Error("This is not valid JSON.");
  }
  if (!isObject(value) || !Object.values(value).every(isObject)) {
    throw new Error('Each attribute needs its type, as in {"name": {"S": "Ada"}}.');
  }
  return value as Item;
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
