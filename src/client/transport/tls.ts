// How an endpoint is reached: its address in the notation of grpc-js, and whether TLS is used.

import { createPrivateKey, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { type ChannelCredentials, credentials } from "@grpc/grpc-js";
import { decodeTextFile, TextError } from "../../base/text/text-file.ts";

/** TLS towards the servers. Certificates and keys are PEM, as text or as the bytes of a file. */
export interface TlsOptions {
  /** Whom to trust to sign servers' certificates; Node's own list when not given. */
  readonly ca?: string | Uint8Array | undefined;
  /** This client's certificate, for servers that ask for one; needs `privateKey`. */
  readonly certificate?: string | Uint8Array | undefined;
  readonly privateKey?: string | Uint8Array | undefined;
  /** The name that servers' certificates must be for, instead of the endpoint's host. */
  readonly serverName?: string | undefined;
  /** Takes any certificate. The connection is then encrypted, but to whomever answers. */
  readonly insecureSkipVerify?: boolean | undefined;
}

/** What a channel to an endpoint is made with. */
export interface Reach {
  /** A target of grpc-js. */
  readonly target: string;
  readonly credentials: ChannelCredentials;
  readonly options: Readonly<Record<string, string>>;
}

/** A PEM option as grpc-js takes it. Throws TypeError that names the option and the cause. */
function pemOf(
  option: "ca" | "certificate" | "privateKey",
  value: string | Uint8Array | undefined,
): Buffer | null {
  if (value === undefined) {
    return null;
  }
  const isKey = option === "privateKey";
  try {
    const pem = typeof value === "string" ? value : decodeTextFile(value);
    // Parsed for its errors: OpenSSL would take a list without any certificate for an empty one.
    if (isKey) {
      createPrivateKey(pem);
    } else {
      new X509Certificate(pem);
    }
    return Buffer.from(pem);
  } catch (error) {
    // OpenSSL's own message names no option, and may quote a key.
    const kind = isKey ? "unencrypted private key" : "certificate";
    const cause =
      error instanceof TextError ? error.message : `it holds no valid ${kind} in PEM format`;
    throw new TypeError(`tls.${option} cannot be used: ${cause}`);
  }
}

/** Throws TypeError for certificates that do not parse or do not fit together. */
export function tlsCredentials(tls: TlsOptions): ChannelCredentials {
  if ((tls.certificate === undefined) !== (tls.privateKey === undefined)) {
    throw new TypeError("tls needs both certificate and privateKey, or neither");
  }
  const ca = pemOf("ca", tls.ca);
  const certificate = pemOf("certificate", tls.certificate);
  const privateKey = pemOf("privateKey", tls.privateKey);
  try {
    const verify =
      tls.insecureSkipVerify === true
        ? { rejectUnauthorized: false, checkServerIdentity: () => undefined }
        : {};
    return withoutAddressAsName(credentials.createSsl(ca, privateKey, certificate, verify));
  } catch (error) {
    throw new TypeError("tls.privateKey does not belong to tls.certificate", { cause: error });
  }
}

/**
 * grpc-js sends the host of an endpoint as the server name of the handshake, also where it is an IP
 * address. RFC 6066 does not allow that: Node.js warns of it, and refuses it from version 26 on
 * (DEP0123). The connector has no option for it, so the name is taken out of what it gives Node.js.
 * The certificate is still checked against the address. The connector is not part of grpc-js's
 * public interface: if a later version has none, addresses need a `serverName`.
 */
function withoutAddressAsName(secure: ChannelCredentials): ChannelCredentials {
  const create = secure._createSecureConnector as typeof secure._createSecureConnector | undefined;
  if (create === undefined) {
    return secure;
  }
  secure._createSecureConnector = (...args) => {
    const connector = create.apply(secure, args);
    const { connectionOptions } = connector as { connectionOptions?: { servername?: string } };
    if (connectionOptions !== undefined && isIP(connectionOptions.servername ?? "") !== 0) {
      delete connectionOptions.servername;
    }
    return connector;
  };
  return secure;
}

/**
 * "https://" (and "unixs:") means TLS, "http://" (and "unix:") means none; an endpoint that says
 * neither uses TLS when `tls` is given. As etcd's Go client reads endpoints.
 */
export function usesTls(endpoint: string, tls: TlsOptions | undefined): boolean {
  return (
    /^(?:https:\/\/|unixs:)/.test(endpoint) ||
    (tls !== undefined && !/^(?:http:\/\/|unix:)/.test(endpoint))
  );
}

export function reachOf(endpoint: string, tls: TlsOptions | undefined): Reach {
  const secure = usesTls(endpoint, tls);
  const target = endpoint
    .replace(/^https?:\/\//, "")
    // For etcd, unix://name is a relative path.
    .replace(/^unixs?:(?:\/\/(?!\/))?/, "unix:")
    .replace(/\/$/, "");
  if (target === "" || /[\s?#]|^[a-z]+:\/\/(?!\/)/.test(target)) {
    throw new RangeError(`not an endpoint: "${endpoint}"`);
  }
  const name = tls?.serverName;
  return {
    target,
    credentials: secure ? tlsCredentials(tls ?? {}) : credentials.createInsecure(),
    options:
      secure && name !== undefined && name !== ""
        ? { "grpc.ssl_target_name_override": name, "grpc.default_authority": name }
        : {},
  };
}
