// PeerNetwork (contract.ts) on sockets. Two members share two connections, one for each direction,
// one more for each state transfer, and two for busy signals if one of them leads.

import type { Server as HttpServer } from "node:http";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { assert, compareIds, fromUtf8, idToHex } from "../base/index.ts";
import type { Clock, ClusterId, Logger, MemberId, Rng } from "../base/index.ts";
import { type AcceptedLink, BusySignals } from "./busy-signals.ts";
import type {
  OutgoingFrame,
  PeerAddress,
  PeerHandlers,
  PeerLinkStatus,
  PeerMetrics,
  PeerNetwork,
  RefusalReason,
} from "./contract.ts";
import { closeSocket, filesLeftFree, leavesFilesFree } from "../net/listener/index.ts";
import { Dialback, type DialbackRules } from "./dialback.ts";
import { protocolVersion } from "./framing.ts";
import type { Hello } from "./framing.ts";
import { welcome } from "./handshake.ts";
import type { OpenSocket } from "./handshake.ts";
import { IncomingLink } from "./incoming-link.ts";
import { IncomingTransfer } from "./incoming-transfer.ts";
import type { LinkContext } from "./link-context.ts";
import { OutgoingLink } from "./outgoing-link.ts";
import { sendSnapshot } from "./outgoing-transfer.ts";
import { PeerError } from "./peer-error.ts";
import { tcpTransport } from "./transport.ts";
import type { PeerListener, PeerTransport } from "./transport.ts";

/** Sockets in their handshake; further ones are closed. */
const handshakesMax = 128;
/** All sockets of the peer port, with those that speak HTTP or nothing yet. */
const socketsMax = 1024;
/** A socket that sends nothing for this long is closed. */
const firstBytesMsMax = 3_000;

const unverifiedAdvice =
  "no member has confirmed this caller at its peer URL. If it is one, make that URL reachable " +
  "from here or correct it (member update), use --peer-client-cert-auth, or start this member " +
  "with --protected-mode=false";

export interface TcpPeerNetworkConfig {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  /** `http://host:port`; port 0 takes any. */
  readonly listenUrls: readonly string[];
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly metrics: PeerMetrics;
  /** Answers plain HTTP on the peer port, and is closed with it. Without it HTTP is refused. */
  readonly http?: HttpServer | undefined;
  /** Without them any caller is trusted. */
  readonly dialback?: DialbackRules | undefined;
  /** TCP unless told. */
  readonly transport?: PeerTransport | undefined;
}

type Incoming = IncomingLink | IncomingTransfer;

export class TcpPeerNetwork implements PeerNetwork {
  readonly #config: TcpPeerNetworkConfig;
  readonly #peers = new Map<MemberId, PeerAddress>();
  readonly #links = new Map<MemberId, OutgoingLink>();
  readonly #messageLinks = new Map<MemberId, IncomingLink>();
  readonly #transfers = new Map<MemberId, IncomingTransfer>();
  /** Every socket that called, until it is closed. */
  readonly #sockets = new Set<Socket>();
  #handshakeCount = 0;
  readonly #dialback = new Dialback();
  /** Accepted while no authentication was required. */
  readonly #unverified = new WeakSet<Socket>();
  readonly #closing = new AbortController();
  readonly #heardAtMs = new Map<MemberId, number>();
  #listeners: PeerListener[] = [];
  #context: LinkContext | undefined;
  #busySignals: BusySignals | undefined;
  #isClosed = false;

  constructor(config: TcpPeerNetworkConfig) {
    this.#config = config;
  }

  async start(handlers: PeerHandlers): Promise<void> {
    assert(this.#context === undefined, "a network is started once");
    const { clusterId, memberId, clock, rng, logger, metrics } = this.#config;
    const transport = this.#config.transport ?? tcpTransport;
    this.#context = {
      clusterId,
      memberId,
      transport,
      clock,
      rng,
      logger,
      metrics,
      handlers,
      keys: this.#dialback,
      heardFrom: (from) => this.#heardAtMs.set(from, clock.monotonicMs()),
    };
    this.#busySignals = new BusySignals(this.#context);
    try {
      for (const url of this.#config.listenUrls) {
        this.#listeners.push(await transport.listen(url, (socket) => this.#onSocket(socket)));
      }
    } catch (error) {
      await this.close();
      throw error;
    }
    this.#connectPeers();
  }

  /** Ports that the listeners got, in the order of `listenUrls`. */
  get ports(): readonly number[] {
    return this.#listeners.map((listener) => listener.port);
  }

