// A small certificate authority in a directory, for `quoratectl certs`:
//
//   members-ca.crt   signs the members' certificates; clients and members trust it
//   clients-ca.crt   signs the clients' certificates; client ports trust it
//   member-NAME.crt  of a member, for its client port and its peer port
//   client-USER.crt  of a client; its common name is the user that it logs in as
//   *.key            the private key of each, readable by its owner alone
//
// There are two authorities so that a client's certificate is never good for the peer port.
// A key is made once and never replaced. Only certificates are written anew, and renewing
// does without the keys of members and clients, which may have been moved to their machines.

import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  X509Certificate,
} from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import { ConfigError, quoted } from "../base/index.ts";
import { decodeTextFile, TextError } from "../base/text/text-file.ts";
import { endOf } from "./material.ts";
import { replaceFile } from "./self-signed.ts";
import { type CertificateSpec, keyIdentifier, makeCertificate, type SubjectName } from "./x509.ts";

const dayMs = 24 * 3_600_000;
/** Certificates begin in the past, for machines whose clocks are behind. */
const clockSkewMs = 3_600_000;
const authorityDays = 3_650;
/** Every member can be reached from its own machine. */
const localHosts = ["localhost", "127.0.0.1", "::1"];
/** RFC 5280, ub-common-name. */
const commonNameLengthMax = 64;

const authorityNames = ["members-ca", "clients-ca"] as const;
type AuthorityName = (typeof authorityNames)[number];

/** A certificate in the directory. */
export interface CertificateFile {
  readonly path: string;
  /** The member, the user or the authority that it is for. */
  readonly subject: string;
  /** Host names and addresses; none for clients and authorities. */
  readonly hosts: readonly string[];
  readonly notAfter: Date;
}

