// An invalidation message, encoded once for each version of RESP.

import { utf8 } from "../../../base/index.ts";
import { encodePush, type ProtocolVersion } from "../resp/reply-writer.ts";

export const invalidationChannel = "__redis__:invalidate";

const heads = { 2: ["message", invalidationChannel].map(utf8), 3: [utf8("invalidate")] };

export class Invalidation {
  readonly #keys: readonly Uint8Array[] | null;
  readonly #encoded: Partial<Record<ProtocolVersion, Uint8Array>> = {};

  /** With null, any key may have changed. */
  constructor(keys: readonly Uint8Array[] | null) {
    this.#keys = keys;
  }

  encode(version: ProtocolVersion): Uint8Array {
    return (this.#encoded[version] ??= encodePush(version, [...heads[version], this.#keys]));
  }
}
