// Filters and renames the keys of an import, by --prefix, --dest-prefix and --no-dest-prefix.

import { type Arguments, isSet, textFlag } from "../command-line/context.ts";

export class KeyPrefixes {
  readonly from: Buffer;
  readonly to: Buffer;

  constructor(argv: Arguments) {
    const prefix = textFlag(argv, "prefix");
    this.from = Buffer.from(prefix);
    this.to = Buffer.from(
      isSet(argv, "no-dest-prefix") ? "" : textFlag(argv, "dest-prefix") || prefix,
    );
  }

  get takesAll(): boolean {
    return this.from.length === 0;
  }

  /** Undefined for a key outside the prefix. */
  rename(key: Uint8Array): Uint8Array | undefined {
    return Buffer.compare(key.subarray(0, this.from.length), this.from) === 0
      ? Buffer.concat([this.to, key.subarray(this.from.length)])
      : undefined;
  }
}
