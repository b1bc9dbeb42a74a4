// What an import makes a table from: its description, the attribute of its time to live, its tags.

import { isApiError, type Json, type TableApi } from "./api.ts";

interface KeyElement {
  readonly AttributeName: string;
  readonly KeyType: string;
}

interface Capacity {
  readonly ProvisionedThroughput?: {
    readonly ReadCapacityUnits?: number;
    readonly WriteCapacityUnits?: number;
  };
  readonly OnDemandThroughput?: Json;
}

interface Index extends Capacity {
  readonly IndexName: string;
  readonly IndexStatus?: string;
  readonly KeySchema?: readonly KeyElement[];
  readonly Projection: Json;
  readonly VectorAttribute?: unknown;
  readonly Dimensions?: unknown;
  readonly DistanceFunction?: unknown;
  readonly SearchSchema?: readonly { readonly AttributeName: string }[];
}

/** As DescribeTable gives it, or as CreateTable takes it. */
export interface Description extends Capacity {
  readonly TableName: string;
  readonly TableArn?: string;
  readonly TableId?: string;
  readonly TableStatus?: string;
  readonly ItemCount?: number;
  readonly KeySchema: readonly KeyElement[];
  readonly AttributeDefinitions: readonly { readonly AttributeName: string }[];
  readonly LocalSecondaryIndexes?: readonly Index[];
  readonly GlobalSecondaryIndexes?: readonly Index[];
  readonly VectorIndexes?: readonly Index[];
  readonly BillingMode?: string;
  readonly BillingModeSummary?: { readonly BillingMode?: string };
  readonly TableClass?: string;
  readonly TableClassSummary?: { readonly TableClass?: string };
  readonly StreamSpecification?: { readonly StreamEnabled?: boolean };
  readonly DeletionProtectionEnabled?: boolean;
}

interface TimeToLive {
  readonly TimeToLiveStatus?: string;
  readonly AttributeName?: string;
}

/** The members are those of the replies that they come from. */
export interface Definition {
  readonly Table: Description;
  readonly TimeToLiveDescription?: TimeToLive | undefined;
  readonly Tags?: readonly { readonly Key: string; readonly Value: string }[] | undefined;
}

export async function describeTable(api: TableApi, TableName: string): Promise<Description> {
  return (await api.call<Definition>("DescribeTable", { TableName })).Table;
}

export async function timeToLiveOf(
  api: TableApi,
  TableName: string,
): Promise<TimeToLive | undefined> {
  return (await api.call<Definition>("DescribeTimeToLive", { TableName })).TimeToLiveDescription;
}

/** An emulator that does not know an operation has nothing that it would tell. */
export async function definitionAt(api: TableApi, name: string): Promise<Definition> {
  const unlessUnknown = (error: unknown): undefined => {
    if (!isApiError(error, "UnknownOperationException")) {
      throw error;
    }
  };
  const Table = await describeTable(api, name);
  const Tags: NonNullable<Definition["Tags"]>[number][] = [];
  let NextToken: string | undefined;
  do {
    const input = { ResourceArn: Table.TableArn, NextToken };
    const page: (Pick<Definition, "Tags"> & { readonly NextToken?: string }) | undefined = await api
      .call("ListTagsOfResource", input)
      .catch(unlessUnknown);
    Tags.push(...(page?.Tags ?? []));
    NextToken = page?.NextToken;
  } while (NextToken !== undefined);
  return { Table, Tags, TimeToLiveDescription: await timeToLiveOf(api, name).catch(unlessUnknown) };
}

/** Undefined unless items expire. */
export function expiryAttributeOf(timeToLive: TimeToLive | undefined): string | undefined {
  return timeToLive?.TimeToLiveStatus?.startsWith("ENABL") ? timeToLive.AttributeName : undefined;
}

/**
 * The input of CreateTable, without the indexes in `omitted`. The stream and the deletion
 * protection are left out too: they are for when all items are there.
 */
