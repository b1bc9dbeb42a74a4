// Parses an endpoint as the client does, for connections to a member that do not use gRPC.

import { connect as connectPlain, isIP, type Socket } from "node:net";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { type TlsOptions, usesTls } from "../client/transport/index.ts";

export interface Address {
  readonly host: string;
  readonly port: number;
  /** A unix socket, instead of host and port. */
  readonly path?: string;
  /** Without it the connection is not encrypted. */
  readonly tls?: TlsOptions;
}

/** grpc-js takes the port of HTTPS when an endpoint names none. */
const defaultPort = 443;

/** An endpoint without a scheme is encrypted when `tls` is given. */
export function addressOf(endpoint: string, tls: TlsOptions | undefined): Address {
  const security = usesTls(endpoint, tls) ? { tls: tls ?? {} } : {};
  const [, path] = /^unixs?:(?:\/\/)?(.*)$/s.exec(endpoint) ?? [];
  if (path !== undefined) {
    // The name that grpc-js expects in the certificate.
    return { host: "localhost", port: defaultPort, path, ...security };
  }
  const [, host = "", port] = /^(?:https?:\/\/)?(.*?)(?::(\d+))?\/?$/.exec(endpoint) ?? [];
  return { host: host.replace(/^\[(.*)\]$/, "$1"), port: Number(port ?? defaultPort), ...security };
}

/** Throws for a port or a certificate that cannot be used. */
export function socketTo(
  { host, port, path, tls }: Address,
  options: ConnectionOptions = {},
): Socket {
  const place = path === undefined ? { host, port } : { path };
  if (tls === undefined) {
    return connectPlain(place);
  }
  const { ca, certificate, privateKey, serverName = "", insecureSkipVerify } = tls;
  const name = serverName || (isIP(host) === 0 ? host : "");
  return connectTls({
    ...place,
    ...options,
    ...(ca === undefined ? {} : { ca: Buffer.from(ca) }),
    ...(certificate === undefined ? {} : { cert: Buffer.from(certificate) }),
    ...(privateKey === undefined ? {} : { key: Buffer.from(privateKey) }),
    ...(name === "" ? {} : { servername: name }),
    rejectUnauthorized: insecureSkipVerify !== true,
  });
}
