// The interface of the links between members: one-way frames, small calls, and state transfers.
// src/peer implements it on TCP, the simulator on a virtual network.
//
// Rules for every implementation:
// - Frames from one member to another arrive in order. Any of them may be lost. This layer repeats
//   none, but a restarted member may receive frames that were sent to its previous process.
// - `from` is the member that the handshake named, in this cluster. The contents of a frame are
//   untrusted; the receiver validates them. If a handler throws DecodeError, the connection is
//   closed.
// - Sending never blocks and never throws. What cannot be sent is dropped, and `onUnreachable`
//   reports it.
// - Bytes that are passed in must not change afterwards. Bytes that a handler gets belong to it.

import type { MemberId } from "../base/index.ts";

export interface PeerAddress {
  readonly id: MemberId;
  /** `http://host:port` or `https://host:port`, as in the member list; tried in turn. */
  readonly urls: readonly string[];
}

/** A frame to send. `parts` are joined on the wire: a shared body needs no copy a receiver. */
export interface OutgoingFrame {
  /** 0 to 255; its meaning belongs to whoever sends and receives. */
  readonly type: number;
  readonly parts: readonly Uint8Array[];
  /** May be dropped, oldest first, when the peer is too slow. Other frames go last. */
  readonly droppable: boolean;
}

export interface IncomingFrame {
  readonly type: number;
  readonly bytes: Uint8Array;
}

/**
 * Why a link was refused; it is sent to the peer and counted. `diskLost`, `diskSetBack`: the peer
 * has lost data that it had. `featureLevel`: its version does not know the cluster's level.
 * `origin`: it did not begin with the same data. `unverified`: the member that it claims to be has
 * not confirmed that (dialback.ts).
 */
export type RefusalReason =
  | "protocolVersion"
  | "clusterId"
  | "memberId"
  | "removed"
  | "malformed"
  | "stopping"
  | "diskLost"
  | "diskSetBack"
  | "featureLevel"
  | "origin"
  | "unverified";

/** Validates a peer's introduction; resolves with a reason if its link is to be refused. */
export type IntroductionValidator = (
  introduction: Uint8Array,
) => Promise<RefusalReason | undefined>;

export interface PeerHandlers {
  /** This member's introduction, which is sent first on each link for messages. */
  introduction(): Uint8Array;
  /**
   * Called when a link for messages opens, before `from` introduces itself. Its further frames are
   * delivered once the validator has accepted the introduction.
   */
  expectIntroduction(from: MemberId): IntroductionValidator;
  /** `id` does not know introductions: it runs release 0.1. */
  onUnsupportedPeer(id: MemberId): void;
  onFrame(from: MemberId, frame: IncomingFrame): void;
  /** More of a large frame has come, but not all. */
  onPartOfFrame(from: MemberId): void;
  /** `from` is alive, but its main thread is busy. Said once a tick, see `PeerNetwork.tick`. */
  onBusy(from: MemberId): void;
  /** Answers `request`; a rejection reaches the caller as a PeerError with the error's message. */
  onRequest(from: MemberId, kind: number, body: Uint8Array): Promise<Uint8Array>;
  /**
   * A state transfer. `chunks` ends after the last one and throws if the sender breaks off;
   * reading slowly slows the sender. Resolving acknowledges the transfer to the sender.
   */
  onSnapshot(from: MemberId, header: Uint8Array, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** Frames for `to` were lost: the link broke, could not be made, or its queue overflowed. */
  onUnreachable(to: MemberId): void;
  /** `to` refused this member. */
  onRefused(to: MemberId, reason: RefusalReason): void;
  /** Members that were removed and are not needed any more are refused at the handshake. */
  isRemoved(id: MemberId): boolean;
  /** So are those whose version is known to be too old. */
  isOutdated(id: MemberId): boolean;
}

/** The status of the link to one peer, for operators. */
export interface PeerLinkStatus {
  readonly id: MemberId;
  readonly connected: boolean;
  /** Smoothed, milliseconds; undefined before the first measurement. */
  readonly roundTripMs: number | undefined;
  /** Monotonic time of the last byte from the peer on any link; undefined before the first. */
  readonly lastReceivedAtMs: number | undefined;
  readonly queuedBytes: number;
}

/** Observations for metrics; etcd's etcd_network_* names are built on these. */
export interface PeerMetrics {
  sent(to: MemberId, bytes: number): void;
  received(from: MemberId, bytes: number): void;
  /** Frames that were dropped. */
  sendFailed(to: MemberId, frames: number): void;
  /** A link dropped for what arrived on it. */
  receiveFailed(from: MemberId): void;
  roundTrip(to: MemberId, milliseconds: number): void;
  refused(reason: RefusalReason): void;
  connected(to: MemberId, isConnected: boolean): void;
  /** It is no member any more, so a missing link to it is no fault. */
  removed(peer: MemberId): void;
  snapshotSent(to: MemberId, bytes: number, milliseconds: number, delivered: boolean): void;
  snapshotReceived(from: MemberId, bytes: number, milliseconds: number, whole: boolean): void;
}

export interface PeerNetwork {
  /** Begins to listen and to connect. Called once; rejects when the port cannot be had. */
  start(handlers: PeerHandlers): Promise<void>;
  /** The other members; links to those no longer named are closed. Also before `start`. */
  setPeers(peers: readonly PeerAddress[]): void;
  /** Sends `introduction` again on every link, after it has changed. */
  introduce(): void;
  /**
   * The frames of one event loop tick are coalesced into one write. A caller that `setPeers` did
   * not name is answered too.
   */
  send(to: MemberId, frame: OutgoingFrame): void;
  /** For a long tick: writes what was sent so far now, as far as the socket takes it. */
  flush(): void;
  /**
   * To be called every `tickMs`. While this member is too busy for that, `listeners` get busy
   * signals.
   */
  tick(listeners: readonly MemberId[], tickMs: number): void;
  /**
   * Calls a peer; `kind` is 0 to 254. Rejects with PeerError: unreachable, timed out, or failed on
   * the other side. Not retried.
   */
  request(to: MemberId, kind: number, body: Uint8Array, timeoutMs: number): Promise<Uint8Array>;
  /**
   * Sends a state on a connection of its own and resolves when the receiver has acknowledged it.
   * Rejects with PeerError, or with the error that `chunks` threw. Whatever happens, the iterator
   * of `chunks` is ended (`return`), also one that was never begun.
   */
  sendSnapshot(
    to: MemberId,
    header: Uint8Array,
    chunks: AsyncIterable<Uint8Array>,
    signal?: AbortSignal,
  ): Promise<void>;
  links(): readonly PeerLinkStatus[];
  /** Stops listening, closes every link and fails what waits. Idempotent. */
  close(): Promise<void>;
}
