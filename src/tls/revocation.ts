// Reads the revoked serial numbers from certificate revocation lists (RFC 5280, section 5). As in
// etcd, the signature and the dates of a list are not checked: the file is the operator's own.
//
// A changed list is reloaded synchronously, at a handshake. For 10,000 entries @peculiar/x509 takes
// 640 ms of CPU time and this reader 24 ms, so with the library a large list would block the
// heartbeats for longer than an election timeout.

import { decodeTextFile } from "../base/text/text-file.ts";
import { pemBlocks } from "./pem.ts";

/** Serial numbers, in lower-case hexadecimal without leading zeros. */
export type RevokedSerials = ReadonlySet<string>;

const derTag = {
  integer: 0x02,
  bitString: 0x03,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
} as const;

interface DerValue {
  readonly tag: number;
  readonly body: Buffer;
}

/** The serials in one DER list, or in any number of PEM lists. Throws RangeError or TextError. */
export function readRevocationLists(file: Buffer): RevokedSerials {
  const lists = file[0] === derTag.sequence ? [file] : pemBlocks(decodeTextFile(file), "X509 CRL");
  if (lists.length === 0) {
    throw new RangeError("no revocation list in it");
  }
  return new Set(lists.flatMap(revokedIn));
}

/** CertificateList ::= {{version?, algorithm, issuer, thisUpdate, nextUpdate?, revoked?} ...} */
function revokedIn(list: Buffer): string[] {
  const [outer] = readDer(list);
  const [toBeSigned, , signature] = readDer(outer?.body ?? Buffer.alloc(0));
  const isSigned = toBeSigned?.tag === derTag.sequence && signature?.tag === derTag.bitString;
  const fields = isSigned ? readDer(toBeSigned.body) : [];
  const lastTime = fields.findLastIndex(
    ({ tag }) => tag === derTag.utcTime || tag === derTag.generalizedTime,
  );
  if (lastTime < 0) {
    throw new RangeError("not a revocation list");
  }
  const entries = fields[lastTime + 1];
  return (entries?.tag === derTag.sequence ? readDer(entries.body) : []).map((entry) => {
    const [serial] = readDer(entry.body);
    if (serial?.tag !== derTag.integer) {
      throw new RangeError("an entry without a serial number");
    }
    return serialText(serial.body.toString("hex"));
  });
}

/** The consecutive values in `bytes` (ITU-T X.690). Throws RangeError. */
function readDer(bytes: Buffer): DerValue[] {
  const values: DerValue[] = [];
  for (let at = 0; at < bytes.length;) {
    const first = bytes.readUInt8(at + 1);
    const start = at + 2 + (first < 0x80 ? 0 : first & 0x7f);
    const end = start + (first < 0x80 ? first : bytes.readUIntBE(at + 2, first & 0x7f));
    if (end > bytes.length) {
      throw new RangeError("a value is truncated");
    }
    values.push({ tag: bytes.readUInt8(at), body: bytes.subarray(start, end) });
    at = end;
  }
  return values;
}

/** Normalises a serial number in hexadecimal. */
export function serialText(hex: string): string {
  return hex.toLowerCase().replace(/^0+/, "");
}
