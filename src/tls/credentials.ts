// Holds the certificates of one kind of port, and decides which peers are accepted.
//
// As in etcd, each handshake first checks whether the files have changed, and reads all of them
// again if so. New files that do not fit together, for example because only one of two has been
// written, are logged once. The old certificates then stay in use, and each handshake tries again:
// a wrong owner, or too many open files, can pass without a change of the contents.

import type { X509Certificate } from "node:crypto";
import { statSync } from "node:fs";
import { isIP } from "node:net";
import {
  checkServerIdentity,
  type ConnectionOptions,
  type PeerCertificate,
  type TlsOptions,
  type TLSSocket,
} from "node:tls";
import type { Logger } from "../base/index.ts";
import { filesOf, loadMaterial, type TlsMaterial } from "./material.ts";
import { serialText } from "./revocation.ts";
import type { TlsSettings } from "./settings.ts";

const revocationCheckMs = 1_000;

export class TlsCredentials {
  readonly #settings: TlsSettings;
  readonly #logger: Logger;
  /** Open connections, with the serial numbers of the peer's chain. */
  readonly #connections = new Map<TLSSocket, readonly string[]>();
  #revocationTimer: NodeJS.Timeout | undefined;
  #material: TlsMaterial;
  #serverOptions: TlsOptions;
  /** Fingerprints of the files in use, and of the last ones that failed to load. */
  #fingerprint: string;
  #failedFingerprint: string | undefined;

  /** Throws ConfigError when the files are not right. */
  constructor(settings: TlsSettings, logger: Logger) {
    this.#settings = settings;
    this.#logger = logger;
    this.#fingerprint = fingerprintOf(settings);
    this.#material = loadMaterial(settings);
    this.#serverOptions = this.#optionsOf(this.#material);
    this.#warn();
  }

  /** Whether clients must show a certificate that the trusted authorities signed. */
  get requiresCertificate(): boolean {
    return this.#settings.clientCertAuth || this.#settings.trustedCaFile !== "";
  }

  /** For the next server handshake. The object changes when the files do. */
  serverOptions(): TlsOptions {
    this.#refresh();
    return this.#serverOptions;
  }

  /** When handshakes begin to fail, unless the files are replaced. */
  notAfter(): Date {
    this.#refresh();
    return this.#material.notAfter;
  }

  /** For connecting to `host`. */
  clientOptions(host: string): ConnectionOptions {
    const name = this.#serverNameOf(host);
    return {
      ...this.plainClientOptions(host),
      secureContext: this.#material.clientContext,
      checkServerIdentity: (_host, certificate) => this.#serverRefusal(name, certificate),
    };
  }

  /** The same as plain data for another thread, without the check of the server's names. */
  plainClientOptions(host: string): ConnectionOptions {
    this.#refresh();
    const name = this.#serverNameOf(host);
    return {
      ...this.#material.client,
      rejectUnauthorized: !this.#settings.auto,
      ...(isIP(name) === 0 ? { servername: name } : {}),
    };
  }

