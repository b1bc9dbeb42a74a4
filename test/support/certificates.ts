// Certificates for tests: authorities, and pairs of files that they signed. They are built from the
// ASN.1 structures, since the generator of @peculiar/x509 is asynchronous.

import {
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  sign,
  X509Certificate,
} from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { isIP } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import * as asn from "@peculiar/asn1-x509";

const dayMs = 24 * 3_600_000;
const ecdsaWithSha256 = new asn.AlgorithmIdentifier({ algorithm: "1.2.840.10045.4.3.2" });

export interface LeafOptions {
  readonly commonName?: string;
  readonly hosts?: readonly string[];
  readonly usages?: readonly ("server" | "client")[];
  /** Days from now; negative for one that has ended. */
  readonly days?: number;
  readonly serial?: number;
}

export interface Leaf {
  readonly certFile: string;
  readonly keyFile: string;
  readonly cert: string;
  readonly key: string;
}

/** A directory of certificates; `using` removes it. */
export class CertificateFolder {
  readonly path = mkdtempSync(join(tmpdir(), "quorate-tls-"));

  file(name: string, contents: string | Uint8Array, mode = 0o600): string {
    const path = join(this.path, name);
    writeFileSync(path, contents, { mode });
    return path;
  }

  authority(name: string): Authority {
    return new Authority(this, name);
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true, force: true });
  }
}

export class Authority {
  readonly caFile: string;
  readonly cert: string;
  readonly #folder: CertificateFolder;
  readonly #subject: asn.Name;
  readonly #key: KeyObject;

  constructor(folder: CertificateFolder, name: string) {
    this.#folder = folder;
    this.#subject = nameOf(name);
    this.#key = generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
    this.cert = this.#issue(
      this.#subject,
      this.#key,
      [Date.now() - dayMs, Date.now() + dayMs],
      [
        extension(asn.id_ce_basicConstraints, new asn.BasicConstraints({ cA: true }), true),
        extension(asn.id_ce_keyUsage, new asn.KeyUsage(asn.KeyUsageFlags.keyCertSign), true),
      ],
    );
    this.caFile = folder.file(`${name}.crt`, this.cert);
  }

  /** Makes `name`.crt and `name`.key, or replaces them. For 127.0.0.1 and both uses unless told. */
  leaf(name: string, options: LeafOptions = {}): Leaf {
    const { hosts = ["127.0.0.1", "localhost"], usages = ["server", "client"] } = options;
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const endMs = Date.now() + (options.days ?? 1) * dayMs;
    const purposes = usages.map((usage) =>
      usage === "server" ? asn.id_kp_serverAuth : asn.id_kp_clientAuth,
    );
    const names = hosts.map(
      (host) => new asn.GeneralName(isIP(host) === 0 ? { dNSName: host } : { iPAddress: host }),
    );
    const alternatives = extension(asn.id_ce_subjectAltName, new asn.SubjectAlternativeName(names));
    const cert = this.#issue(
      nameOf(options.commonName ?? name),
      privateKey,
      [Math.min(Date.now(), endMs) - dayMs / 2, endMs],
      [
        extension(asn.id_ce_extKeyUsage, new asn.ExtendedKeyUsage(purposes)),
        ...(names.length === 0 ? [] : [alternatives]),
      ],
      options.serial,
    );
    const key = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
    return {
      cert,
      key,
      certFile: this.#folder.file(`${name}.crt`, cert),
      keyFile: this.#folder.file(`${name}.key`, key),
    };
  }

  /** A revocation list of these serial numbers, in DER. */
  revocationList(serials: readonly number[]): Buffer {
    const revoked = serials.map(
      (serial) =>
        new asn.RevokedCertificate({
          userCertificate: integerOf(serial),
          revocationDate: new asn.Time(new Date()),
        }),
    );
    const tbsCertList = new asn.TBSCertList({
      version: asn.Version.v2,
      signature: ecdsaWithSha256,
      issuer: this.#subject,
      thisUpdate: new asn.Time(new Date()),
      nextUpdate: new asn.Time(new Date(Date.now() + dayMs)),
      ...(revoked.length === 0 ? {} : { revokedCertificates: revoked }),
    });
    const signature = this.#sign(tbsCertList);
    return derOf(
      new asn.CertificateList({ tbsCertList, signatureAlgorithm: ecdsaWithSha256, signature }),
    );
  }

  #issue(
    subject: asn.Name,
    key: KeyObject,
    [startMs, endMs]: readonly [number, number],
    extensions: asn.Extension[],
    serial = randomBytes(6).readUIntBE(0, 6),
  ): string {
    const spki = createPublicKey(key).export({ type: "spki", format: "der" });
    const tbsCertificate = new asn.TBSCertificate({
      version: asn.Version.v3,
      serialNumber: integerOf(serial),
      signature: ecdsaWithSha256,
      issuer: this.#subject,
      subject,
      validity: new asn.Validity({ notBefore: new Date(startMs), notAfter: new Date(endMs) }),
      subjectPublicKeyInfo: AsnConvert.parse(spki, asn.SubjectPublicKeyInfo),
      extensions: new asn.Extensions(extensions),
    });
    const signatureValue = this.#sign(tbsCertificate);
    const signed = { tbsCertificate, signatureAlgorithm: ecdsaWithSha256, signatureValue };
    return new X509Certificate(derOf(new asn.Certificate(signed))).toString();
  }

  #sign(structure: object): ArrayBuffer {
    return Uint8Array.from(sign("sha256", derOf(structure), this.#key)).buffer;
  }
}

export function revocationListPem(der: Uint8Array): string {
  return `-----BEGIN X509 CRL-----\n${Buffer.from(der).toString("base64")}\n-----END X509 CRL-----\n`;
}

function derOf(structure: object): Buffer {
  return Buffer.from(AsnConvert.serialize(structure));
}

function nameOf(utf8String: string): asn.Name {
  const value = new asn.AttributeValue({ utf8String });
  const commonName = new asn.AttributeTypeAndValue({ type: "2.5.4.3", value });
  return new asn.Name([new asn.RelativeDistinguishedName([commonName])]);
}

function extension(extnID: string, value: object, critical = false): asn.Extension {
  return new asn.Extension({ extnID, critical, extnValue: new OctetString(derOf(value)) });
}

/** In the fewest bytes that leave the sign bit clear. */
function integerOf(value: number): ArrayBuffer {
  const bytes = (value.toString(2).length >> 3) + 1;
  return Uint8Array.from(Buffer.from(value.toString(16).padStart(2 * bytes, "0"), "hex")).buffer;
}
