// Detects that a side of a mirror was restored from a backup. Its cluster id may be unchanged and
// its revision even higher, after a bump or new writes. So the mirror remembers the side's last
// known changes as witnesses, and checks that they are still there.

import { crc32 } from "node:zlib";
import { bytesToHex } from "../../../base/index.ts";
import { type Client, ClientError } from "../../../client/transport/index.ts";
import type { KeyValue } from "../../../wire/index.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";

/** A change of a key. */
export interface Witness {
  /** Hex. */
  readonly key: string;
  readonly revision: number;
  /** CRC-32 of the value; null for a deletion. */
  readonly checksum: number | null;
  /** Whether a key that was put may be missing: by lease expiry, or by a deletion in flight. */
  readonly mayBeGone: boolean;
}

/** More than one, since a key that is put and deleted again proves nothing. */
const witnessesMax = 8;
/** No cluster is stopped, restored and restarted faster than this. */
const trustedMs = 500;

export const copyAnewHint: string =
  "delete the --checkpoint file and copy anew with --prune, which also deletes at the " +
  "destination what was deleted meanwhile";

/** `put` is undefined for a deletion. */
export function witnessOf(
  key: Uint8Array,
  revision: number,
  put: Pick<KeyValue, "value" | "lease"> | undefined,
): Witness {
  const checksum = put === undefined ? null : crc32(put.value);
  return { key: bytesToHex(key), revision, checksum, mayBeGone: put?.lease !== 0n };
}

export function isWitness(stored: unknown): stored is Witness {
  const { key, revision, checksum, mayBeGone } = (stored ?? {}) as Partial<Witness>;
  return (
    typeof key === "string" &&
    /^([0-9a-f]{2})+$/.test(key) &&
    Number.isSafeInteger(revision) &&
    (checksum === null || typeof checksum === "number") &&
    typeof mayBeGone === "boolean"
  );
}

export class Witnesses {
  /** Of different keys, the newest first. */
  list: readonly Witness[] = [];
  readonly #side: string;
  #checkedMs = Number.NEGATIVE_INFINITY;

  constructor(side: string) {
    this.#side = side;
  }

  note(witness: Witness): void {
    const others = this.list.filter(({ key }) => key !== witness.key);
    this.list = [witness, ...others].sort((a, b) => b.revision - a.revision).slice(0, witnessesMax);
  }

  /**
   * These keys are about to be deleted. That may succeed without a reply, so they prove nothing.
   */
  excuse(keys: readonly Uint8Array[]): void {
    const names = new Set(keys.map(bytesToHex));
    this.list = this.list.map((each) =>
      names.has(each.key) ? { ...each, mayBeGone: true } : each,
    );
  }

  /**
   * Rejects with CommandError if the cluster has lost one of the changes; others may have changed
   * the keys since. To be called before newer ones are noted.
   */
  async check(client: Client): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - this.#checkedMs < trustedMs) {
      return;
    }
    const found = await Promise.all(this.list.map((witness) => this.#isIn(client, witness)));
    if (found.includes(false)) {
      const text = `the ${this.#side} lacks changes that it had before: it was restored or replaced`;
      throw new CommandError(exitCodes.error, text, copyAnewHint);
    }
    this.#checkedMs = nowMs;
  }

  async #isIn(client: Client, witness: Witness): Promise<boolean> {
    const { revision, checksum } = witness;
    const key = Buffer.from(witness.key, "hex");
    const then = await pairAt(client, key, revision);
    if (then === "compacted") {
      const now = await pairAt(client, key, 0);
      // It may have been deleted meanwhile, here or by the mirror, whose list tells that by now.
      return typeof now === "object"
        ? now.modRevision >= revision
        : !this.list.includes(witness) || witness.mayBeGone;
    }
    if (typeof then === "object") {
      if (!witness.mayBeGone && (await pairAt(client, key, 0)) === "none") {
        // Another client has deleted it, which cannot be verified once that revision is compacted.
        this.excuse([key]);
      }
      return then.modRevision === revision && crc32(then.value) === checksum;
    }
    return then === "hidden" || (then === "none" && checksum === null);
  }
}

/** "hidden" if the user has only write permission. */
async function pairAt(
  client: Client,
  key: Uint8Array,
  revision: number,
): Promise<KeyValue | "none" | "compacted" | "future" | "hidden"> {
  try {
    return (await client.range({ key, revision })).kvs[0] ?? "none";
  } catch (error) {
    switch (error instanceof ClientError ? error.code : undefined) {
      case "compacted":
        return "compacted";
      case "futureRevision":
        return "future";
      case "permissionDenied":
        return "hidden";
      default:
        throw error;
    }
  }
}
