// Explains why a file that should be PEM (RFC 7468) is not, and what to do.

import { decodeTextFile, TextFault } from "./text-file.ts";

export type PemKind = "certificate" | "private key" | "public key";

const labels: Readonly<Record<PemKind, RegExp>> = {
  certificate: /^CERTIFICATE$/,
  "private key": /^(?:EC |RSA |DSA )?PRIVATE KEY$/,
  "public key": /^(?:(?:RSA )?PUBLIC KEY|CERTIFICATE|(?:EC |RSA |DSA )?PRIVATE KEY)$/,
};

/** Labels that a message may repeat: others could be a part of a secret. */
const shownLabels =
  /^(?:CERTIFICATE(?: REQUEST)?|TRUSTED CERTIFICATE|X509 CRL|(?:EC |RSA )?P(?:RIVATE|UBLIC) KEY)$/;

const derCommands: Readonly<Record<PemKind, string>> = {
  certificate: "openssl x509 -inform DER",
  "private key": "openssl pkey -inform DER",
  "public key": "openssl pkey -pubin -inform DER",
};

/** What is wrong with the text of a file that holds no usable `kind`. */
export function pemFault(file: Uint8Array, kind: PemKind): string {
  if (file.length === 0) {
    return "it is empty";
  }
  // ASN.1 data is a sequence, and a PKCS #12 archive one that begins with the version 3.
  if (file[0] === 0x30) {
    return isArchive(file)
      ? "it is a PKCS #12 archive, not PEM; convert it with openssl pkcs12 -nodes -in FILE"
      : `it is DER, not PEM; convert it with ${derCommands[kind]} -in FILE`;
  }
  let text: string;
  try {
    text = decodeTextFile(file);
  } catch (error) {
    if (error instanceof TextFault) {
      return error.message;
    }
    throw error;
  }
  const found = [...text.matchAll(/-----BEGIN ([A-Z0-9 ]+)-----/g)].map(([, label = ""]) => label);
  const wanted = found.find((label) => labels[kind].test(label));
  if (found.length === 0) {
    return `it is not PEM: there is no line -----BEGIN ${kind.toUpperCase()}-----`;
  }
  if (kind === "private key" && /ENCRYPTED/.test(text)) {
    return "its private key has a password; take that away with openssl pkey -in FILE";
  }
  if (wanted === undefined) {
    const others = [...new Set(found)].filter((label) => shownLabels.test(label)).join(", ");
    return `it holds no ${kind}${others === "" ? "" : `, but ${others}`}`;
  }
  return text.includes(`-----END ${wanted}-----`)
    ? `its ${kind} is damaged`
    : `it is cut off: there is no line -----END ${wanted}-----`;
}

function isArchive(file: Uint8Array): boolean {
  const lengthBytes = (file[1] ?? 0) >= 0x80 ? (file[1] ?? 0) & 0x7f : 0;
  const [tag, length, version] = file.subarray(2 + lengthBytes);
  return tag === 0x02 && length === 1 && version === 3;
}
