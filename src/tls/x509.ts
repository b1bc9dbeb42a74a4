// Issues X.509 certificates with ECDSA and SHA-256, which Node.js cannot. The library takes long to
// load and needs a global polyfill, so only a process that issues a certificate loads it.

import { createHash, createPublicKey, type KeyObject } from "node:crypto";
import { isIP } from "node:net";
import type { JsonNameParams } from "@peculiar/x509";

export interface CertificateSpec {
  readonly subject: SubjectName;
  /** The subject itself in a self-signed certificate. */
  readonly issuer: SubjectName;
  readonly publicKey: KeyObject;
  /** The issuer's private key, on an elliptic curve. */
  readonly signingKey: KeyObject;
  readonly notBefore: Date;
  readonly notAfter: Date;
  readonly isAuthority: boolean;
  /** Subject alternative names: host names and IP addresses. */
  readonly hosts: readonly string[];
  readonly usages: readonly ("server" | "client")[];
}

export interface SubjectName {
  readonly organization?: string | undefined;
  readonly commonName?: string | undefined;
}

/** The certificate in PEM, with a random serial number. */
export async function makeCertificate(spec: CertificateSpec): Promise<string> {
  await import("reflect-metadata");
  const x509 = await import("@peculiar/x509");
  const { isAuthority, hosts, usages, publicKey, signingKey } = spec;
  const { keyCertSign, cRLSign, digitalSignature, keyEncipherment } = x509.KeyUsageFlags;
  const keyUsage = isAuthority ? keyCertSign | cRLSign : digitalSignature | keyEncipherment;
  const purposes = usages.map((usage) => x509.ExtendedKeyUsage[`${usage}Auth`]);
  const names = hosts.map((value) => ({ type: isIP(value) === 0 ? "dns" : "ip", value }) as const);
  const algorithm = { name: "ECDSA", namedCurve: signingKey.export({ format: "jwk" }).crv ?? "" };
  const certificate = await x509.X509CertificateGenerator.create({
    subject: new x509.Name(nameOf(spec.subject)),
    issuer: new x509.Name(nameOf(spec.issuer)),
    notBefore: spec.notBefore,
    notAfter: spec.notAfter,
    publicKey: publicKey.export({ type: "spki", format: "der" }),
    signingKey: signingKey.toCryptoKey(algorithm, false, ["sign"]),
    extensions: [
      new x509.KeyUsagesExtension(keyUsage, true),
      new x509.BasicConstraintsExtension(isAuthority, undefined, true),
      new x509.SubjectKeyIdentifierExtension(keyIdentifier(publicKey)),
      new x509.AuthorityKeyIdentifierExtension(keyIdentifier(createPublicKey(signingKey))),
      ...(purposes.length === 0 ? [] : [new x509.ExtendedKeyUsageExtension(purposes)]),
      ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
    ],
  });
  return `${certificate.toString("pem")}\n`;
}

/** Always UTF8String: Go compares an issuer's name with that of an existing authority bytewise. */
function nameOf({ organization, commonName }: SubjectName): JsonNameParams {
  return Object.entries({ O: organization, CN: commonName }).flatMap(([type, utf8String]) =>
    utf8String === undefined ? [] : [{ [type]: [{ utf8String }] }],
  );
}

/** Must stay what existing authorities have, or what they sign would not chain to them. */
export function keyIdentifier(publicKey: KeyObject): string {
  const spki = publicKey.export({ type: "spki", format: "der" });
  return createHash("sha256").update(spki).digest("hex").slice(0, 40);
}
