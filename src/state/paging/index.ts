// paging: what the store of etcd's keys (mvcc) and the data store (records) have in common.
//
// Rule: a store is synchronous and pure, and never calls the engine. An operation that needs a
// record which is not in memory throws MissingRecords, and has changed nothing. The caller loads
// the record and runs the operation again. It may also supply records in the middle of one.

export type * from "./contract.ts";
export { MissingRecords, nameOfRecord } from "./missing-records.ts";
export { getU32, getU48, hashOfPart, setU48 } from "./numbers.ts";
