// Protects backups from pruning after a sharp drop in size. Backups of a cluster that has lost its
// data must not displace the last one that has it, and only sizes are known without a download.

import { sizeText } from "../output/go-text.ts";
import type { StoredBackup } from "./backup-store.ts";

const shrinkFactor = 4;

/**
 * Those that are far larger than all later ones. `backups` and the result begin with the oldest.
 */
export function beforeShrinking<Backup extends StoredBackup>(
  backups: readonly Backup[],
): readonly Backup[] {
  const found: Backup[] = [];
  let laterBytesMax = backups.at(-1)?.sizeBytes ?? 0;
  for (const backup of backups.toReversed()) {
    if (backup.sizeBytes > shrinkFactor * laterBytesMax) {
      found.unshift(backup);
    }
    laterBytesMax = Math.max(laterBytesMax, backup.sizeBytes);
  }
  return found;
}

export function shrinkWarning({ name, sizeBytes }: StoredBackup): string {
  return (
    `Warning: ${name} (${sizeText(sizeBytes)}) is far larger than all later backups, so data may ` +
    "have been lost since."
  );
}
