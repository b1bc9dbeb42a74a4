// SearchVectors. At AWS a service of its own answers it, with a stricter reader of JSON.

import type { PinnedReader, ReadSteps } from "../../../../state/records/contract.ts";
import {
  findVectorIndex,
  floatOf,
  planSearch,
  type SearchPlan,
  searchSteps,
  type TableSchema,
} from "../../../../state/tables/index.ts";
import { readCapacityDetail } from "../../capacity.ts";
import type { Handler, Input } from "../../context.ts";
import { serializationError, validationError } from "../../errors.ts";
import { readSearchExpressions } from "../../expressions/index.ts";
import { closingJson, joinJson, spliceJson } from "../../json-splice.ts";
import { resolveTableName } from "../../table-names.ts";
import {
  asInteger,
  asList,
  asString,
  isValidationException,
  readAttributeValue,
  readTableName,
  Violations,
} from "../../validation/index.ts";
import { checkIndexName } from "./query-and-scan.ts";

/** @limit dynamodb: `TopK` of SearchVectors. The request is refused. */
const resultsMax = 100;
const dimensionsMax = 4096;
/** So many take about as long as one element of other long reads. */
const floatsPerElement = 64;

/** With the words for their types. */
const requiredMembers = new Map([
  ["TableName", "a string"],
  ["IndexName", "a string"],
  ["SearchVector", "a sequence"],
  ["TopK", "i32"],
]);

/** Columns are those of the request without blanks, as SDKs send it. */
function checkRequiredMembers(input: Input): void {
  const members = Object.entries(input);
  const at = members.findIndex(([name, value]) => value === null && requiredMembers.has(name));
  const [name] = members[at] ?? [];
  if (name !== undefined) {
    const column = JSON.stringify(Object.fromEntries(members.slice(0, at + 1))).length - 1;
    throw serializationError(
      `invalid type: null, expected ${requiredMembers.get(name)} at line 1 column ${column}`,
    );
  }
  const missing = requiredMembers.keys().find((required) => input[required] === undefined);
  if (missing !== undefined) {
    const column = JSON.stringify(input).length;
    throw validationError(`missing field \`${missing}\` at line 1 column ${column}`);
  }
}

function readFloat(json: unknown): number {
  let float: number | undefined;
  try {
    float = floatOf(readAttributeValue(json));
  } catch (error) {
    if (!isValidationException(error)) {
      throw error;
    }
  }
  if (float === undefined) {
    throw validationError(
      "Search vector contains invalid values. All values in the search vector must be a 32-bit " +
        "floating-point number attribute",
    );
  }
  return float;
}

function* replySteps(
  pinned: PinnedReader,
  plan: SearchPlan,
  tellsCost: boolean,
): ReadSteps<Uint8Array> {
  const { matches, costBytes } = yield* searchSteps(pinned, plan);
  const results = matches.map(({ item, score }) => JSON.stringify({ Item: item, Score: score }));
  const rest = tellsCost ? { ConsumedCapacity: { VectorSearchRequestBytes: costBytes } } : {};
  return spliceJson(['{"SearchResults":[', ...joinJson(results), "]", closingJson(rest)]);
}

export const searchVectors: Handler = async (input, { executor, caller, region }) => {
  checkRequiredMembers(input);
  const tableName = readTableName(input, region);
  const indexName = asString(input["IndexName"]);
  const elements = asList(input["SearchVector"]);
  const count = asInteger(input["TopK"]);
  const violations = new Violations();
  checkIndexName(violations, indexName);
  const detail = readCapacityDetail(input, violations);
  violations.length(elements, "SearchVector", 1, dimensionsMax);
  violations.range(count, "TopK", 1);
  violations.throwFirst();
  if (count > resultsMax) {
    throw validationError(
      `Provided TopK value '${count}' is out of valid range. The value must be between 1 and ` +
        `${resultsMax} inclusive`,
    );
  }
  const vector = Float32Array.from(elements, readFloat);

  const name = resolveTableName(tableName);
  const planOn = (table: TableSchema): SearchPlan => {
    // A missing index is reported before any fault of the expressions.
    const index = findVectorIndex(table, indexName);
    return planSearch(table, index, { vector, count, ...readSearchExpressions(input) });
  };
  // Long reads queue by their size, so that a short search does not wait for a long one.
  const entryCount = await executor.readTable(caller, name, (data, table) => {
    const { start, end } = planOn(table);
    return data.count(start, end);
  });
  const elementCount = entryCount * Math.ceil(vector.length / floatsPerElement);
  return executor.readTableInChunks(caller, name, elementCount, (table, pinned) =>
    replySteps(pinned, planOn(table), detail !== "NONE"),
  );
};
