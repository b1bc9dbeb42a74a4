// Recognises file types by their magic bytes, so that a file given to the wrong command is not
// reported as corrupt.

import { bytesToHex } from "../bytes.ts";

export const fileHeadBytes = 20;

export type FileKind = "backup" | "compressed" | "rdb" | "text";

const compressed = "it is compressed: unpack it with";

/** Patterns are of hex digits. */
const signatures: readonly (readonly [RegExp, FileKind, advice: string])[] = [
  [/^1f8b/, "compressed", `${compressed} gunzip`],
  [/^504b0304/, "compressed", `${compressed} unzip`],
  [/^28b52ffd/, "compressed", `${compressed} unzstd`],
  [/^fd377a585a00/, "compressed", `${compressed} unxz`],
  // "VCS", its version, and the codec.
  [/^5643530101/, "compressed", `${compressed} tail -c +8 | unlz4`],
  [/^5643530102/, "compressed", `${compressed} tail -c +8 | unzstd`],
  // "REDIS" or "VALKEY".
  [/^(?:5245444953|56414c4b4559)/, "rdb", "it is an RDB file: use quoratectl import --redis"],
  // bbolt's magic number, behind the header of page 0.
  [/^0{16}.{16}edda0ced/, "backup", "it is a backup: use quoratectl snapshot restore"],
];

/** Undefined unless the file is of a known kind, and not of the expected one. */
export function adviceForFile(head: Uint8Array, expected: FileKind): string | undefined {
  const digits = bytesToHex(head);
  return signatures.find(([pattern, kind]) => kind !== expected && pattern.test(digits))?.[2];
}
