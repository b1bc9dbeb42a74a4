// Reads one page of a SELECT: its queries one after the other, or its scan, until the page is full.

import type { ReadSteps } from "../../../state/records/contract.ts";
import {
  attributeOf,
  equalValues,
  type Item,
  type PageCost,
  pageBytesMax,
  type PagePlan,
  type PageRequest,
  pageSteps,
  planQuery,
  planRead,
  planScan,
  sizeOfCondition,
  type Source,
  type TableSchema,
  unprojected,
} from "../../../state/tables/index.ts";
import { validationError } from "../errors.ts";
import type { JsonPart } from "../json-splice.ts";
import { requestDigest } from "../request-digest.ts";
import { attributesNamedIn } from "./branches.ts";
import type { Select } from "./compiler/statements.ts";
import { type Cursor, decodeNextToken, encodeNextToken } from "./next-token.ts";
import { planReads, type Read } from "./read-plan.ts";
import { resolveSelection, selectedJson, type Selection } from "./selections.ts";
import { finalValueOf } from "./sort-ranges.ts";

/** @limit dynamodb: Columns of a PartiQL SELECT, times the items that are read. The page ends. */
const cellsMax = 1_000_000;
/** Their columns are picked in one step. */
const stepItems = 512;

export interface SelectRequest {
  readonly select: Select;
  readonly isConsistent: boolean;
  /** Of the items that are read, whether or not they are returned. */
  readonly limit: number | undefined;
  readonly nextToken: string | undefined;
}

export interface SelectPage {
  readonly source: Source;
  readonly items: readonly JsonPart[];
  readonly cost: PageCost;
  readonly nextToken: string | undefined;
  readonly lastEvaluatedKey: Item | undefined;
}

interface SelectPlan extends Selection {
  readonly reads: readonly Read[];
  /** AWS refuses the reads from this one on, but only when it comes to them. */
  readonly firstRefused: number;
  /** What a NextToken is good for. */
  readonly digest: () => string;
}

function planSelect({ select, isConsistent }: SelectRequest, table: TableSchema): SelectPlan {
  const { source, columns } = resolveSelection(select, table);
  if (isConsistent && source.index?.kind === "global") {
    throw validationError("Strongly consistent read is not supported on Global Secondary Indexes");
  }
  const { served = [], refused = [] } = Object.groupBy(planReads(select, source), (read) => {
    const filters = read.partition === undefined || read.filter === undefined ? [] : [read.filter];
    return unprojected(source, attributesNamedIn(filters)).length > 0 ? "refused" : "served";
  });
  const { where, orderBy } = select;
  return {
    source,
    columns,
    reads: [...served, ...refused],
    firstRefused: served.length,
    digest: () => requestDigest([table.uuid, source.index?.id, where, orderBy]),
  };
}

function planPage({ source, columns }: Selection, read: Read, bounds: PageRequest): PagePlan {
  const { partition, sort, filter, isReverse } = read;
  const projection = columns?.map(({ path }) => path);
  const { fetchesItems } = planRead(source, { projection, filter }, partition ? "Query" : "Scan");
  const request = { ...bounds, filter, fetchesItems };
  if (partition === undefined) {
    return planScan(source, request);
  }
  const keyConditions = sort === undefined ? [partition] : [partition, sort];
  return planQuery(source, { ...request, keyConditions, isReverse });
}

/** Whether no item can follow this key in the read. In an index one with the same key can. */
function endsRead({ table, index }: Source, read: Read, key: Item): boolean {
  const { partition, sort, isReverse = false } = read;
  if (partition === undefined || index !== undefined) {
    return false;
  }
  if (sort === undefined) {
    return table.sortKey.length === 0;
  }
  const [final, reached] = [finalValueOf(sort, isReverse), attributeOf(key, sort.attribute)];
  return final !== undefined && reached !== undefined && equalValues(final, reached);
}

/** Throws TableError or DynamoDbError. */
export function* selectSteps(request: SelectRequest, table: TableSchema): ReadSteps<SelectPage> {
  const plan = planSelect(request, table);
  const { source, columns, reads, firstRefused, digest } = plan;
  let cursor: Cursor =
    request.nextToken === undefined
      ? { read: 0, after: undefined }
      : decodeNextToken(request.nextToken, digest(), reads.length);
  const items: JsonPart[] = [];
  const cost = { tableUnits: 0, indexUnits: 0 };
  const affordable = columns ? Math.ceil(cellsMax / columns.length) : Infinity;
  const left = { limit: Math.min(request.limit ?? Infinity, affordable), bytesMax: pageBytesMax };
  let lastEvaluatedKey: Item | undefined;
  // A filter costs its size in each read, however little that finds.
  const filterBytes = request.select.where ? sizeOfCondition(request.select.where) : 0;
  const pageEnd = cursor.read + Math.ceil(pageBytesMax / filterBytes);
  const ends = [reads.length, firstRefused, pageEnd];
  let isOver = false;
  while (!isOver) {
    const read = reads[cursor.read] as Read;
    const page = yield* pageSteps(
      planPage(plan, read, { ...left, exclusiveStartKey: cursor.after }),
    );
    for (const item of page.items) {
      items.push(selectedJson(item, columns));
      if (columns !== undefined && items.length % stepItems === 0) {
        yield;
      }
    }
    left.limit -= page.scannedCount;
    left.bytesMax -= page.sizeBytes;
    lastEvaluatedKey = page.lastEvaluatedKey;
    const wasResumed = cursor.after !== undefined;
    cursor =
      lastEvaluatedKey === undefined || endsRead(source, read, lastEvaluatedKey)
        ? { read: cursor.read + 1, after: undefined }
        : { read: cursor.read, after: lastEvaluatedKey };
    isOver = lastEvaluatedKey !== undefined || ends.includes(cursor.read);
    // A read costs a unit even if it finds nothing, but one that an earlier page has paid is free.
    if (isOver || !wasResumed || page.scannedCount > 0) {
      cost.tableUnits += page.tableUnits;
      cost.indexUnits += page.indexUnits;
    }
  }
  return cursor.read < reads.length
    ? { source, items, cost, nextToken: encodeNextToken(digest(), cursor), lastEvaluatedKey }
    : { source, items, cost, nextToken: undefined, lastEvaluatedKey: undefined };
}
