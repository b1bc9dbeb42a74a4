// client: the client on the level of the API's messages.
//
// The `Quorate` class (sdk/), quoratectl, the tests and the benchmark use it. Programs import it as
// `quorate/client`:
//
//   const client = connect({ endpoints: ["127.0.0.1:2379"] });
//   await client.put({ key: keyBytes("a"), value: keyBytes("1") });
//   for await (const { events } of client.watch(prefixRange("a"))) { ... }
//
// It speaks etcd's API, so it also works with etcd. Its messages are those of wire/.
//
// Guarantees:
// - A call ends within its time limit, or when its signal aborts. Time limits run on the
//   monotonic clock.
// - A read that fails is repeated at another endpoint. A read without an answer after half its
//   time is sent to a second endpoint as well.
// - A write is repeated only if it was certainly not sent, or was refused before anything was done:
//   for its token, or by a member whose disk hangs. `ClientError.uncertain` is true if a failed
//   write may have taken effect.
// - A watch resumes after a broken connection without losing or repeating an event, or it fails
//   with CompactedError. Unread replies are bounded; then the server has to wait.
// - No promise is rejected that no caller awaits.
//
// All renewals of leases share one stream. Pings detect a connection that is dead but not closed
// (client.ts has the intervals).
//
// Files: channel.ts (one endpoint), endpoints.ts (which endpoint is next), channels.ts (what is
// repeated), tokens.ts, tls.ts, watcher.ts, renewals.ts, elapsed.ts (time), options.ts (unknown
// options). The errors are in client-error.ts and, generated from the table in base/, in
// generated/errors.ts.
//
// Limits: serializable reads from more than one endpoint may go back in time. Snapshots and
// Election.Observe are served by one member and end with it.

export type { CallOptions } from "./channels.ts";
export {
  Client,
  type ClientOptions,
  clientOptionNames,
  connect,
  type RangeCallOptions,
} from "./client.ts";
export { findContender, type FoundContender } from "./contenders.ts";
export * from "./errors.ts";
export { elapsedMs, type Moment, momentNow } from "./elapsed.ts";
export type { Balancing } from "./endpoints.ts";
export { requestPermit } from "./permits.ts";
export { abortedBy, errorOf } from "./failures.ts";
export { callOptionNames, optionCheck } from "./options.ts";
export { keyBytes, oneKey, openEnd, prefixEnd, prefixRange } from "./ranges.ts";
export { onAbort, orAborted, takeManyListeners, timerMs } from "./timers.ts";
export { type TlsOptions, usesTls } from "./tls.ts";
export { Tokens, type UserOptions } from "./tokens.ts";
export { Watcher, type WatchOptions } from "./watcher.ts";
