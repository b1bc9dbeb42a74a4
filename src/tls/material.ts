// Reads the files of TLS and checks that they fit together. Each failure is a ConfigError that
// names the flag, the file and the reason. It stops a start; later on it is logged.

import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import { ConfigError } from "../base/index.ts";
import { decodeTextFile, TextError } from "../base/text/text-file.ts";
import { pemBlocks } from "./pem.ts";
import { readRevocationLists, type RevokedSerials } from "./revocation.ts";
import { type TlsSettings, tlsFlag } from "./settings.ts";

export interface TlsMaterial {
  /** Certificate, key and authorities for incoming connections. */
  readonly server: SecureContextOptions;
  /** The same for outgoing connections, as options and as a context. */
  readonly client: SecureContextOptions;
  readonly clientContext: SecureContext;
  readonly revoked: RevokedSerials;
  /** The earliest expiry of the certificates and their issuers. */
  readonly notAfter: Date;
  /** Private keys that others on this machine may read. */
  readonly exposedKeys: readonly string[];
}

type Certificates = readonly [X509Certificate, ...X509Certificate[]];

interface Pair {
  readonly cert: string;
  readonly key: string;
  /** The leaf first. */
  readonly chain: Certificates;
}

/** The files that are watched for changes. */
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
    ...(authorities === undefined ? {} : { ca: authorities.map((each) => each.toString()) }),
  };
  const server = { ...common, cert: pair.cert, key: pair.key, honorCipherOrder: true };
  const client = { ...common, cert: own.cert, key: own.key };
  const keys = [...new Set([settings.keyFile, clientKeyFile])].filter((path) => path !== "");
  try {
    // Created only to validate the options: a listener creates its own.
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

function endOfPair({ chain }: Pair, authorities: readonly X509Certificate[] = []): number {
  const [leaf, ...issuers] = chain;
  return endOfChain(leaf, [...issuers, ...authorities]);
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
  const [cert, chain] = readPem(certFlag, certFile, "certificate", parseCertificates);
  const [key, privateKey] = readPem(keyFlag, keyFile, "unencrypted private key", createPrivateKey);
  if (!chain[0].checkPrivateKey(privateKey)) {
    throw new ConfigError(
      `${keyFlag}: the key in ${keyFile} does not belong to the certificate in ${certFile}`,
    );
  }
  return { cert, key, chain };
}

function readAuthorities({ role, trustedCaFile }: TlsSettings): Certificates {
  const flag = tlsFlag(role, "trusted-ca-file");
  return readPem(flag, trustedCaFile, "certificate", parseCertificates)[1];
}

/** Throws unless there is at least one. */
function parseCertificates(text: string): Certificates {
  const [first = "", ...others] = pemBlocks(text, "CERTIFICATE");
  return [new X509Certificate(first), ...others.map((block) => new X509Certificate(block))];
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

/** The text of a PEM file, and what `parse` makes of it. */
function readPem<T>(
  flag: string,
  path: string,
  kind: string,
  parse: (text: string) => T,
): readonly [string, T] {
  const file = readFile(flag, path);
  try {
    const text = decodeTextFile(file);
    return [text, parse(text)];
  } catch (error) {
    // OpenSSL's own message explains nothing, and might quote the file.
    const cause =
      error instanceof TextError ? error.message : `it holds no valid ${kind} in PEM format`;
    throw new ConfigError(`${flag}: cannot use ${path}: ${cause}`);
  }
}

const readReasons: Readonly<Record<string, string>> = {
  ENOENT: "no such file",
  EACCES: "permission denied",
  EISDIR: "it is a directory",
};

function readFile(flag: string, path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    throw new ConfigError(`${flag}: cannot read ${path}: ${readReasons[code] ?? reasonOf(error)}`);
  }
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
