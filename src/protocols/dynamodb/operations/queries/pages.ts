// Reads the page of a Query or a Scan, and makes its reply of the items' stored bytes.

import type { ReadSteps } from "../../../../state/records/contract.ts";
import {
  type Page,
  type PageCost,
  type PagePlan,
  pageSteps,
  type Source,
  type TableSchema,
  takeSteps,
} from "../../../../state/tables/index.ts";
import { type CapacityDetail, consumedCapacity } from "../../capacity.ts";
import type { RequestContext } from "../../context.ts";
import { closingJson, type JsonPart, spliceJson } from "../../json-splice.ts";
import { resolveTableName } from "../../table-names.ts";

/** The members that decide what a page is charged. */
export interface Billing {
  /** As the request has spelled it. */
  readonly tableName: string;
  readonly detail: CapacityDetail;
  /** It changes only the price: every read is linearizable. */
  readonly isConsistent: boolean;
}

/** About what a long page has, which is all that the queue of long reads needs to know. */
const longPageItems = 5_000;

const opening = Buffer.from('{"Items":[');
const comma = Buffer.from(",");

/** ConsumedCapacity; undefined unless it was asked for. */
export function pageCapacity(
  { tableName, detail, isConsistent }: Billing,
  { index }: Source,
  { tableUnits, indexUnits }: PageCost,
): object | undefined {
  const factor = isConsistent ? 1 : 0.5;
  const indexes = index === undefined ? [] : [{ index, units: indexUnits * factor }];
  return consumedCapacity(detail, tableName, { tableUnits: tableUnits * factor, indexes });
}

function replyOf(billing: Billing, { source, request }: PagePlan, page: Page): Uint8Array {
  const hasItems = request.isCountOnly !== true;
  const parts: JsonPart[] = [hasItems ? opening : "{"];
  for (const item of page.items) {
    if (parts.length > 1) {
      parts.push(comma);
    }
    parts.push(item);
  }
  const closing = closingJson({
    LastEvaluatedKey: page.lastEvaluatedKey,
    ConsumedCapacity: pageCapacity(billing, source, page),
  });
  const counts = `"Count":${page.count},"ScannedCount":${page.scannedCount}`;
  parts.push(`${hasItems ? "]," : ""}${counts}${closing}`);
  return spliceJson(parts);
}

function* replySteps(billing: Billing, plan: PagePlan): ReadSteps<Uint8Array> {
  return replyOf(billing, plan, yield* pageSteps(plan));
}

/**
 * Most pages are short, and are read at once. One of more than `shortStepsMax` steps begins again
 * on a pinned revision, where other requests are served between them.
 */
export function answerInSteps(
  { executor, caller }: RequestContext,
  name: string,
  shortStepsMax: number,
  stepsOn: (table: TableSchema) => ReadSteps<Uint8Array>,
): Uint8Array | Promise<Uint8Array> {
  const short = executor.readTable(caller, name, (data, table) =>
    takeSteps(data, stepsOn(table), shortStepsMax),
  );
  const orLong = (reply: Uint8Array | undefined): Uint8Array | Promise<Uint8Array> =>
    reply ?? executor.readTableInChunks(caller, name, longPageItems, stepsOn);
  return short instanceof Promise ? short.then(orLong) : orLong(short);
}

export function answerPage(
  context: RequestContext,
  billing: Billing,
  planOn: (table: TableSchema) => PagePlan,
): Uint8Array | Promise<Uint8Array> {
  const name = resolveTableName(billing.tableName);
  return answerInSteps(context, name, 1, (table) => replySteps(billing, planOn(table)));
}
