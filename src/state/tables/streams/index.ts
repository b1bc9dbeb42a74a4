// streams: the changes of a table's items, each once and in order, for a day.

export {
  comparePositions,
  earlierOf,
  origin,
  type Position,
  positionAfter,
  positionAt,
} from "../changes/change-log.ts";
export type { TableResources } from "../changes/table-resources.ts";
export { readStreamRecords, streamLogOf, type StreamRecord } from "./stream-records.ts";
export { type Stream, type StreamName, streams } from "./streams.ts";
