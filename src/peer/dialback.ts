// Authenticates peers without certificates, by dialback (docs/decisions/member-identity.md).
//
// A caller presents a key that it has made for this member. This member connects to the peer URL of
// the member that the caller claims to be, and asks whether the key is its own.

import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { idToHex, type MemberId } from "../base/index.ts";
import { dial } from "./handshake.ts";
import { helloTo, type LinkContext } from "./link-context.ts";

/** Whether callers must authenticate, and where members are. */
export interface DialbackRules {
  isRequired(): boolean;
  /** Where other members say that `id` is, for when this one's list is behind. Never rejects. */
  askForUrls(id: MemberId): Promise<readonly string[]>;
}

export class Dialback {
  readonly #secret = randomBytes(32);
  /** Only these get a key: members of release 0.2 would not understand one. */
  readonly #asking = new Set<MemberId>();
  /** A member's key lasts as long as its process. */
  readonly #confirmed = new Map<MemberId, Uint8Array>();

  /** `to` has refused a hello without a key. */
  askedBy(to: MemberId): void {
    this.#asking.add(to);
  }

  keyFor(to: MemberId): Uint8Array | undefined {
    return this.#asking.has(to) ? this.#keyOf(to) : undefined;
  }

  /** Whether this member has made `key` for its links to `to`. */
  isOwnKey(to: MemberId, key: Uint8Array): boolean {
    return timingSafeEqual(key, this.#keyOf(to));
  }

  /** Whether `from` confirms the key at one of `urls`, or else at one of `furtherUrls`. */
  async verify(
    context: LinkContext,
    { from, key }: { readonly from: MemberId; readonly key: Uint8Array },
    urls: readonly string[],
    furtherUrls: () => Promise<readonly string[]>,
    signal: AbortSignal,
  ): Promise<boolean> {
    const known = this.#confirmed.get(from);
    if (known !== undefined && timingSafeEqual(known, key)) {
      return true;
    }
    const hello = { ...helloTo(context, from, "dialback"), key };
    const confirm = async (url: string): Promise<boolean> => {
      (
        await dial(context.transport, url, hello, context.clock, AbortSignal.any([signal]))
      ).socket.destroy();
      return true;
    };
    const confirmAny = (some: readonly string[]): Promise<boolean> =>
      Promise.any(some.map(confirm)).catch(() => false);
    const isConfirmed =
      (await confirmAny(urls)) ||
      (!signal.aborted &&
        (await confirmAny((await furtherUrls()).filter((url) => !urls.includes(url)))));
    if (isConfirmed) {
      this.#confirmed.set(from, Uint8Array.from(key));
    }
    return isConfirmed;
  }

  #keyOf(to: MemberId): Uint8Array {
    return createHmac("sha256", this.#secret).update(idToHex(to)).digest();
  }
}
