// Reads a range as a front end does, returning the pairs or the error.

import { QuorateError, type Revision } from "../../src/base/index.ts";
import type { StateReader } from "../../src/node/index.ts";
import type { RangeRequest } from "../../src/wire/index.ts";
import { renderRange } from "./render.ts";

export interface ReadAnswer {
  readonly revision: number;
  readonly answer: string;
}

export function serveRange({ store }: StateReader, request: RangeRequest): ReadAnswer {
  const { revision } = store;
  try {
    const result = store.range({
      key: request.key,
      rangeEnd: request.rangeEnd,
      revision: request.revision as Revision | 0,
      limit: request.limit,
      keysOnly: request.keysOnly,
      countOnly: request.countOnly,
      sortTarget: "key",
      sortOrder: "none",
      minModRevision: 0,
      maxModRevision: 0,
      minCreateRevision: 0,
      maxCreateRevision: 0,
    });
    return { revision, answer: renderRange(result) };
  } catch (error) {
    if (error instanceof QuorateError) {
      return { revision, answer: `error ${error.code}` };
    }
    throw error;
  }
}
