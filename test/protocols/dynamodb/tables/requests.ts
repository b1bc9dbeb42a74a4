// Requests that the tests of tables have in common.

export const stringKey = (name: string) => ({ AttributeName: name, AttributeType: "S" });
export const hashKey = (name: string) => ({ AttributeName: name, KeyType: "HASH" });

/** A table that is billed by request, with the partition key `id`. */
export function tableOf(name: string, members: object = {}): Record<string, unknown> {
  return {
    TableName: name,
    AttributeDefinitions: [stringKey("id")],
    KeySchema: [hashKey("id")],
    BillingMode: "PAY_PER_REQUEST",
    ...members,
  };
}

/** A global index on one attribute, named after it. */
export function indexOn(attribute: string, members: object = {}): Record<string, unknown> {
  return {
    IndexName: `by-${attribute}`,
    KeySchema: [hashKey(attribute)],
    Projection: { ProjectionType: "ALL" },
    ...members,
  };
}

export function indexedTableOf(name: string, attribute: string): Record<string, unknown> {
  return tableOf(name, {
    AttributeDefinitions: [stringKey("id"), stringKey(attribute)],
    GlobalSecondaryIndexes: [indexOn(attribute)],
  });
}

export function addingIndex(name: string, attribute: string): Record<string, unknown> {
  return {
    TableName: name,
    AttributeDefinitions: [stringKey(attribute)],
    GlobalSecondaryIndexUpdates: [{ Create: indexOn(attribute) }],
  };
}

export function timeToLive(name: string, isEnabled = true): Record<string, unknown> {
  return {
    TableName: name,
    TimeToLiveSpecification: { Enabled: isEnabled, AttributeName: "expires" },
  };
}

/** BatchWriteItem requests that put `count` items. */
export function batchesOf(
  name: string,
  count: number,
  itemOf: (at: number) => object,
): Record<string, unknown>[] {
  const puts = Array.from({ length: count }, (_, at) => ({
    PutRequest: { Item: { id: { S: `item-${at}` }, ...itemOf(at) } },
  }));
  return Array.from({ length: Math.ceil(count / 25) }, (_, at) => ({
    RequestItems: { [name]: puts.slice(25 * at, 25 * (at + 1)) },
  }));
}

export interface IndexDescription {
  readonly IndexStatus: string;
  readonly Backfilling?: boolean;
  readonly ItemCount: number;
  readonly IndexSizeBytes: number;
}

export interface Described {
  readonly Table: {
    readonly TableStatus: string;
    readonly TableArn: string;
    readonly TableId: string;
    readonly ItemCount: number;
    readonly TableSizeBytes: number;
    readonly GlobalSecondaryIndexes?: readonly IndexDescription[];
  };
}
