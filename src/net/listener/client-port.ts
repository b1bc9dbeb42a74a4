// The addresses on which a member accepts clients, and the limits that apply to all of them,
// whatever protocol they speak.

import type { AddressInfo, Server, Socket } from "node:net";
import { type Logger, silentLogger } from "../../base/index.ts";
import { acceptQueue } from "./accept-queue.ts";
import { BufferedTotal } from "./flow/buffered-total.ts";
import type { FrontEnd } from "./front-end.ts";
import { readFirstBytes } from "./first-bytes.ts";
import { listen, ListenError, type Endpoint } from "./listen.ts";
import { filesLeftFree, leavesFilesFree } from "./open-files.ts";
import { type Bound, Refusals } from "./refusals.ts";
import type { TlsAcceptor } from "./tls-acceptor.ts";
import { type ClientTls, clientTlsAcceptor } from "./tls-handshakes.ts";
import type { UnreadLimits } from "./flow/unread-limits.ts";
import { UnreadWatch } from "./flow/unread-watch.ts";

export interface ClientPortOptions {
  /** The protocols, in the order in which they are asked whose connection it is. */
  readonly frontEnds: readonly FrontEnd[];
  /** Certificates and rules; without them TLS connections are closed. */
  readonly tls?: ClientTls | undefined;
  readonly connectionsMax: number;
  readonly connectionsPerAddressMax: number;
  /**
   * For the TLS handshake and for the first bytes, each; but see `hasSilentClients` of a front end.
   */
  readonly prefaceTimeoutMs: number;
  /** What clients leave unread, counted together with that of other ports. */
  readonly buffered?: BufferedTotal | undefined;
  /** Other bounds than the defaults on what clients leave unread. */
  readonly unreadLimits?: Partial<UnreadLimits> | undefined;
  /** Hears of connections that are refused because of a bound. */
  readonly logger?: Logger | undefined;
}

/**
 * The bounds unless others are given. One address may be a Kubernetes API server, which opens a
 * connection for each version of each custom resource; half of all places are left to others.
 */
export const clientPortLimits = {
  connectionsMax: 16_384,
  connectionsPerAddressMax: 8_192,
  /** @limit all: Time for a TLS handshake. The connection is closed. */
  prefaceTimeoutMs: 10_000,
} as const satisfies Partial<ClientPortOptions>;

/** What front ends tell their clients of the ports of a member. */
export interface ConnectionBound {
  /** Of each port. */
  readonly max: number;
  /** Connections that all of them have closed at once because of a bound, since the start. */
  refused(): number;
}

/** An address and what it takes. */
export interface ListenAddress extends Endpoint {
  readonly plaintext: boolean;
  readonly tls: boolean;
  /**
   * The one protocol of this address. Its front end gets every connection at once, whatever the
   * first bytes are, and also before there are any.
   */
  readonly only?: FrontEnd | undefined;
}

/** After the grace front ends say their last words; the port cuts connections a little later. */
const farewellMs = 100;

export class ClientPort {
  readonly #options: ClientPortOptions;
  readonly #frontEnds: Set<FrontEnd>;
  readonly #unread: UnreadWatch;
  readonly #refusals: Refusals;
  readonly #servers = new Set<Server>();
  readonly #sockets = new Set<Socket>();
  /** Connections of which it is not known yet what they speak. */
  readonly #undecided = new Set<Socket>();
  readonly #perAddress = new Map<string, number>();
  #closing: Promise<void> | undefined;

