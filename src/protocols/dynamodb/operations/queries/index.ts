// The operations that read many items of one table or index.

import type { Handlers } from "../../context.ts";
import { queryItems, scanItems } from "./query-and-scan.ts";
import { searchVectors } from "./search-vectors.ts";

export const queryOperations: Handlers = {
  Query: queryItems,
  Scan: scanItems,
  SearchVectors: searchVectors,
};
