// Pages of the elements of a collection, bounded in their number, their bytes and the work to find
// them.

import { copyBytes, equalBytes, totalLength } from "../../../base/index.ts";
import { formatDouble } from "../resp/doubles.ts";
import type { Element, ElementSource } from "./element-sources.ts";
import {
  AnyPattern,
  digestOf,
  excerptOf,
  expiryOf,
  previewBytes,
  type Sight,
  wholeBytesMax,
} from "./parts.ts";
import type { ElementPage, ElementSearch, InspectedElement } from "./shapes.ts";

const pageElements = 100;
/** One request stops at these, and the page asks for the rest. */
const examinedMax = 10_000;
const examinedBytesMax = 4 * 1024 * 1024;
/** The first batch tells how large the elements are. */
const firstBatchElements = 4;
const batchElementsMax = 256;
/** Fields and values of an entry: in a table, and by itself. */
const previewPartsMax = 20;
const wholePartsMax = 2_000;

export function elementPage(
  sight: Sight,
  source: ElementSource,
  search: ElementSearch,
): ElementPage {
  const { exact, patterns } = search;
  const pattern = new AnyPattern(patterns);
  const isWanted = ({ id, parts }: Element): boolean =>
    (exact === undefined || !equalBytes(id, exact)) &&
    parts.some((part) => pattern.matchesPart(part));
  const first = exact !== undefined && search.after.length === 0 ? source.find(exact) : undefined;
  const found = first === undefined ? [] : [first];
  let after: Uint8Array | undefined = search.after;
  let [examined, examinedBytes, limit] = [0, 0, firstBatchElements];
  while (after !== undefined && limit > 0 && found.length < pageElements) {
    const { elements, next } = source.read({ ...search, after }, limit);
    found.push(...elements.filter(isWanted));
    after = next;
    // Expired fields are read too, and not returned.
    examined += limit;
    examinedBytes += totalLength(elements.flatMap(({ parts }) => parts));
    limit = Math.min(
      patterns.length === 0 ? pageElements - found.length : batchElementsMax,
      examinedMax - examined,
      Math.floor(((examinedBytesMax - examinedBytes) * examined) / (examinedBytes + 1)),
    );
  }
  return {
    size: source.size,
    elements: found.map((element) => described(sight, element, previewBytes, previewPartsMax)),
    next: after && copyBytes(after),
  };
}

/** One element, with as much of it as the page takes. */
export function wholeElement(sight: Sight, element: Element): InspectedElement {
  const { parts } = element;
  const isEntry = parts.length > 2;
  const fits = totalLength(parts) <= wholeBytesMax;
  const partBytesMax = isEntry && !fits ? wholeBytesMax / parts.length : wholeBytesMax;
  return described(sight, element, Math.floor(partBytesMax), wholePartsMax);
}

function described(
  sight: Sight,
  { id, parts, value, index, score, deadlineMs = 0 }: Element,
  partBytesMax: number,
  partsMax: number,
): InspectedElement {
  return {
    id: copyBytes(id),
    parts: parts.slice(0, partsMax).map((part) => excerptOf(part, partBytesMax)),
    partCount: parts.length,
    digest: value && digestOf(value),
    index,
    score: score === undefined ? undefined : formatDouble(score),
    expiry: expiryOf(sight, deadlineMs),
  };
}
