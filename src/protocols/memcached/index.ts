// memcached: the front end for Memcached clients.
//
// It speaks the text protocol with its meta commands, and the binary protocol.
//
// commands/ says what commands on data mean: pure functions over the strings of one database
// (src/state/keyspace). Whatever protocol a command came in, it is the same message
// (MemcachedCommand). A write is an operation in the log, which every member executes. A read runs
// on the state of one member; if it turns out to change something, it is executed again as a write.
//
// The rest is what stands between a socket and the data:
//
//   front-end.ts        takes connections over from the client port
//   connection.ts       the loop of one connection: requests in, answers out, in their order
//   protocol/           parses requests, and encodes the answer to each
//   session/            the state of a connection, logging in, and statistics
//   executor.ts         admits commands, and reads or proposes them
//   admission-rules.ts  what the admission layer needs to know of a command
//   refusals.ts         Memcached's words for errors
//
// The `cas` of a key is the revision at which its value was written, plus an offset after a
// restore.
//
// Limits: statistics are about one member, not about the cluster.

export { memcachedTransaction } from "./commands/transaction.ts";
export { MemcachedFrontEnd } from "./front-end.ts";
export { MemcachedExecutor } from "./executor.ts";
export type { MemcachedParts } from "./session/services.ts";