  constructor(options: ClientPortOptions) {
    this.#options = options;
    this.#frontEnds = new Set(options.frontEnds);
    this.#unread = new UnreadWatch(
      options.buffered ?? new BufferedTotal(),
      options.unreadLimits,
      options.logger,
    );
    this.#refusals = new Refusals(options.logger ?? silentLogger);
  }

  /** Connections open now. */
  get connections(): number {
    return this.#sockets.size;
  }

  /** Connections closed at once because of a bound, since the start. */
  get refusedConnections(): number {
    return this.#refusals.count;
  }

  /**
   * Listens on one more address; rejects with ListenError. Resolves to the address bound, port 0
   * for a unix socket.
   */
  async listen(address: ListenAddress): Promise<AddressInfo> {
    if (address.only !== undefined) {
      this.#frontEnds.add(address.only);
    }
    const { tls, prefaceTimeoutMs } = this.#options;
    const inside = { ...address, plaintext: true };
    const handshakes =
      tls !== undefined && address.tls
        ? clientTlsAcceptor(tls, prefaceTimeoutMs, (socket) => this.#begin(socket, inside))
        : undefined;
    const { server, bound } = await listen(address, (socket) => {
      if (this.#admits(socket)) {
        acceptQueue.accepted();
        this.#begin(socket, address, handshakes);
      }
    });
    if (this.#closing !== undefined) {
      server.close();
      throw new ListenError("ECANCELED", "the port is closing", undefined);
    }
    this.#servers.add(server);
    return bound;
  }

  /**
   * Stops listening at once, lets what is under way take `graceMs`, then closes what is left.
   * Idempotent.
   */
  close(graceMs: number): Promise<void> {
    this.#closing ??= this.#close(graceMs);
    return this.#closing;
  }

  /** Closes everything at once and says nothing, as the end of the process would. */
  abort(): Promise<void> {
    this.#destroy(this.#sockets);
    return this.close(0);
  }

  async #close(graceMs: number): Promise<void> {
    const stopped = [...this.#servers].map(
      (server) => new Promise<void>((resolve) => server.close(() => resolve())),
    );
    this.#destroy(this.#undecided);
    const force = setTimeout(() => this.#destroy(this.#sockets), graceMs + farewellMs);
    await Promise.all([
      ...[...this.#frontEnds].map((frontEnd) => frontEnd.close(graceMs)),
      ...stopped,
    ]);
    clearTimeout(force);
  }

  #destroy(sockets: Iterable<Socket>): void {
    for (const socket of sockets) {
      socket.destroy();
    }
  }

  /** Takes the connection among those that are counted, or closes it. */
  #admits(socket: Socket): boolean {
    const remote = socket.remoteAddress ?? "";
    const count = this.#perAddress.get(remote) ?? 0;
    const bound = this.#closing === undefined ? this.#boundMet(count) : undefined;
    if (bound !== undefined) {
      this.#refusals.refused(bound, remote);
    }
    if (bound !== undefined || this.#closing !== undefined) {
      socket.destroy();
      return false;
    }
    this.#perAddress.set(remote, count + 1);
    this.#sockets.add(socket);
    socket.on("close", () => this.#disconnected(socket, remote));
    return true;
  }

  /** The bound that another connection from an address with `count` of them would break. */
  #boundMet(count: number): Bound | undefined {
    const { connectionsMax, connectionsPerAddressMax } = this.#options;
    if (this.#sockets.size >= connectionsMax) {
      return "connections";
    }
    if (count >= connectionsPerAddressMax) {
      return "connectionsOfAddress";
    }
    return leavesFilesFree(filesLeftFree.byClients) ? undefined : "openFiles";
  }

  #disconnected(socket: Socket, remote: string): void {
    this.#sockets.delete(socket);
    const left = (this.#perAddress.get(remote) ?? 1) - 1;
    if (left === 0) {
      this.#perAddress.delete(remote);
    } else {
      this.#perAddress.set(remote, left);
    }
  }

  /** `handshakes` begin where the connection turns out to be TLS. */
  #begin(socket: Socket, address: ListenAddress, handshakes?: TlsAcceptor): void {
    const { only, plaintext } = address;
    socket.on("error", () => socket.destroy());
    if (only !== undefined && plaintext && handshakes === undefined) {
      this.#handOver(socket, only);
      return;
    }
    this.#undecided.add(socket);
    socket.once("close", () => this.#undecided.delete(socket));
    const { frontEnds, prefaceTimeoutMs } = this.#options;
    const candidates = only === undefined ? frontEnds : [only];
    const mayBeSilent = plaintext && candidates.some((frontEnd) => frontEnd.hasSilentClients);
    const timeouts = { timeoutMs: prefaceTimeoutMs, mayBeSilent };
    readFirstBytes(socket, only === undefined ? frontEnds : [], timeouts, (recipient) => {
      this.#undecided.delete(socket);
      const frontEnd = recipient === "tls" ? undefined : (recipient ?? only);
      if (recipient === "tls" && handshakes !== undefined) {
        handshakes.accept(socket);
      } else if (frontEnd !== undefined && plaintext) {
        this.#handOver(socket, frontEnd);
      } else {
        socket.destroy();
      }
    });
  }

  #handOver(socket: Socket, frontEnd: FrontEnd): void {
    if (frontEnd.boundsUnreadBytes !== true) {
      this.#unread.watch(socket);
    }
    socket.pause();
    frontEnd.accept(socket, this.#unread);
  }
}
