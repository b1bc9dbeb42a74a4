// Whoever speaks the members' protocol bypasses all permissions. So where clients need a login or a
// certificate and members need no certificate, protected mode has them verified by dialback
// (peer/dialback.ts). The log and a metric tell of such a peer port.

import {
  type Clock,
  type Logger,
  type MemberId,
  type MetricsRegistry,
  release03Level,
  system,
  type Timer,
} from "../base/index.ts";
import { askForPeerUrls, type QuorateNode } from "../node/index.ts";
import type { DialbackRules, PeerTransport, TcpPeerNetwork } from "../peer/index.ts";
import type { ServerConfig } from "./config.ts";
import { asksForCertificate } from "./exposure.ts";

const checkIntervalMs = 1_000;

const warnings = {
  none: "anybody who reaches the peer port can pass by all users and rights",
  dialback: "members have no certificates, and are told from strangers only by their peer URLs",
} as const;

type Verification = keyof typeof warnings;

export interface PeerProtectionParts {
  readonly node: () => QuorateNode;
  readonly network: () => TcpPeerNetwork;
  readonly transport: PeerTransport;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly registry: MetricsRegistry;
}

export class PeerProtection implements DialbackRules {
  readonly #config: ServerConfig;
  readonly #parts: PeerProtectionParts;
  #logged: Verification | undefined;
  #timer: Timer | undefined;

  constructor(config: ServerConfig, parts: PeerProtectionParts) {
    this.#config = config;
    this.#parts = parts;
    const gauges = parts.registry.gaugeFamily(
      "quorate_peers_without_certificates",
      "1 if clients need a login or a certificate and members do not, by how those are verified.",
      ["verification"],
    );
    parts.registry.onCollect(() => {
      for (const name of Object.keys(warnings)) {
        gauges.with(name).set(name === this.#verification ? 1 : 0);
      }
    });
  }

  start(): void {
    this.#parts.node().accessChanges.follow(() => this.#enforce());
    this.#checkLater();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  isRequired(): boolean {
    return this.#verification === "dialback";
  }

  async askForUrls(id: MemberId): Promise<readonly string[]> {
    const node = this.#parts.node();
    const { memberId, clusterId } = node.status();
    try {
      const members = await node.read(system, false, (state) => state.members());
      const urls = members.flatMap((each) => (each.id === memberId ? [] : each.peerUrls));
      return await askForPeerUrls(urls, id, clusterId, this.#parts.transport);
    } catch {
      // The member stops.
      return [];
    }
  }

  /** Undefined where the peer port is no easier a way in than the client port. */
  get #verification(): Verification | undefined {
    const { listenPeerUrls, peerTls, listenClientUrls, clientTls, protectedMode } = this.#config;
    const node = this.#parts.node();
    const checksClients =
      node.auth.enabled || listenClientUrls.some((url) => asksForCertificate(url, clientTls));
    if (!checksClients || listenPeerUrls.every((url) => asksForCertificate(url, peerTls))) {
      return undefined;
    }
    const { featureLevel, otherMemberCount } = node.status();
    const canAllProve = featureLevel >= release03Level || otherMemberCount === 0;
    return protectedMode && canAllProve ? "dialback" : "none";
  }

  #enforce(): void {
    if (this.isRequired()) {
      this.#parts.network().closeUnverified();
    }
  }

  /** Polls, since there is no notification of a new feature level. */
  #checkLater(): void {
    this.#timer = this.#parts.clock.after(checkIntervalMs, () => {
      this.#enforce();
      this.#warn();
      if (this.#verification === "none" && this.#config.protectedMode) {
        // It is tried again, until all members are upgraded.
        this.#parts
          .node()
          .features.advance()
          ?.catch(() => undefined);
      }
      this.#checkLater();
    });
  }

  #warn(): void {
    const verification = this.#verification;
    if (verification !== undefined && verification !== this.#logged) {
      const certificates = "--peer-client-cert-auth --peer-trusted-ca-file=FILE";
      const other = this.#config.protectedMode ? "upgrade all members" : "--protected-mode=true";
      const closeWith = verification === "none" ? `${certificates}, or ${other}` : certificates;
      this.#parts.logger.warn({ "close-with": closeWith }, warnings[verification]);
    }
    this.#logged = verification;
  }
}
