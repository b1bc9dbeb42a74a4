// Makes the certificates of --auto-tls and --peer-auto-tls. As in etcd they are kept in the data
// directory and used until they expire. They encrypt connections but do not identify the server.

import { createPrivateKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import { ConfigError, type Logger } from "../base/index.ts";
import { endOf } from "./material.ts";
import type { TlsSettings } from "./settings.ts";
import { makeCertificate } from "./x509.ts";

/** Years have four digits in a certificate. */
const notAfterMsMax = Date.UTC(9999, 11, 31);
const yearMs = 365 * 24 * 3_600_000;

export interface SelfSignedOptions {
  readonly dataDir: string;
  /** Host names and addresses that this server is reached at. */
  readonly hosts: readonly string[];
  readonly validityYears: number;
}

/** `settings` with the files of a self-signed certificate, made if need be. Throws ConfigError. */
export async function withSelfSigned(
  settings: TlsSettings,
  { dataDir, hosts, validityYears }: SelfSignedOptions,
  logger: Logger,
): Promise<TlsSettings> {
  const directory = join(dataDir, "fixtures", settings.role);
  const certFile = join(directory, "cert.pem");
  const keyFile = join(directory, "key.pem");
  if (!isUsable(certFile, keyFile, hosts)) {
    const notAfter = new Date(Math.min(Date.now() + validityYears * yearMs, notAfterMsMax));
    logger.warn({ path: certFile, "not-after": notAfter }, "automatically generate certificates");
    try {
      mkdirSync(directory, { recursive: true, mode: 0o700 });
      await writePair(certFile, keyFile, hosts, notAfter);
    } catch (error) {
      throw new ConfigError(`cannot keep a certificate of our own: ${(error as Error).message}`);
    }
  }
  return { ...settings, certFile, keyFile, clientCertFile: "", clientKeyFile: "" };
}

function isUsable(certFile: string, keyFile: string, hosts: readonly string[]): boolean {
  try {
    const key = createPrivateKey(readFileSync(keyFile));
    const certificate = new X509Certificate(readFileSync(certFile));
    const named = hosts.every((host) =>
      isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host),
    );
    return named && certificate.checkPrivateKey(key) && endOf(certificate) > Date.now();
  } catch {
    // Missing or corrupt: a new pair replaces it.
    return false;
  }
}

async function writePair(
  certFile: string,
  keyFile: string,
  hosts: readonly string[],
  end: Date,
): Promise<void> {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const subject = { organization: "etcd" };
  const certificate = await makeCertificate({
    subject,
    issuer: subject,
    publicKey,
    signingKey: privateKey,
    notBefore: new Date(),
    notAfter: end,
    isAuthority: false,
    hosts,
    usages: ["server", "client"],
  });
  replaceFile(keyFile, privateKey.export({ type: "sec1", format: "pem" }).toString(), 0o600);
  replaceFile(certFile, certificate, 0o644);
}

/** Replaces a file atomically. */
export function replaceFile(path: string, text: string, mode: number): void {
  writeFileSync(`${path}.tmp`, text, { mode });
  renameSync(`${path}.tmp`, path);
}
