// The index of the keys of each lease: a tree of entries without content, named by the lease and
// the key.

import { emptyBytes, type LeaseId, noLease, partOf } from "../../../base/index.ts";
import { setLease } from "../numbers.ts";
import type { PageTree } from "./page-tree.ts";
import type { Page } from "./page.ts";

const leaseBytes = 8;
/** No flags, no payload. */
const image = new Uint8Array(1);

export function attachmentKey(lease: LeaseId, key: Uint8Array = emptyBytes): Uint8Array {
  const bytes = new Uint8Array(leaseBytes + key.length);
  setLease(bytes, 0, lease);
  bytes.set(key, leaseBytes);
  return bytes;
}

/** Above all attachments of the lease; undefined for the last possible one. */
export function attachmentsEnd(lease: LeaseId): Uint8Array | undefined {
  const next = BigInt.asUintN(64, lease + 1n) as LeaseId;
  return next === 0n ? undefined : attachmentKey(next);
}

export function attachedKeyAt(page: Page, slot: number): Uint8Array {
  return partOf(page.keyAt(slot), leaseBytes);
}

export function attach(leases: PageTree, attachment: Uint8Array): void {
  const slot = leases.locate(attachment);
  if (slot < 0) {
    leases.set(slot, attachment, image, 0);
  }
}

export function detach(leases: PageTree, attachment: Uint8Array): void {
  const slot = leases.locate(attachment);
  if (slot >= 0) {
    leases.remove(slot);
  }
}

/** Throws MissingRecords if `reattach` would. */
export function needAttachments(
  leases: PageTree,
  key: Uint8Array,
  from: LeaseId,
  to: LeaseId,
): void {
  if (from === to) {
    return;
  }
  if (from !== noLease) {
    leases.isLoaded(attachmentKey(from, key));
  }
  if (to !== noLease) {
    leases.isLoaded(attachmentKey(to, key));
  }
  leases.pager.throwIfMissing();
}

/** Moves the key from one lease to another; either may be none. */
export function reattach(leases: PageTree, key: Uint8Array, from: LeaseId, to: LeaseId): void {
  if (from === to) {
    return;
  }
  if (from !== noLease) {
    detach(leases, attachmentKey(from, key));
  }
  if (to !== noLease) {
    attach(leases, attachmentKey(to, key));
  }
}