/** Methods throw ConfigError, and errors of the file system. */
export class CertificateDirectory {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  /** Makes both authorities. */
  async createAuthorities(): Promise<CertificateFile[]> {
    const existing = authorityNames
      .flatMap((name) => [this.#pathOf(name, "key"), this.#pathOf(name, "crt")])
      .find((path) => existsSync(path));
    if (existing !== undefined) {
      throw new ConfigError(`${existing} exists; choose another directory for a new authority`);
    }
    mkdirSync(this.#path, { recursive: true, mode: 0o700 });
    return Array.fromAsync(authorityNames, (name) => this.#issueAuthority(name, this.#keyOf(name)));
  }

  /** A certificate for both ports of the member `name`, which is reached at `hosts`. */
  async issueMember(
    name: string,
    hosts: readonly string[],
    days: number,
  ): Promise<CertificateFile> {
    hosts.forEach(checkHost);
    const all = [...new Set([...hosts.map(shortHost), ...localHosts])];
    return this.#issue(`member-${fileNameOf(name)}`, name, all, days);
  }

  /** A certificate that logs in as `user`. */
  async issueClient(user: string, days: number): Promise<CertificateFile> {
    return this.#issue(`client-${fileNameOf(user)}`, user, [], days);
  }

  /**
   * New certificates of members and clients, for the same keys, names and addresses. An authority
   * that would end before them gets a new certificate first; those that it signed stay valid.
   */
  async renew(days: number): Promise<CertificateFile[]> {
    const endMs = Date.now() + days * dayMs;
    const renewed = await Array.fromAsync(
      authorityNames.filter((name) => this.#read(name).notAfter.getTime() < endMs),
      (name) => this.#issueAuthority(name, this.#readKey(name)),
    );
    for (const name of this.#issuedNames()) {
      const { path, subject, hosts } = this.#read(name);
      const { publicKey } = readOrRefuse(path, (file) => new X509Certificate(file));
      renewed.push(await this.#issue(name, subject, hosts, days, publicKey));
    }
    return renewed;
  }

  /** All certificates, authorities first. */
  list(): CertificateFile[] {
    const authorities = authorityNames.map((name) => this.#read(name));
    return [...authorities, ...this.#issuedNames().map((name) => this.#read(name))];
  }

  #issuedNames(): string[] {
    return readdirSync(this.#path)
      .filter((file) => /^(?:member|client)-.*\.crt$/.test(file))
      .map((file) => file.slice(0, -".crt".length))
      .sort();
  }

  #issueAuthority(name: AuthorityName, signingKey: KeyObject): Promise<CertificateFile> {
    const publicKey = createPublicKey(signingKey);
    // The key's identifier in the name distinguishes the authorities of several clusters.
    const subject = authoritySubject(`${name} ${keyIdentifier(publicKey).slice(0, 8)}`);
    return this.#write(name, {
      subject,
      issuer: subject,
      publicKey,
      signingKey,
      ...validityOf(authorityDays, Number.POSITIVE_INFINITY),
      isAuthority: true,
      hosts: [],
      usages: [],
    });
  }

  /** Without `publicKey`, uses the key in the directory or generates one. */
  #issue(
    name: string,
    commonName: string,
    hosts: readonly string[],
    days: number,
    publicKey?: KeyObject,
  ): Promise<CertificateFile> {
    const isMember = name.startsWith("member-");
    const authority: AuthorityName = isMember ? "members-ca" : "clients-ca";
    const issuer = this.#read(authority);
    const signingKey = this.#readKey(authority);
    return this.#write(name, {
      subject: { commonName },
      hosts,
      usages: isMember ? ["server", "client"] : ["client"],
      issuer: authoritySubject(issuer.subject),
      publicKey: publicKey ?? createPublicKey(this.#keyOf(name)),
      signingKey,
      ...validityOf(days, issuer.notAfter.getTime()),
      isAuthority: false,
    });
  }

  async #write(name: string, spec: CertificateSpec): Promise<CertificateFile> {
    replaceFile(this.#pathOf(name, "crt"), await makeCertificate(spec), 0o644);
    return this.#read(name);
  }

  #read(name: string): CertificateFile {
    const path = this.#pathOf(name, "crt");
    const certificate = readOrRefuse(path, (file) => new X509Certificate(file));
    const { CN: subject = "" } = certificate.toLegacyObject().subject as { readonly CN?: string };
    const hosts = (certificate.subjectAltName ?? "")
      .split(", ")
      .filter((host) => host !== "")
      .map((host) => shortHost(host.replace(/^(?:DNS|IP Address):/, "")));
    return { path, subject, hosts, notAfter: new Date(endOf(certificate)) };
  }

  #readKey(name: string): KeyObject {
    return readOrRefuse(this.#pathOf(name, "key"), createPrivateKey);
  }

  /** Reads the key, after generating it if it is missing. */
  #keyOf(name: string): KeyObject {
    const path = this.#pathOf(name, "key");
    if (!existsSync(path)) {
      const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
      const pem = privateKey.export({ type: "pkcs8", format: "pem" });
      // With "wx" it fails where a key has appeared in the meantime.
      writeFileSync(path, pem, { mode: 0o600, flag: "wx" });
    }
    return this.#readKey(name);
  }

  #pathOf(name: string, extension: "crt" | "key"): string {
    return join(this.#path, `${name}.${extension}`);
  }
}

function authoritySubject(commonName: string): SubjectName {
  return { organization: "quorate", commonName };
}

function validityOf(
  days: number,
  endMsMax: number,
): Pick<CertificateSpec, "notBefore" | "notAfter"> {
  const nowMs = Date.now();
  return {
    notBefore: new Date(nowMs - clockSkewMs),
    notAfter: new Date(Math.min(nowMs + days * dayMs, endMsMax)),
  };
}

function readOrRefuse<T>(path: string, parse: (pem: string) => T): T {
  if (!existsSync(path)) {
    const hint = path.endsWith("s-ca.crt") ? "; quoratectl certs ca makes the authorities" : "";
    throw new ConfigError(`${path} is missing${hint}`);
  }
  const file = readFileSync(path);
  try {
    return parse(decodeTextFile(file));
  } catch (error) {
    // OpenSSL's own message explains nothing, and might quote a key.
    throw new ConfigError(
      error instanceof TextError ? `${path}: ${error.message}` : `${path} is damaged`,
    );
  }
}

/** A name of a member or a user as a part of a file's name. */
function fileNameOf(name: string): string {
  if (name === "" || name.length > commonNameLengthMax) {
    throw new ConfigError(
      `the name ${quoted(name)} does not fit in a certificate (1 to ${commonNameLengthMax} characters)`,
    );
  }
  return encodeURIComponent(name);
}

/** Normalises an IPv6 address to its short form. */
function shortHost(host: string): string {
  return isIP(host) === 6 ? new URL(`http://[${host}]`).hostname.slice(1, -1) : host;
}

function checkHost(host: string): void {
  if (isIP(host) === 0 && !/^(?:\*\.)?[a-z0-9_](?:[a-z0-9_.-]*[a-z0-9_])?$/i.test(host)) {
    throw new ConfigError(`${quoted(host)} is no host name or IP address (give it without a port)`);
  }
}
