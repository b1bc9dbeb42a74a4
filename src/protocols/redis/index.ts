// redis: the front door for Redis clients.
//
// commands/ says what commands on data mean: pure functions over the keys of a transaction
// (src/state/keyspace). A write is an operation in the log, which every member executes. A read
// runs the same functions on the state of one member. Replies (resp/reply.ts) do not depend on the
// protocol's version.
//
// scripts/ is the engine for scripts: Lua in WebAssembly, loaded when the first one runs. Commands
// get it from outside.
//
// The rest is what stands between a socket and the data:
//
//   connection/door.ts           takes connections over from the client port
//   connection/connection.ts     the loop of one connection: requests in, answers out, in their
//   order protocol/         bytes to requests, replies to bytes
//   session/          what a connection remembers, and all commands that are not on data
//   blocking/         clients that wait for elements, in one line with those of other members
//   pubsub/           who hears which messages
//   inspection.ts     shows the data to people, for the dashboard
//   executor/data-access.ts    what connections need of the member behind them;
//   executor/member-data.ts gives it executor/log-entries.ts    sends commands to the log, and
//   again if their scripts need answers
//
// Commands on data that came in one read of the socket are executed together. A connection waits
// for the answers to some before it executes the next ones, so each sees what those before it did.
//
// Limits: settings, statistics, CLIENT and PUBSUB are about one member, not about the cluster.

export { commands } from "./commands/index.ts";
export type * from "./executor/data-access.ts";
export { RedisDoor } from "./connection/door.ts";
export { Inspection } from "./inspection.ts";
export { MemberData } from "./executor/member-data.ts";
export { redisTransaction } from "./executor/operation.ts";
export { readLuaFile } from "./scripting/lua-code.ts";
