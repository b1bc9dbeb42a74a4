// ConsumedCapacity, as requests ask for it and replies show it.

import { type Cost, type IndexCost, sumOf } from "../../state/tables/index.ts";
import { readString, type Structure, type Violations } from "./validation/index.ts";

const capacityDetails = ["INDEXES", "TOTAL", "NONE"] as const;
export type CapacityDetail = (typeof capacityDetails)[number];

/** Transactions tell each figure a second time, under one of these names. */
export type UnitsName = "ReadCapacityUnits" | "WriteCapacityUnits";

export interface Charge {
  /** As the request has spelled it. */
  readonly tableName: string;
  readonly cost: Cost;
}

export function readCapacityDetail(input: Structure, violations: Violations): CapacityDetail {
  const detail = readString(input, "ReturnConsumedCapacity");
  return violations.oneOf(detail, "returnConsumedCapacity", capacityDetails) ?? "NONE";
}

function figuresOf(units: number, unitsName: UnitsName | undefined): object {
  return { CapacityUnits: units, ...(unitsName && { [unitsName]: units }) };
}

function byIndex(costs: readonly IndexCost[] | undefined, show: (units: number) => object) {
  const groups = Map.groupBy(costs ?? [], ({ index }) => index.name);
  const entries = [...groups].map(([name, own]) => [name, show(sumOf(own, ({ units }) => units))]);
  return costs && (Object.fromEntries(entries) as object);
}

/** Undefined unless it was asked for. */
export function consumedCapacity(
  detail: CapacityDetail,
  tableName: string,
  { tableUnits, indexes }: Cost,
  unitsName?: UnitsName,
): object | undefined {
  if (detail === "NONE") {
    return undefined;
  }
  const show = (units: number): object => figuresOf(units, unitsName);
  const indexUnits = sumOf(indexes, ({ index, units }) => (index.kind === "vector" ? 0 : units));
  const total = { TableName: tableName, ...show(tableUnits + indexUnits) };
  if (detail === "TOTAL") {
    return total;
  }
  const { local, global, vector } = Object.groupBy(indexes, ({ index }) => index.kind);
  return {
    ...total,
    Table: show(tableUnits),
    LocalSecondaryIndexes: byIndex(local, show),
    GlobalSecondaryIndexes: byIndex(global, show),
    VectorIndexes: byIndex(vector, (bytes) => ({ VectorWriteRequestBytes: bytes })),
  };
}

/** For batches and transactions: the sum for each table. */
export function consumedCapacities(
  detail: CapacityDetail,
  charges: readonly Charge[],
  unitsName?: UnitsName,
): (object | undefined)[] | undefined {
  if (detail === "NONE") {
    return undefined;
  }
  return [...Map.groupBy(charges, ({ tableName }) => tableName)].map(([tableName, own]) => {
    const tableUnits = sumOf(own, ({ cost }) => cost.tableUnits);
    const indexes = own.flatMap(({ cost }) => cost.indexes);
    return consumedCapacity(detail, tableName, { tableUnits, indexes }, unitsName);
  });
}
