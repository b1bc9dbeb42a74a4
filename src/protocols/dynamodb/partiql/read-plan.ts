// Plans a SELECT as one scan, or as a query for each branch of its WHERE clause, in the order in
// which their items are returned.

import { compareBytes } from "../../../base/index.ts";
import {
  checkFilterKeys,
  type Condition,
  type KeyAttribute,
  keyAttributesOf,
  type KeyCondition,
  type KeySchema,
  type ScalarValue,
  type Source,
  textOf,
} from "../../../state/tables/index.ts";
import { validationError } from "../errors.ts";
import { attributesNamedIn, type Branch, branchesOf, keyTypeErrorOf } from "./branches.ts";
import type { Select } from "./compiler/statements.ts";
import { compareKeys, coveringCondition, haveOverlap, rangeOfBranch } from "./sort-ranges.ts";

/** A query, or without `partition` a scan. */
export interface Read {
  readonly partition?: KeyCondition;
  readonly sort?: KeyCondition | undefined;
  readonly filter: Condition | undefined;
  readonly isReverse?: boolean;
}

/** No item is in two of the reads. Throws a ValidationException. */
export function planReads({ where, orderBy }: Select, source: Source): readonly Read[] {
  const keys = source.index ?? source.table;
  const branches = where && checkedBranches(where, source);
  if (where === undefined || branches === undefined) {
    if (orderBy.length > 0) {
      throw validationError(
        where === undefined
          ? "Must have WHERE clause in the statement when using ORDER BY clause."
          : "Must have at least one non-optional hash key condition in WHERE clause when using " +
              "ORDER BY clause.",
      );
    }
    return [{ filter: where }];
  }
  const partitions = [
    ...Map.groupBy(branches, ({ partition }) => textOf(partition.value as ScalarValue)).values(),
  ].sort((a, b) => compareKeys(partitionOf(a).value, partitionOf(b).value));
  // AWS makes no queries of a clause that has such a test, and so finds no overlap in it.
  const mayOverlap = branches.some(({ filters }) => namesKey(filters, keys));
  const reads = partitions.map((group) =>
    readsOfPartition(source, group, mayOverlap ? where : undefined),
  );
  const order = orderOf(orderBy, keys, partitions.length);
  return (order.reversesPartitions ? reads.toReversed() : reads).flatMap((own) =>
    order.isReverse ? own.toReversed().map((read) => ({ ...read, isReverse: true })) : own,
  );
}

function partitionOf(group: readonly Branch[]): KeyCondition {
  return (group[0] as Branch).partition;
}

function namesKey(conditions: readonly Condition[], keys: KeySchema): boolean {
  const attributes = keyAttributesOf(keys);
  return attributesNamedIn(conditions).some((name) => attributes.some((key) => key.name === name));
}

/** Undefined for a scan. */
function checkedBranches(where: Condition, source: Source): readonly Branch[] | undefined {
  const keys = source.index ?? source.table;
  const branches = branchesOf(where, keys) ?? [];
  for (const { partition, sort, filters } of branches) {
    const error = [
      keyTypeErrorOf(keys.partitionKey[0] as KeyAttribute, partition.value),
      ...sort.map(({ value }) => keyTypeErrorOf(keys.sortKey[0] as KeyAttribute, value)),
    ].find((each) => each !== undefined);
    if (error !== undefined) {
      // To AWS several conditions on the sort key are no key condition, whose types it would check.
      if (sort.length > 1) {
        return undefined;
      }
      throw error;
    }
    const alternatives = filters.filter(({ kind }) => kind === "or");
    checkFilterKeys(source, { kind: "and", conditions: alternatives }, "Filter Expression");
  }
  return branches.length === 0 ? undefined : branches;
}

/** Branches that overlap become one read of the partition if they may, filtered by `whole`. */
function readsOfPartition(
  source: Source,
  group: readonly Branch[],
  whole: Condition | undefined,
): Read[] {
  const ranged = group
    .map((branch) => ({ branch, range: rangeOfBranch(source, branch) }))
    .sort((a, b) => compareBytes(a.range.start, b.range.start));
  if (!haveOverlap(ranged.map(({ range }) => range))) {
    return ranged.map(({ branch }) => readOf(branch));
  }
  if (whole === undefined) {
    throw validationError(
      "Overlapping conditions with range keys are not supported in where clause",
    );
  }
  return [{ partition: partitionOf(group), filter: whole }];
}

function readOf({ partition, sort, filters }: Branch): Read {
  const conditions = sort.length > 1 ? [...sort.map(conditionOf), ...filters] : filters;
  return {
    partition,
    sort: coveringCondition(sort),
    filter: conditions.length === 0 ? undefined : { kind: "and", conditions },
  };
}

function conditionOf(test: KeyCondition): Condition {
  const left = { kind: "path", path: [test.attribute] } as const;
  const right = { kind: "value", value: test.value } as const;
  return test.operator === "between"
    ? { kind: "between", operand: left, lower: right, upper: { kind: "value", value: test.upper } }
    : { kind: test.operator, left, right };
}

/** `isReverse` is of the items within a partition. */
function orderOf(
  orderBy: Select["orderBy"],
  keys: KeySchema,
  partitionCount: number,
): { readonly reversesPartitions: boolean; readonly isReverse: boolean } {
  const attributes = keyAttributesOf(keys);
  const other = orderBy.find(
    ({ path }) => path.length > 1 || !attributes.some(({ name }) => name === path[0]),
  );
  if (other !== undefined) {
    throw validationError(
      `Variable reference ${other.path[0]} in ORDER BY clause must be part of the primary key`,
    );
  }
  const [byPartition, bySort] = attributes.map(({ name }) =>
    orderBy.find(({ path }) => path[0] === name),
  );
  if (bySort !== undefined && byPartition === undefined && partitionCount > 1) {
    throw validationError(
      "Must have hash key in ORDER BY clause when more than one hash key condition specified in " +
        "WHERE clause.",
    );
  }
  return {
    reversesPartitions: byPartition?.isDescending === true,
    // Ordered by the partition key alone, AWS reads each partition backwards.
    isReverse: bySort?.isDescending ?? byPartition !== undefined,
  };
}
