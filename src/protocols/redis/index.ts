// redis: the Redis protocol.
//
// A write is an operation in the log, which every member executes. A read runs the same pure
// functions on the state of one member. Each folder imports only those above it in this list:
//
//   resp/        parses requests and encodes replies
//   commands/    the data commands, with scripting/ (Lua in WebAssembly) and rdb/ (dumps)
//   executor/    runs data commands: as local reads, or batched into entries of the log
//   acl/         a client's login and permissions, ACL rules and ACL LOG
//   blocking/    clients that wait for elements, in one queue with those of other members
//   tracking/    invalidations for client-side caches
//   pubsub/      subscriptions and the delivery of messages
//   export/      RDB files of a pinned revision
//   statistics/  the figures of INFO, SLOWLOG and LATENCY
//   session/     the state of a client, and the registry of clients
//   admin/       the commands on the connection and the member
//   connection/  the loop of one connection: requests in, replies out, in order
//   inspection/  for the dashboard: reads of keys and elements, and commands without a connection
//
// front-end.ts accepts connections, and create-services.ts builds what they share.
//
// Limits: settings and statistics are those of one member, not of the cluster.

export { commands } from "./commands/index.ts";
export type * from "./executor/contract.ts";
export { RedisFrontEnd } from "./front-end.ts";
export { Inspection } from "./inspection/inspection.ts";
export { createExecutor } from "./executor/executor.ts";
export { redisTransaction, scriptRuntime } from "./operation.ts";
export { readLuaFile } from "./scripting/lua-code.ts";