export function creationOf(
  { Table: table, Tags = [] }: Definition,
  TableName: string,
  omitted: ReadonlySet<string> = new Set(),
): Json {
  const kept = (indexes: readonly Index[] = []): readonly Index[] =>
    indexes.filter((index) => index.IndexStatus !== "DELETING" && !omitted.has(index.IndexName));
  const [local, global, vector] = [
    kept(table.LocalSecondaryIndexes),
    kept(table.GlobalSecondaryIndexes),
    kept(table.VectorIndexes),
  ];
  const orNone = <T>(list: readonly T[]): readonly T[] | undefined =>
    list.length === 0 ? undefined : list;
  return {
    TableName,
    KeySchema: table.KeySchema,
    AttributeDefinitions: attributesOf(table, [table, ...local, ...global, ...vector]),
    BillingMode: isProvisioned(table) ? "PROVISIONED" : "PAY_PER_REQUEST",
    ...capacityOf(table, table),
    LocalSecondaryIndexes: orNone(local.map(keyedIndexOf)),
    GlobalSecondaryIndexes: orNone(global.map((index) => globalIndexOf(table, index))),
    VectorIndexes: orNone(vector.map(vectorIndexOf)),
    TableClass: table.TableClassSummary?.TableClass ?? table.TableClass,
    // Those of AWS's own services cannot be set.
    Tags: orNone(Tags.filter(({ Key }) => !Key.startsWith("aws:"))),
  };
}

/** The input of UpdateTable that adds a global or a vector index, but for the table's name. */
export function indexCreationOf(table: Description, name: string): Json {
  const isNamed = ({ IndexName }: Index): boolean => IndexName === name;
  const global = table.GlobalSecondaryIndexes?.filter(isNamed) ?? [];
  const vector = table.VectorIndexes?.filter(isNamed) ?? [];
  const attributes = attributesOf(table, [...global, ...vector]);
  return {
    ...(attributes.length === 0 ? {} : { AttributeDefinitions: attributes }),
    ...(global.length === 0
      ? { VectorIndexUpdates: vector.map((index) => ({ Create: vectorIndexOf(index) })) }
      : {
          GlobalSecondaryIndexUpdates: global.map((index) => ({
            Create: globalIndexOf(table, index),
          })),
        }),
  };
}

/** The names and types of the key's attributes, for comparing. */
export function keyTextOf(table: Description): string {
  const types = table.KeySchema.map(({ AttributeName: name }) =>
    table.AttributeDefinitions.find(({ AttributeName }) => AttributeName === name),
  ) as readonly ({ readonly AttributeName: string; readonly AttributeType?: string } | undefined)[];
  return types
    .map((each) => `${JSON.stringify(each?.AttributeName)} (${each?.AttributeType})`)
    .join(" and ");
}

export function isActive(table: Description): boolean {
  const indexes = [...(table.GlobalSecondaryIndexes ?? []), ...(table.VectorIndexes ?? [])];
  return (
    table.TableStatus === "ACTIVE" && indexes.every(({ IndexStatus }) => IndexStatus === "ACTIVE")
  );
}

/** CreateTable refuses the definition of an attribute that no key has. */
function attributesOf(
  table: Description,
  users: readonly Pick<Index, "KeySchema" | "SearchSchema">[],
): Description["AttributeDefinitions"] {
  const used = users.flatMap(({ KeySchema = [], SearchSchema = [] }) =>
    [...KeySchema, ...SearchSchema].map(({ AttributeName }) => AttributeName),
  );
  return table.AttributeDefinitions.filter(({ AttributeName }) => used.includes(AttributeName));
}

function isProvisioned(table: Description): boolean {
  const mode = table.BillingModeSummary?.BillingMode ?? table.BillingMode;
  return mode !== "PAY_PER_REQUEST" && (table.ProvisionedThroughput?.ReadCapacityUnits ?? 0) > 0;
}

function capacityOf(table: Description, of: Capacity): Json {
  const { ReadCapacityUnits, WriteCapacityUnits } = of.ProvisionedThroughput ?? {};
  return isProvisioned(table)
    ? { ProvisionedThroughput: { ReadCapacityUnits, WriteCapacityUnits } }
    : { OnDemandThroughput: of.OnDemandThroughput };
}

function keyedIndexOf({ IndexName, KeySchema, Projection }: Index): Json {
  return { IndexName, KeySchema, Projection };
}

function globalIndexOf(table: Description, index: Index): Json {
  return { ...keyedIndexOf(index), ...capacityOf(table, index) };
}

function vectorIndexOf(index: Index): Json {
  const { IndexName, Projection, VectorAttribute, Dimensions, DistanceFunction } = index;
  const SearchSchema = index.SearchSchema?.length ? index.SearchSchema : undefined;
  return { IndexName, Projection, VectorAttribute, Dimensions, DistanceFunction, SearchSchema };
}
