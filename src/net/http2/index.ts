// http2: gRPC over HTTP/2 for services that take and give raw bytes.
//
// This folder knows nothing of the store. Services are written against contract.ts: a handler gets
// a request and a context, and answers at once, later, or with a stream. Two servers implement the
// contract, and one test suite runs on both (test/net/http2/conformance.test.ts):
//
//   direct    server.ts               HTTP/2 written on the socket; the default
//   grpc-js   grpc/grpc-js-server.ts  the package @grpc/grpc-js, to check the direct server against
//
// Each is a front end of a ClientPort (src/net/listener), which accepts the connections.
//
// In the direct server, the bytes of a connection pass through these files:
//
//   frame-reader.ts    splits bytes into frames; DATA is passed on in the pieces that arrive
//   frame-handler.ts   the effect of each frame (RFC 9113), with head-reader.ts for header blocks
//   hpack/             header compression (RFC 7541)
//   request-head.ts    finds the method and its handler, or refuses the request in grpc-go's words
//   connection.ts      the streams of one connection and their calls, within stream-limit.ts
//   call.ts            one request and its end; the base of grpc/grpc-call.ts and http-exchange.ts
//   receive-credit.ts  gives large requests their window, queued by flow/receive-budget.ts
//   backpressure.ts    lets calls wait while much waits for their client
//   sender.ts          turns answers into frames, within the client's flow-control windows
//   frame-writer.ts    joins frames for one write, in the buffers of slab-pool.ts
//
// stall-watch.ts closes connections whose clients do not read, or do not finish what they began.
//
// Rules:
// - Only server.ts does input and output. A Connection gets bytes and the time as arguments and
//   returns frames, so that tests run whole conversations without a socket
//   (test/net/http2/virtual-server.ts).
// - Answers made in one event loop tick leave in one write. A handler that answers at once
//   is answered while the chunk with its request is read, without a promise.
// - Everything that an attacker could make grow has a limit with a name in limits.ts, and a test
//   that attacks it (test/net/http2/attacks.system.test.ts). A client that exceeds one gets GOAWAY
//   with the reason. The budget that large requests of all connections share is in
//   flow/receive-budget.ts.
// - A call counts as running until its handler is done, also after the client has reset its stream.
// - Header blocks are encoded when they are written and decoded when they are read, in order,
//   because each changes the HPACK tables for the next.
//
// Limits: gzip is the only compression, and only unary replies are compressed (grpc/gzip.ts). There
// is no response metadata beyond the status and no server push, priorities are ignored, and
// HTTP/1.1 cannot be upgraded to HTTP/2. PRIORITY frames are counted per connection, since a stream
// that was never opened has no counter.

import type { GrpcServer, GrpcServerOptions } from "./contract.ts";
import { GrpcJsServer } from "./grpc/grpc-js-server.ts";
import { DirectServer } from "./server.ts";

export * from "./contract.ts";
export { type ConnectionLimits, connectionLimits } from "./limits.ts";

export type GrpcServerKind = "direct" | "grpc-js";

/** A server without services or connections: register, then let a ClientPort accept for it. */
export function createGrpcServer(kind: GrpcServerKind, options: GrpcServerOptions): GrpcServer {
  return kind === "direct" ? new DirectServer(options) : new GrpcJsServer(options);
}
