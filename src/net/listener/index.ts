// listener: the sockets on which clients connect, for every protocol.
//
// It listens, does TLS, tells protocols apart, and limits connections and the bytes that clients
// leave unread.
//
// A protocol is a FrontEnd (front-end.ts): it says which first bytes are its own and takes over the
// connections that begin so. A ClientPort (client-port.ts) accepts connections for its front ends:
//
//   listen.ts             a listening socket, with errors in words for the operator
//   accept-queue.ts       lets requests wait while many connections wait to be accepted
//   open-files.ts         whether the process has file descriptors to spare
//   refusals.ts           counts and logs refused connections
//   client-warnings.ts    rate-limited warnings about clients
//   first-bytes.ts        finds the front end for the first bytes of a connection
//   deferred-front-end.ts holds connections that a front end cannot serve yet
//   tls-handshakes.ts     TLS, inside of which the first bytes are examined again
//   tls-acceptor.ts       the handshakes themselves, also for members
//   peer.ts               the client's address and certificate
//   busy-poll.ts          polls for the next request of a single sequential client
//   pipelined-socket.ts   reads ahead of clients that write a whole pipeline before they read
//   write-coalescer.ts    coalesces the writes to several clients
//   open-connections.ts   ends the connections of a front end in order
//   close-socket.ts       ends a connection behind the last answer
//
// flow/ bounds the memory and the time that clients take:
//
//   flow/budgets.ts          the table of all limits on the memory for clients
//   flow/byte-budget.ts      counts bytes against one of them, and queues reservations
//   flow/buffered-total.ts   unread replies and incomplete requests of all protocols
//   flow/large-replies.ts    queues reads with large replies
//   flow/request-throttle.ts queues large requests and bulk writers of pipelined protocols
//   flow/receive-budget.ts   queues large requests of gRPC and HTTP
//   flow/input-queue.ts      gives the clients of one protocol a time slice in each tick
//   flow/unread-watch.ts     closes clients that do not read their answers
//
// To add a protocol: write a front end in a folder of its own, and name it where the server
// composes its ports (src/server/client-ports.ts). On a shared address its first bytes must differ
// from those of the others. `ListenAddress.only` gives it an address where it takes everything.
//
// Rules:
// - Limits on connections, time and unread bytes are here, so that no front end can forget them.
// - A refused connection is closed at once without an answer, since its protocol is not known yet.

export { loopClock } from "./accept-queue.ts";
export {
  BufferedShare,
  BufferedTotal,
  countedBytesMin,
  type Holder,
} from "./flow/buffered-total.ts";
export { busyPoll } from "./busy-poll.ts";
export * from "./client-port.ts";
export { ClientWarnings, closedMessage } from "./client-warnings.ts";
export { closeSocket } from "./close-socket.ts";
export { WriteCoalescer, type Sender } from "./write-coalescer.ts";
export { deferredFrontEnd } from "./deferred-front-end.ts";
export type { FrontEnd } from "./front-end.ts";
export { InputQueue } from "./flow/input-queue.ts";
export { LargeReplies, noMemoryForReplyText } from "./flow/large-replies.ts";
export {
  largeRequestBytesMin,
  mediumRequestBytesMin,
  PipelineFlowControl,
  RequestThrottle,
} from "./flow/request-throttle.ts";
export { availableMemoryBytes, budgets } from "./flow/budgets.ts";
export { type BudgetOwner, ByteBudget, type Reservation } from "./flow/byte-budget.ts";
export { ListenError } from "./listen.ts";
export { connectionFilesMax, filesLeftFree, leavesFilesFree, openFilesMax } from "./open-files.ts";
export { OpenConnections } from "./open-connections.ts";
export { Output } from "./output.ts";
export { isLocalOrCertified, isLoopback, type PeerInfo, peerOf } from "./peer.ts";
export { PipelinedSocket, readAheadBytesMin } from "./pipelined-socket.ts";
export { isStalled, ReadingPace } from "./flow/reading-pace.ts";
export { ReceiveBudget } from "./flow/receive-budget.ts";
export { clearStaleSocket } from "./stale-socket.ts";
export { remoteAddressOf, TlsAcceptor } from "./tls-acceptor.ts";
export type { ClientTls } from "./tls-handshakes.ts";
export { type UnreadLimits, unreadLimits } from "./flow/unread-limits.ts";
export { UnreadWatch, type WatchedSocket } from "./flow/unread-watch.ts";
