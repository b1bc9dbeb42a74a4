// memcached: the front door for Memcached clients.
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
//   door.ts           takes connections over from the client port
//   connection.ts     the loop of one connection: requests in, answers out, in their order
//   protocol/         bytes to requests, and how each of them is answered
//   session/          what a connection remembers, logging in, and statistics
//   data-access.ts    what connections need of the member behind them; member-data.ts gives it
//
// The `cas` of a key is the revision at which its value was written, plus an offset after a restore.
//
// Limits: statistics are about one member, not about the cluster.

export { memcachedTransaction } from "./commands/transaction.ts";
export type { DataAccess } from "./data-access.ts";
export { MemcachedDoor } from "./door.ts";
export { MemberData as MemcachedData } from "./member-data.ts";
export type { MemcachedMemberParts } from "./session/member.ts";
