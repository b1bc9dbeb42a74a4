// Reads the files of TLS and checks that they fit together. Each failure is a ConfigError that
// names the flag, the file and the reason. It stops a start; later on it is logged.

import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import { ConfigError, type PemKind, pemFault, TextFault, toUtf8 } from "../base/index.ts";
import { pemBlocks, toPem } from "./der.ts";
import { readRevocationLists, type RevokedSerials } from "./revocation.ts";
import { type TlsSettings, tlsFlag } from "./settings.ts";

export interface TlsMaterial {
  /** Certificate, key and authorities for accepting. */
  readonly server: SecureContextOptions;
  /** The same for connecting, and ready made. */
  readonly client: SecureContextOptions;
  readonly clientContext: SecureContext;
  readonly revoked: RevokedSerials;
  /** The end of the certificates' validity, or of that of their issuers; the earliest. */
  readonly notAfter: Date;
  /** Private keys that others on this machine may read. */
  readonly exposedKeys: readonly string[];
}

interface Pair {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly leaf: X509Certificate;
}

/** Paths that a change of would matter. */
export function filesOf(settings: TlsSettings): string[] {
  const { certFile, keyFile, clientCertFile, clientKeyFile, trustedCaFile, crlFile } = settings;
  return [certFile, keyFile, clientCertFile, clientKeyFile, trustedCaFile, crlFile].filter(
    (path) => path !== "",
  );
}

/** Reads everything. Throws ConfigError. */
export function loadMaterial(settings: TlsSettings): TlsMaterial {
  const { role, shape, trustedCaFile, crlFile } = settings;
  const pair = readPair(settings, "cert-file", settings.certFile, "key-file", settings.keyFile);
  const { clientCertFile, clientKeyFile } = settings;
  const own =
    clientCertFile === "" && clientKeyFile === ""
      ? pair
      : readPair(settings, "client-cert-file", clientCertFile, "client-key-file", clientKeyFile);
  const authorities = trustedCaFile === "" ? undefined : readAuthorities(settings);
  const common: SecureContextOptions = {
    minVersion: shape.minVersion,
    maxVersion: shape.maxVersion,
    ...(shape.ciphers === undefined ? {} : { ciphers: shape.ciphers }),
    ...(authorities === undefined ? {} : { ca: authorities }),
  };
  const server = { ...common, cert: pair.cert, key: pair.key, honorCipherOrder: true };
  const client = { ...common, cert: own.cert, key: own.key };
  const keys = [...new Set([settings.keyFile, clientKeyFile])].filter((path) => path !== "");
  try {
    // Made once for its errors: a listener makes its own from the options.
    createSecureContext(server);
    return {
      server,
      client,
      clientContext: createSecureContext(client),
      revoked: crlFile === "" ? new Set() : readRevoked(settings),
      notAfter: new Date(Math.min(endOfPair(pair, authorities), endOfPair(own, authorities))),
      exposedKeys: keys.filter((path) => (statSync(path).mode & 0o077) !== 0),
    };
  } catch (error) {
    if (error instanceof ConfigError) {
      throw error;
    }
    const flag = tlsFlag(role, "cert-file");
    throw new ConfigError(`${flag}: ${settings.certFile} cannot be used: ${reasonOf(error)}`);
  }
}

/** The end of a certificate's validity, milliseconds since the Unix epoch. */
export function endOf(certificate: X509Certificate): number {
  return Date.parse(certificate.validTo);
}

function endOfPair({ cert, leaf }: Pair, authorities: readonly string[] = []): number {
  const chain = pemBlocks(cert.toString("latin1"), "CERTIFICATE").slice(1);
  return endOfChain(
    leaf,
    [...chain, ...authorities].map((each) => new X509Certificate(each)),
  );
}

/** An authority that was renewed may be there twice: the later one counts. */
function endOfChain(certificate: X509Certificate, others: readonly X509Certificate[]): number {
  const issuers = others.filter((each) => certificate.checkIssued(each));
  const rest = others.filter((each) => !issuers.includes(each));
  const ends = issuers.map((issuer) => endOfChain(issuer, rest));
  return Math.min(endOf(certificate), ends.length === 0 ? Infinity : Math.max(...ends));
}

function readPair(
  { role }: TlsSettings,
  certName: string,
  certFile: string,
  keyName: string,
  keyFile: string,
): Pair {
  const [certFlag, keyFlag] = [tlsFlag(role, certName), tlsFlag(role, keyName)];
  if (certFile === "" || keyFile === "") {
    throw new ConfigError(
      `${certFlag} and ${keyFlag} must both be present (set to "${certFile}" and "${keyFile}")`,
    );
  }
  const cert = readFile(certFlag, certFile);
  const key = readFile(keyFlag, keyFile);
  const leaf = parsePem(certFlag, certFile, cert, "certificate", () => {
    const [first] = pemBlocks(cert.toString("latin1"), "CERTIFICATE");
    return new X509Certificate(first ?? Buffer.alloc(0));
  });
  const privateKey = parsePem(keyFlag, keyFile, key, "private key", () => createPrivateKey(key));
  if (!leaf.checkPrivateKey(privateKey)) {
    throw new ConfigError(
      `${keyFlag}: the key in ${keyFile} does not belong to the certificate in ${certFile}`,
    );
  }
  return { cert, key, leaf };
}

function readAuthorities({ role, trustedCaFile }: TlsSettings): string[] {
  const flag = tlsFlag(role, "trusted-ca-file");
  const file = readFile(flag, trustedCaFile);
  const blocks = pemBlocks(file.toString("latin1"), "CERTIFICATE");
  return parsePem(flag, trustedCaFile, file, "certificate", () => {
    if (blocks.length === 0) {
      throw new RangeError("no certificate");
    }
    return blocks.map((block) => {
      new X509Certificate(block);
      return toPem(block, "CERTIFICATE");
    });
  });
}

function readRevoked({ role, crlFile }: TlsSettings): RevokedSerials {
  const flag = tlsFlag(role, "client-crl-file");
  const bytes = readFile(flag, crlFile);
  try {
    return readRevocationLists(bytes);
  } catch {
    throw new ConfigError(`${flag}: ${crlFile} holds no certificate revocation list`);
  }
}

/** What `read` makes of a PEM file, or the reason why it cannot. */
function parsePem<T>(flag: string, path: string, file: Buffer, kind: PemKind, read: () => T): T {
  try {
    return read();
  } catch {
    // OpenSSL's own message explains nothing, and might quote the file.
    throw new ConfigError(`${flag}: cannot use ${path}: ${pemFault(file, kind)}`);
  }
}

const readReasons: Readonly<Record<string, string>> = {
  ENOENT: "no such file",
  EACCES: "permission denied",
  EISDIR: "it is a directory",
};

function readFile(flag: string, path: string): Buffer {
  try {
    return Buffer.from(toUtf8(readFileSync(path)));
  } catch (error) {
    if (error instanceof TextFault) {
      throw new ConfigError(`${flag}: cannot use ${path}: ${error.message}`);
    }
    const { code = "" } = error as NodeJS.ErrnoException;
    throw new ConfigError(`${flag}: cannot read ${path}: ${readReasons[code] ?? reasonOf(error)}`);
  }
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