  #serverNameOf(host: string): string {
    return this.#settings.serverName === "" ? host : this.#settings.serverName;
  }

  /** Why the client of an accepted socket is rejected; undefined to accept it. */
  refusal(socket: TLSSocket): string | undefined {
    const { allowedCommonNames, allowedHostNames } = this.#settings;
    const hasList = allowedCommonNames.length > 0 || allowedHostNames.length > 0;
    if (!this.requiresCertificate && !hasList) {
      return undefined;
    }
    const certificate = certificateOf(socket);
    if (certificate === undefined) {
      return "no client certificate";
    }
    if (!socket.authorized) {
      return `client certificate not trusted: ${String(socket.authorizationError)}`;
    }
    if (this.#isRevoked(serialsOf(certificate))) {
      return `certificate serial ${certificate.serialNumber.toLowerCase()} revoked`;
    }
    const names = commonNames(certificate.toLegacyObject());
    if (allowedCommonNames.length > 0 && !allowedCommonNames.some((cn) => names.includes(cn))) {
      return `common name ${names.join(", ") || "(none)"} not allowed`;
    }
    if (allowedHostNames.length > 0 && !allowedHostNames.some((h) => isValidFor(certificate, h))) {
      return `none of the allowed host names in the certificate`;
    }
    return undefined;
  }

  /** Closes an accepted connection once its peer's certificate is revoked. */
  closeWhenRevoked(socket: TLSSocket): void {
    const certificate = this.#settings.crlFile === "" ? undefined : certificateOf(socket);
    if (certificate === undefined || socket.destroyed) {
      return;
    }
    this.#connections.set(socket, serialsOf(certificate));
    this.#revocationTimer ??= setInterval(() => this.#refresh(), revocationCheckMs).unref();
    socket.once("close", () => {
      this.#connections.delete(socket);
      if (this.#connections.size === 0) {
        clearInterval(this.#revocationTimer);
        this.#revocationTimer = undefined;
      }
    });
  }

  #closeRevoked(): void {
    for (const [socket, serials] of this.#connections) {
      if (this.#isRevoked(serials)) {
        const fields = { role: this.#settings.role, "remote-addr": socket.remoteAddress };
        this.#logger.warn(fields, "closed a connection whose certificate is revoked");
        socket.destroy();
      }
    }
  }

  #serverRefusal(name: string, certificate: PeerCertificate): Error | undefined {
    const { allowedCommonNames, allowedHostNames } = this.#settings;
    const mismatch = checkServerIdentity(name, certificate);
    if (mismatch !== undefined) {
      return mismatch;
    }
    if (this.#material.revoked.has(serialText(certificate.serialNumber))) {
      return new Error(`certificate serial ${certificate.serialNumber.toLowerCase()} revoked`);
    }
    const names = commonNames(certificate);
    const isNamed =
      allowedCommonNames.length === 0 || allowedCommonNames.some((cn) => names.includes(cn));
    const isHost =
      allowedHostNames.length === 0 ||
      allowedHostNames.some((host) => checkServerIdentity(host, certificate) === undefined);
    return isNamed && isHost ? undefined : new Error("the server's certificate is not allowed");
  }

  #isRevoked(serials: readonly string[]): boolean {
    return serials.some((serial) => this.#material.revoked.has(serial));
  }

  #refresh(): void {
    const fingerprint = fingerprintOf(this.#settings);
    if (fingerprint === this.#fingerprint) {
      return;
    }
    const { role } = this.#settings;
    try {
      this.#material = loadMaterial(this.#settings);
      this.#serverOptions = this.#optionsOf(this.#material);
      this.#fingerprint = fingerprint;
      this.#failedFingerprint = undefined;
      this.#logger.info(
        { role, "not-after": this.#material.notAfter },
        "reloaded TLS certificates",
      );
      this.#warn();
      this.#closeRevoked();
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      if (fingerprint !== this.#failedFingerprint) {
        this.#failedFingerprint = fingerprint;
        this.#logger.warn({ role, reason }, "new TLS files cannot be used; keeping the old ones");
      }
    }
  }

  #optionsOf({ server }: TlsMaterial): TlsOptions {
    // Who is refused is decided by `refusal`, which can say why; Node would only hang up.
    return { ...server, requestCert: this.requiresCertificate, rejectUnauthorized: false };
  }

  #warn(): void {
    const { notAfter, exposedKeys } = this.#material;
    for (const path of exposedKeys) {
      this.#logger.warn({ path }, "private key can be read by others on this machine (chmod 600)");
    }
    if (notAfter.getTime() <= Date.now()) {
      const { role } = this.#settings;
      this.#logger.warn({ role, "not-after": notAfter }, "TLS certificate has expired");
    }
  }
}

/** Changes whenever one of the files does. */
function fingerprintOf(settings: TlsSettings): string {
  return filesOf(settings)
    .map((path) => {
      try {
        const stat = statSync(path, { bigint: true });
        return `${stat.mtimeNs}/${stat.size}/${stat.ino}`;
      } catch (error) {
        // Loading it will say what is wrong, and keep the certificates that are in use.
        return (error as NodeJS.ErrnoException).code ?? "unreadable";
      }
    })
    .join(" ");
}

const certificates = new WeakMap<TLSSocket, X509Certificate | undefined>();

/** Node.js gives the issuers only the first time that it is asked. */
function certificateOf(socket: TLSSocket): X509Certificate | undefined {
  return certificates.getOrInsertComputed(socket, () => socket.getPeerX509Certificate());
}

/** Of a certificate and its issuers. */
function serialsOf(leaf: X509Certificate): string[] {
  const chain = [leaf];
  for (let next = leaf.issuerCertificate; next !== undefined; next = next.issuerCertificate) {
    if (chain.some((each) => each.fingerprint256 === next?.fingerprint256)) {
      break;
    }
    chain.push(next);
  }
  return chain.map((each) => serialText(each.serialNumber));
}

function commonNames(certificate: PeerCertificate): string[] {
  const name = (certificate.subject as Partial<PeerCertificate["subject"]> | undefined)?.CN;
  return name === undefined ? [] : [name].flat();
}

/** By its alternative names only, as in Go. */
function isValidFor(certificate: X509Certificate, host: string): boolean {
  const found =
    isIP(host) === 0
      ? certificate.checkHost(host, { subject: "never" })
      : certificate.checkIP(host);
  return found !== undefined;
}
