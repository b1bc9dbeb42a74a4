// peer: links to the other members of the cluster.
//
// Raft messages are one-way and may be lost, so they need no replies. Each member opens one
// connection to every other member and writes frames to it (framing.ts). Small calls, such as lease
// renewals at the leader, share this connection. A state transfer has a connection of its own.
// contract.ts is the interface for the node, and tcp-network.ts puts the parts together:
//
//   outgoing-link.ts      what we send: dialing, backoff, pings, calls
//   incoming-link.ts      what one peer sends us
//   outgoing-transfer.ts  sends a state               incoming-transfer.ts  receives one
//   handshake.ts          who may connect             frame-socket.ts       writes and limits
//   transport.ts          TCP sockets                 tls-transport.ts      TLS sockets
//
// Rules:
// - A connection begins with the handshake: version, cluster, both members. A refused or removed
//   member is told the reason. Cluster and member ids are no secrets; TLS proves who is
//   calling, or else a call back to its peer URL (dialback.ts).
// - Introductions come next (framing.ts). Everything else on the connection waits until the node
//   has accepted them.
// - This folder does not interpret frames; node/peers/peer-codec.ts does. Malformed data closes the
//   connection and has no other effect.
// - Every queue is limited. If a peer does not read, the oldest frames that may be lost are
//   dropped.
// - Pings detect dead connections, after 4 s on the calling side and 10 s on the other.
//
// Limits: frames of 64 MiB, 1,024 calls of one peer at a time, 128 sockets without a handshake.
// Each direction between two members has the bandwidth of one TCP connection.

export type * from "./contract.ts";
export type { DialbackRules } from "./dialback.ts";
export { frameBytesMax, protocolVersion } from "./framing.ts";
export { PeerError } from "./peer-error.ts";
export type { PeerErrorReason } from "./peer-error.ts";
export { TcpPeerNetwork } from "./tcp-network.ts";
export type { TcpPeerNetworkConfig } from "./tcp-network.ts";
export { tlsTransport } from "./tls-transport.ts";
export type { PeerTls } from "./tls-transport.ts";
export { withStaleAnswers } from "./stale-lookups.ts";
export { hostAndPort, listenOn, tcpTransport } from "./transport.ts";
export type { PeerListener, PeerTransport } from "./transport.ts";