  setPeers(peers: readonly PeerAddress[]): void {
    const named = new Set(peers.map((peer) => peer.id));
    for (const id of [...this.#peers.keys()].filter((known) => !named.has(known))) {
      this.#peers.delete(id);
      this.#links.get(id)?.close();
      this.#links.delete(id);
      this.#messageLinks.get(id)?.close();
      this.#transfers.get(id)?.close();
      this.#heardAtMs.delete(id);
      this.#config.metrics.removed(id);
    }
    for (const peer of peers) {
      assert(peer.id !== this.#config.memberId, "a member is not its own peer");
      this.#peers.set(peer.id, peer);
      this.#links.get(peer.id)?.setUrls(peer.urls);
    }
    this.#connectPeers();
  }

  introduce(): void {
    for (const link of this.#links.values()) {
      link.introduce();
    }
  }

  send(to: MemberId, frame: OutgoingFrame): void {
    // A caller that is not on our list is answered on its own link. Who was away while a member
    // joined, and then finds it leading, can only catch up, and learn the list, by answering.
    const link = this.#links.get(to) ?? this.#messageLinks.get(to);
    if (link === undefined) {
      this.#config.metrics.sendFailed(to, 1);
    } else {
      link.send(frame);
    }
  }

  flush(): void {
    for (const link of this.#links.values()) {
      link.flush();
    }
  }

  tick(listeners: readonly MemberId[], tickMs: number): void {
    const accepted = new Map<MemberId, AcceptedLink>();
    for (const id of listeners) {
      const link = this.#links.get(id)?.accepted;
      if (link !== undefined) {
        accepted.set(id, link);
      }
    }
    this.#busySignals?.tick(accepted, tickMs);
  }

  request(to: MemberId, kind: number, body: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    const link = this.#links.get(to);
    return link === undefined
      ? Promise.reject(new PeerError("unreachable", `member ${idToHex(to)} is not a peer`))
      : link.request(kind, body, timeoutMs);
  }

  async sendSnapshot(
    to: MemberId,
    header: Uint8Array,
    chunks: AsyncIterable<Uint8Array>,
    signal?: AbortSignal,
  ): Promise<void> {
    const peer = this.#peers.get(to) ?? { id: to, urls: [] };
    const context = this.#context;
    assert(context !== undefined && !this.#isClosed, "states are sent while the network runs");
    const signals = signal === undefined ? [] : [signal];
    await sendSnapshot(
      context,
      peer,
      header,
      chunks,
      AbortSignal.any([this.#closing.signal, ...signals]),
    );
  }

  /** Called when authentication becomes required. Members reconnect at once. */
  closeUnverified(): void {
    for (const socket of this.#sockets) {
      if (this.#unverified.has(socket)) {
        socket.destroy();
      }
    }
  }

  links(): readonly PeerLinkStatus[] {
    return [...this.#links]
      .sort(([a], [b]) => compareIds(a, b))
      .map(([id, link]) => link.status(this.#heardAtMs.get(id)));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const closing = this.#listeners.map((listener) => listener.close());
    for (const link of this.#links.values()) {
      link.close();
    }
    this.#links.clear();
    this.#closing.abort();
    const incoming: Incoming[] = [...this.#messageLinks.values(), ...this.#transfers.values()];
    for (const link of incoming) {
      link.close();
    }
    for (const socket of this.#sockets) {
      socket.destroy();
    }
    this.#config.http?.close();
    await Promise.all([...closing, this.#busySignals?.close()]);
  }

  #connectPeers(): void {
    const context = this.#context;
    if (context === undefined || this.#isClosed) {
      return;
    }
    for (const [id, peer] of this.#peers) {
      if (!this.#links.has(id)) {
        this.#links.set(id, new OutgoingLink(peer, context));
      }
    }
  }

  #onSocket(socket: Socket): void {
    const context = this.#context;
    const isFull = this.#sockets.size >= socketsMax || !leavesFilesFree(filesLeftFree.byPeers);
    if (context === undefined || this.#isClosed || isFull) {
      socket.destroy();
      return;
    }
    this.#sockets.add(socket);
    socket.on("close", () => this.#sockets.delete(socket));
    const { http } = this.#config;
    if (http === undefined) {
      this.#shakeHands(socket, context);
      return;
    }
    let hasSpoken = false;
    socket.once("data", (first: Uint8Array) => {
      hasSpoken = true;
      socket.pause();
      socket.unshift(first);
      if (startsLikeHttp(first)) {
        http.emit("connection", socket);
        socket.resume();
      } else {
        this.#shakeHands(socket, context);
        socket.resume();
      }
    });
    socket.on("error", () => socket.destroy());
    context.clock.after(firstBytesMsMax, () => {
      if (!hasSpoken) {
        socket.destroy();
      }
    });
  }

  #shakeHands(socket: Socket, context: LinkContext): void {
    if (this.#handshakeCount >= handshakesMax) {
      socket.destroy();
      return;
    }
    this.#handshakeCount++;
    const { clock } = context;
    const validate = async (hello: Hello): Promise<RefusalReason | undefined> =>
      this.#validate(hello, context) ??
      ((await this.#isVerified(hello, socket, context)) ? undefined : "unverified");
    const onRefused = (reason: RefusalReason, hello: Hello | undefined): void => {
      if (reason === "unverified" && hello?.key === undefined) {
        // A member calls again with its key.
        return;
      }
      context.metrics.refused(reason);
      const from = hello === undefined ? socket.remoteAddress : idToHex(hello.from);
      const details =
        reason === "unverified"
          ? { "remote-addr": socket.remoteAddress, advice: unverifiedAdvice }
          : {};
      context.logger.warn({ from, reason, ...details }, "refused a link");
    };
    welcome(socket, clock, validate, onRefused).then(
      (open) => {
        this.#handshakeCount--;
        if (open !== undefined) {
          this.#welcomed(open, context);
        }
      },
      (error: unknown) => {
        this.#handshakeCount--;
        socket.destroy();
        context.logger.error({ err: error }, "a link could not be taken");
      },
    );
  }

  #validate(hello: Hello, context: LinkContext): RefusalReason | undefined {
    if (hello.version !== protocolVersion) {
      return "protocolVersion";
    }
    if (hello.clusterId !== context.clusterId) {
      return "clusterId";
    }
    if (hello.to !== context.memberId || hello.from === context.memberId || hello.from === 0n) {
      return "memberId";
    }
    if (context.handlers.isRemoved(hello.from)) {
      return "removed";
    }
    // The nearest reason that release 0.1 knows.
    if (context.handlers.isOutdated(hello.from)) {
      return "protocolVersion";
    }
    return this.#isClosed ? "stopping" : undefined;
  }

  async #isVerified(
    { from, purpose, key }: Hello,
    socket: Socket,
    context: LinkContext,
  ): Promise<boolean> {
    const rules = this.#config.dialback;
    if (purpose === "dialback") {
      return key !== undefined && this.#dialback.isOwnKey(from, key);
    }
    if (socket instanceof TLSSocket && socket.authorized) {
      return true;
    }
    if (rules?.isRequired() !== true) {
      this.#unverified.add(socket);
      return true;
    }
    const urls = this.#peers.get(from)?.urls ?? [];
    const askOthers = (): Promise<readonly string[]> => rules.askForUrls(from);
    return (
      key !== undefined &&
      this.#dialback.verify(context, { from, key }, urls, askOthers, this.#closing.signal)
    );
  }

  /** A newer connection replaces an older one, which is most likely dead. */
  #welcomed(open: OpenSocket & { readonly hello: Hello }, context: LinkContext): void {
    const { from, purpose } = open.hello;
    if (this.#isClosed || open.socket.destroyed) {
      open.socket.destroy();
      return;
    }
    if (purpose === "dialback") {
      closeSocket(open.socket);
      return;
    }
    if (purpose === "messages") {
      const make = (end: () => void): IncomingLink => new IncomingLink(from, open, context, end);
      replace(this.#messageLinks, from, make);
      this.#links.get(from)?.retryNow();
    } else if (purpose === "snapshot") {
      const make = (end: () => void): IncomingTransfer =>
        new IncomingTransfer(from, open, context, end);
      replace(this.#transfers, from, make);
    } else {
      this.#hearBusySignals(from, open.socket, context);
    }
  }

  #hearBusySignals(from: MemberId, socket: Socket, context: LinkContext): void {
    const link = this.#messageLinks.get(from);
    if (link === undefined) {
      socket.destroy();
      return;
    }
    link.hearBusySignals(socket, () => {
      this.#links.get(from)?.onBusy();
      context.heardFrom(from);
      context.handlers.onBusy(from);
    });
  }
}

/** A handshake begins with other bytes. */
function startsLikeHttp(bytes: Uint8Array): boolean {
  return fromUtf8(bytes.subarray(0, 4)) === "GET ";
}

function replace<T extends Incoming>(
  links: Map<MemberId, T>,
  from: MemberId,
  make: (onClosed: () => void) => T,
): void {
  links.get(from)?.close();
  const link = make(() => {
    if (links.get(from) === link) {
      links.delete(from);
    }
  });
  links.set(from, link);
  link.begin();
}
