// The SHA-256 at the end of a snapshot file. A database's length is a multiple of 512 bytes, so 32
// further bytes show that a hash is present (etcdctl's rule).

import { createHash } from "node:crypto";
import {
  adviceForFile,
  bytesToHex,
  DecodeError,
  equalBytes,
  fileHeadBytes,
} from "../../base/index.ts";
import type { ByteSource } from "./bytes.ts";

export const snapshotHashBytes = 32;
const alignmentBytes = 512;
const chunkBytes = 1024 * 1024;

/**
 * Size of the database in a snapshot file, its hash checked unless that is skipped. Throws
 * DecodeError for another kind of file, and when there is no hash or it does not match.
 */
export async function databaseSize(
  source: ByteSource,
  options: { readonly skipHashCheck: boolean },
): Promise<number> {
  const head = await source.read(0, Math.min(fileHeadBytes, source.sizeBytes));
  const advice = adviceForFile(head, "backup");
  if (advice !== undefined) {
    throw new DecodeError(`the file cannot be read as a snapshot; ${advice}`);
  }
  const hasHash = source.sizeBytes % alignmentBytes === snapshotHashBytes;
  const sizeBytes = hasHash ? source.sizeBytes - snapshotHashBytes : source.sizeBytes;
  if (options.skipHashCheck) {
    return sizeBytes;
  }
  if (!hasHash) {
    throw new DecodeError(
      "snapshot missing hash: the file is cut off, or a copy of a database, for which there is " +
        "--skip-hash-check",
    );
  }
  const hash = createHash("sha256");
  for (let at = 0; at < sizeBytes; at += chunkBytes) {
    hash.update(await source.read(at, Math.min(chunkBytes, sizeBytes - at)));
  }
  const computed = hash.digest();
  const expected = await source.read(sizeBytes, snapshotHashBytes);
  if (!equalBytes(computed, expected)) {
    throw new DecodeError(
      `expected sha256 ${bytesToHex(expected)}, got ${bytesToHex(computed)}: the file is damaged`,
    );
  }
  return sizeBytes;
}
