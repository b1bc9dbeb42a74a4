// Chooses the address of a member that a cluster or sentinel client is sent to. It must take Redis
// clients, and be reachable from the client: loopback and 0.0.0.0 mean the client's own machine.

import type { Member } from "../../../../node/handle.ts";
import type { Link } from "../../session/session.ts";

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** A TCP address on which a member takes Redis clients. */
export interface Listener extends Address {
  readonly isEncrypted: boolean;
  /** It is one of `--listen-client-urls`, and not for Redis clients alone. */
  readonly isShared: boolean;
}

export interface Route {
  readonly link: Pick<Link, "address" | "localAddress" | "isEncrypted">;
  /** Those of the member that the client is on. */
  readonly ownListeners: readonly Listener[];
  readonly to: Pick<Member, "clientUrls" | "peerUrls"> & {
    readonly isSelf: boolean;
    readonly listeners: readonly Listener[];
  };
}

export function addressFor({ link, ownListeners, to }: Route): Address {
  const local = splitAddress(link.localAddress);
  const isLocal = !isRoutable(local.host);
  const cameByShared = !ownListeners.some(({ isShared, port }) => !isShared && port === local.port);
  const listener = bestOf(to.listeners, [
    ({ host }) => isLocal || !isLoopback(host),
    ({ isEncrypted }) => isEncrypted === link.isEncrypted,
    ({ isShared }) => isShared === cameByShared,
  ]);
  const scheme = link.isEncrypted ? "https:" : "http:";
  const advertised = bestOf(to.clientUrls.map(parseUrl), [
    ({ host }) => host !== "",
    ({ protocol }) => protocol === scheme,
    ({ host }) => isLocal || isRoutable(host),
  ]);
  // Members reach each other, so a client that is not on their machine has most hope there.
  const peerHost = to.peerUrls.map((url) => parseUrl(url).host).find(isRoutable);
  const reachedHost = (to.isSelf ? undefined : peerHost) ?? (local.host || "127.0.0.1");

  if (listener?.isShared === false) {
    const named = advertised?.host ?? "";
    const wildcardHost = isRoutable(named) || (isLocal && isLoopback(named)) ? named : reachedHost;
    return { host: isWildcard(listener.host) ? wildcardHost : listener.host, port: listener.port };
  }
  if (advertised === undefined) {
    // It has never been up.
    return { host: "", port: 0 };
  }
  const { host, port } = advertised;
  if (isRoutable(host) || (isLoopback(host) && (isLocal || isOnContainerHost(link)))) {
    return { host, port };
  }
  // An advertised port may be a published one, which exists only on the container's host.
  return to.isSelf && cameByShared && local.host !== ""
    ? local
    : { host: reachedHost, port: listener?.port || port };
}

/**
 * Whether the client seems to come through a published port. Container engines pass those on from
 * the first address of a network, or from the container's own.
 */
function isOnContainerHost({ address, localAddress }: Route["link"]): boolean {
  const { host } = splitAddress(address);
  return /[.:]1$/.test(host) || host === splitAddress(localAddress).host;
}

/** The first that best meets the preferences, of which an earlier one outweighs all later ones. */
function bestOf<T>(all: readonly T[], wishes: readonly ((each: T) => boolean)[]): T | undefined {
  return wishes.reduce((left, wish) => (left.some(wish) ? left.filter(wish) : left), all)[0];
}

/** The host is empty for a unix socket. */
function parseUrl(text: string): Address & { readonly protocol: string } {
  const { protocol = "", hostname = "", port = "" } = URL.parse(text) ?? {};
  return {
    protocol,
    host: protocol.startsWith("http") ? hostname.replace(/^\[|\]$/g, "") : "",
    port: Number(port || (protocol === "https:" ? 443 : 80)),
  };
}

function splitAddress(address: string): Address {
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^::ffff:(?=\d+\.)/, "");
  return { host, port: Number(address.slice(colon + 1)) };
}

function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || host.startsWith("127.");
}

function isWildcard(host: string): boolean {
  return host === "" || host === "0.0.0.0" || host === "::";
}

function isRoutable(host: string): boolean {
  return !isLoopback(host) && !isWildcard(host);
}
