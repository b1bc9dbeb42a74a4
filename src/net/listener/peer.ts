// The client at the other end of a connection: its address and its certificate.

import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";

export interface PeerInfo {
  readonly address: string;
  /** Common name of a verified client certificate. */
  readonly certificateCommonName: string | undefined;
  /** The connection is TLS; undefined where that is not known. */
  readonly isEncrypted?: boolean | undefined;
  /** As the function of that name says; undefined where that is not known. */
  readonly isLocalOrCertified?: boolean | undefined;
}

/** Whether it comes over loopback or a unix socket, or has shown a trusted certificate. */
export function isLocalOrCertified(socket: Socket): boolean {
  const { remoteAddress, localAddress } = socket;
  // A TCP connection that was reset has no remote address either, but keeps its local one.
  const isLocal =
    remoteAddress === undefined ? localAddress === undefined : isLoopback(remoteAddress);
  return isLocal || (socket instanceof TLSSocket && socket.authorized);
}

/** For an IP address as the system writes it. */
export function isLoopback(address: string): boolean {
  return address === "::1" || /^(?:::ffff:)?127\./.test(address);
}

export function peerOf(socket: Socket): PeerInfo {
  const address = `${socket.remoteAddress ?? ""}:${socket.remotePort ?? 0}`;
  const isEncrypted = socket instanceof TLSSocket;
  const name: string | string[] | undefined =
    isEncrypted && socket.authorized ? socket.getPeerCertificate()?.subject?.CN : undefined;
  return {
    address,
    certificateCommonName: Array.isArray(name) ? name[0] : name,
    isEncrypted,
    isLocalOrCertified: isLocalOrCertified(socket),
  };
}
